// Copies orders to shipments with franz-go.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx := context.Background()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...),
		kgo.ConsumerGroup("shipping"),
		kgo.ConsumeTopics("orders"),
		kgo.AutoCommitInterval(200*time.Millisecond),
		kgo.DisableAutoCommit(),
	)
	check(err)
	for {
		for _, record := range client.PollFetches(ctx).Records() {
			shipment := &kgo.Record{Topic: "shipments", Value: record.Value}
			check(client.ProduceSync(ctx, shipment).FirstErr())
			check(client.CommitRecords(ctx, record))
		}
	}
}
