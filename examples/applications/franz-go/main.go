// Command franz-go writes and reads greetings with franz-go.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func secret(key string) string {
	value, err := os.ReadFile("/etc/kafka-credentials/" + key)
	if err != nil {
		log.Fatal(err)
	}
	return string(value)
}

func main() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(secret("ca.crt")))

	login := scram.Auth{User: secret("username"), Pass: secret("password")}
	mechanism := login.AsSha512Mechanism()
	if secret("sasl.mechanism") == "SCRAM-SHA-256" {
		mechanism = login.AsSha256Mechanism()
	}

	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(secret("bootstrap.servers"), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(mechanism),
		// The default is snappy, which KafkaJS can't read.
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumerGroup("greeter-franz-go"),
		kgo.ConsumeTopics("greetings"),
	)
	if err != nil {
		log.Fatal(err)
	}

	go write(client)
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Printf("read %s\n", record.Value) })
	}
}

func write(client *kgo.Client) {
	for now := range time.Tick(time.Second) {
		record := &kgo.Record{Topic: "greetings", Value: fmt.Appendf(nil, "franz-go-%d", now.UnixMilli())}
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			log.Fatal(err)
		}
		fmt.Printf("wrote %s\n", record.Value)
	}
}
