// Copies orders to shipments with sarama.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

type handler func(*sarama.ProducerMessage) error

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (send handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		for send(&sarama.ProducerMessage{Topic: "shipments", Value: sarama.ByteEncoder(message.Value)}) != nil {
			time.Sleep(500 * time.Millisecond)
		}
		session.MarkMessage(message, "")
		session.Commit()
	}
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer := must(sarama.NewSyncProducer(brokers, config))
	send := func(shipment *sarama.ProducerMessage) (err error) {
		_, _, err = producer.SendMessage(shipment)
		return err
	}
	group := must(sarama.NewConsumerGroup(brokers, "shipping", sarama.NewConfig()))
	for {
		log.Print(group.Consume(context.Background(), []string{"orders"}, handler(send)))
	}
}
