// Reads histories, each a JSON array of Jepsen's operations, and prints Porcupine's verdict and processor time for
// each. The program pairs invocations and completions itself, so that it shares only the parser with our checker.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Process int
	Type, F string
	Key     string
	Value   any
}

// A failed operation did not happen. A write with an unknown outcome may take effect at any later time.
func operationsByKey(history []event, inputOf func(invoked, completed event) any) map[string][]porcupine.Operation {
	byKey := map[string][]porcupine.Operation{}
	for call, invoked := range history {
		if invoked.Type != "invoke" {
			continue
		}
		completed, end := event{Type: "info"}, int64(math.MaxInt32)
		for at := call + 1; at < len(history); at++ {
			if history[at].Process == invoked.Process {
				if completed = history[at]; completed.Type == "ok" {
					end = int64(at)
				}
				break
			}
		}
		if completed.Type == "ok" || (completed.Type == "info" && !isRead(invoked.F)) {
			operation := porcupine.Operation{Input: inputOf(invoked, completed), Call: int64(call), Return: end}
			byKey[invoked.Key] = append(byKey[invoked.Key], operation)
		}
	}
	return byKey
}

// Porcupine searches the keys concurrently, and stops at the first invalid one.
func verdict(model porcupine.Model, byKey map[string][]porcupine.Operation) string {
	model.Partition = func([]porcupine.Operation) (parts [][]porcupine.Operation) {
		for _, operations := range byKey {
			parts = append(parts, operations)
		}
		return parts
	}
	if porcupine.CheckOperations(model, nil) {
		return "valid"
	}
	return "invalid"
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// Porcupine's own timeout counts wall time, which would give it less work on a busy machine.
func timedVerdict(history []event, of kind, limit time.Duration) (string, time.Duration) {
	byKey := operationsByKey(history, of.inputOf)
	// The garbage of parsing must not count as time of the check.
	runtime.GC()
	from, done := processorTime(), make(chan string)
	go func() { done <- verdict(of.model, byKey) }()
	for processorTime()-from < limit {
		select {
		case result := <-done:
			return result, processorTime() - from
		case <-time.After(50 * time.Millisecond):
		}
	}
	return "unknown", processorTime() - from
}

func main() {
	limit := flag.Duration("limit", time.Minute, "processor time for one history; the program ends when it is reached")
	name := flag.String("kind", "cas", "the kind of the histories")
	flag.Parse()
	decoder := json.NewDecoder(os.Stdin)
	for {
		var history []event
		if err := decoder.Decode(&history); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		result, spent := timedVerdict(history, kinds[*name], *limit)
		fmt.Printf("{\"verdict\":%q,\"cpuMs\":%f}\n", result, spent.Seconds()*1000)
		if result == "unknown" {
			return
		}
	}
}
