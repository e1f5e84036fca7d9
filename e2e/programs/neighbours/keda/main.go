// Prints the lag of a group, with the library and the requests of KEDA's scaler for Kafka.
// Standard input is one JSON object with the trigger's metadata and the parameters of its TriggerAuthentication.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

type trigger struct {
	BootstrapServers, Topic, ConsumerGroup string
	TLS, SASL                              string
	Username, Password, CA                 string
}

// login adapts the SCRAM library to Sarama.
type login struct{ *scram.ClientConversation }

func (l *login) Begin(user, password, authorizationID string) error {
	client, err := scram.SHA512.NewClient(user, password, authorizationID)
	if err == nil {
		l.ClientConversation = client.NewConversation()
	}
	return err
}

func connect(given trigger) (sarama.Client, error) {
	if given.TLS != "enable" || given.SASL != "scram_sha512" {
		return nil, errors.New("the trigger needs tls: enable and sasl: scram_sha512")
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(given.CA)) {
		return nil, errors.New("the parameter ca has no certificate")
	}

	config := sarama.NewConfig()
	// KEDA's default.
	config.Version = sarama.V1_0_0_0
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = &tls.Config{RootCAs: roots}
	config.Net.SASL.Enable = true
	config.Net.SASL.Mechanism = sarama.SASLTypeSCRAMSHA512
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &login{} }
	config.Net.SASL.User = given.Username
	config.Net.SASL.Password = given.Password
	return sarama.NewClient(strings.Split(given.BootstrapServers, ","), config)
}

func committedOffsets(client sarama.Client, topic, group string) (map[int32]*sarama.OffsetFetchResponseBlock, error) {
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return nil, err
	}
	described, err := admin.DescribeTopics([]string{topic})
	if err != nil {
		return nil, err
	}

	var ids []int32
	for _, metadata := range described {
		if metadata.Err != sarama.ErrNoError {
			return nil, metadata.Err
		}
		for _, partition := range metadata.Partitions {
			ids = append(ids, partition.ID)
		}
	}

	answer, err := admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: ids})
	if err != nil {
		return nil, err
	}
	if answer.Err != sarama.ErrNoError {
		return nil, answer.Err
	}
	return answer.Blocks[topic], nil
}

func lag(given trigger) (int64, error) {
	client, err := connect(given)
	if err != nil {
		return 0, fmt.Errorf("connect: %w", err)
	}
	defer client.Close()

	offsets, err := committedOffsets(client, given.Topic, given.ConsumerGroup)
	if err != nil {
		return 0, fmt.Errorf("read the offsets of the group: %w", err)
	}

	var sum int64
	for id, committed := range offsets {
		if committed.Err != sarama.ErrNoError {
			return 0, fmt.Errorf("read the group's offset in partition %d: %w", id, committed.Err)
		}
		end, err := client.GetOffset(given.Topic, id, sarama.OffsetNewest)
		if err != nil {
			return 0, fmt.Errorf("read the end of partition %d: %w", id, err)
		}
		sum += end - committed.Offset
	}
	return sum, nil
}

func main() {
	var given trigger
	if err := json.NewDecoder(os.Stdin).Decode(&given); err != nil {
		log.Fatal(err)
	}

	sum, err := lag(given)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(sum)
}
