// Enforces NetworkPolicies on one node of the local cluster with kube-network-policies, the enforcer of kind. Its own
// program runs only in a pod, and this one reads a kubeconfig instead.
package main

import (
	"context"
	"flag"
	"log"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/kube-network-policies/pkg/networkpolicy"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "credentials for the API server")
	node := flag.String("node", "", "name of this node")
	queue := flag.Int("queue", 0, "number of the netfilter queue with the packets to judge")
	flag.Parse()
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		log.Fatal(err)
	}
	client := kubernetes.NewForConfigOrDie(config)
	watches := informers.NewSharedInformerFactory(client, 0)
	core := watches.Core().V1()
	// The nodes have no NRI socket, so it learns addresses from the API server. With NRIdisabled, version 0.8.0 crashes.
	settings := networkpolicy.Config{NodeName: *node, QueueID: *queue}
	controller, err := networkpolicy.NewController(
		client, watches.Networking().V1().NetworkPolicies(), core.Namespaces(), core.Pods(), nil, nil, nil, nil, settings)
	if err != nil {
		log.Fatal(err)
	}
	watches.Start(nil)
	log.Fatal(controller.Run(context.Background()))
}
