// Copies orders to shipments with kafka-go.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx := context.Background()
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: "shipping", Topic: "orders"})
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "shipments", BatchSize: 1, RequiredAcks: kafka.RequireAll}
	for {
		message, err := reader.FetchMessage(ctx)
		check(err)
		for writer.WriteMessages(ctx, kafka.Message{Value: message.Value}) != nil {
			time.Sleep(500 * time.Millisecond)
		}
		check(reader.CommitMessages(ctx, message))
	}
}
