// Command webhooks tells a partner's API of each order. MISTAKE plants one of the mistakes that README.md describes.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/segmentio/kafka-go"
)

const (
	maxBatch  = 100
	batchWait = 50 * time.Millisecond
)

var (
	brokers    = getenv("KAFKA_BROKERS", "localhost:9092")
	partnerURL = getenv("PARTNER_URL", "http://localhost:8080")
	mistake    = os.Getenv("MISTAKE")
	client     = &http.Client{Timeout: 10 * time.Second}
)

// Order is the value of a record in the topic orders.
type Order struct {
	ID       int64  `json:"orderId"`
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:     strings.Split(brokers, ","),
		GroupID:     "webhooks",
		Topic:       "orders",
		ErrorLogger: kafka.LoggerFunc(log.Printf),
	})
	defer reader.Close()

	for ctx.Err() == nil {
		batch := fetchBatch(ctx, reader)
		done := 0
		for done < len(batch) && deliver(ctx, batch[done]) {
			done++
		}
		if mistake == "commit-on-shutdown" {
			done = len(batch)
		}
		commit(reader, batch[:done])
	}
}

// fetchBatch waits for one message, and takes those with it that follow at once.
func fetchBatch(ctx context.Context, reader *kafka.Reader) []kafka.Message {
	first, err := reader.FetchMessage(ctx)
	if err != nil {
		log.Printf("fetch: %v", err)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, batchWait)
	defer cancel()
	batch := []kafka.Message{first}
	for len(batch) < maxBatch {
		next, err := reader.FetchMessage(ctx)
		if err != nil {
			break
		}
		batch = append(batch, next)
	}
	return batch
}

// deliver tries until the partner has the order. It reports false if the process is to stop before that.
func deliver(ctx context.Context, message kafka.Message) bool {
	var order Order
	if err := json.Unmarshal(message.Value, &order); err != nil {
		log.Printf("skipping offset %d: %v", message.Offset, err)
		return true
	}
	for ctx.Err() == nil {
		err := put(order)
		if err == nil {
			return true
		}
		log.Printf("order %d: %v", order.ID, err)
		if mistake == "error-only-logged" {
			return true
		}
		time.Sleep(200 * time.Millisecond)
	}
	return false
}

// put is idempotent, so an order that Kafka delivers again does no harm.
func put(order Order) error {
	body, err := json.Marshal(order)
	if err != nil {
		return err
	}
	request, err := http.NewRequest(http.MethodPut, fmt.Sprintf("%s/orders/%d", partnerURL, order.ID), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return fmt.Errorf("partner responded %s", response.Status)
	}
	return nil
}

// commit has a context of its own, so that it also works during the shutdown.
func commit(reader *kafka.Reader, messages []kafka.Message) {
	if len(messages) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := reader.CommitMessages(ctx, messages...); err != nil {
		log.Printf("commit: %v", err)
	}
}

func getenv(name, fallback string) string {
	if value, ok := os.LookupEnv(name); ok {
		return value
	}
	return fallback
}
