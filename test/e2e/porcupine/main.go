// Reads histories, each a JSON array of Jepsen's operations, and prints Porcupine's verdict and processor time for
// each. A history is of compare-and-set registers, or of strings with get, put and append. The program pairs
// invocations and completions itself, so that it shares only the parser with our checker.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"hash/maphash"
	"io"
	"log"
	"math"
	"os"
	"runtime"
	"slices"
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

// Values are numbered before the check, so that the model costs Porcupine as little time as possible.
var numbers = map[string]int{"null": 0}

func numberOf(value any) int {
	text, _ := json.Marshal(value)
	if _, known := numbers[string(text)]; !known {
		numbers[string(text)] = len(numbers)
	}
	return numbers[string(text)]
}

const none = -1

// An operation needs a value in the register, leaves one there, or both.
type effect struct {
	needs, leaves int
	mayFail       bool
}

func effectOf(invoked, completed event) effect {
	switch invoked.F {
	case "read":
		return effect{numberOf(completed.Value), none, false}
	case "write":
		return effect{none, numberOf(invoked.Value), false}
	}
	pair := invoked.Value.([]any)
	return effect{numberOf(pair[0]), numberOf(pair[1]), completed.Type != "ok"}
}

var register = porcupine.Model{
	Init: func() any { return numberOf(nil) },
	Hash: func(state any) uint64 { return uint64(state.(int)) * 0x9e3779b97f4a7c15 },
	Step: func(state, input, _ any) (bool, any) {
		operation := input.(effect)
		if operation.needs != none && operation.needs != state.(int) {
			return operation.mayFail, state
		}
		if operation.leaves == none {
			return true, state
		}
		return true, operation.leaves
	},
}

// The text is the result of a get, or the argument of a put or an append.
type textOperation struct{ f, text string }

var seed = maphash.MakeSeed()

var text = porcupine.Model{
	Init: func() any { return "" },
	Hash: func(state any) uint64 { return maphash.String(seed, state.(string)) },
	Step: func(state, input, _ any) (bool, any) {
		switch operation := input.(textOperation); operation.f {
		case "put":
			return true, operation.text
		case "append":
			return true, state.(string) + operation.text
		default:
			return operation.text == state.(string), state
		}
	},
}

func isOfText(one event) bool {
	return one.F == "get" || one.F == "put" || one.F == "append"
}

func inputOf(invoked, completed event) any {
	if !isOfText(invoked) {
		return effectOf(invoked, completed)
	}
	if invoked.F == "get" {
		return textOperation{invoked.F, completed.Value.(string)}
	}
	return textOperation{invoked.F, invoked.Value.(string)}
}

// A failed operation did not happen. A write with an unknown outcome may take effect at any later time.
func operationsByKey(history []event) map[string][]porcupine.Operation {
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
		if completed.Type == "ok" || (completed.Type == "info" && invoked.F != "read" && invoked.F != "get") {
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
func timedVerdict(history []event, limit time.Duration) (string, time.Duration) {
	byKey := operationsByKey(history)
	model := register
	if slices.ContainsFunc(history, isOfText) {
		model = text
	}
	// The garbage of parsing must not count as time of the check.
	runtime.GC()
	from, done := processorTime(), make(chan string)
	go func() { done <- verdict(model, byKey) }()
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
	flag.Parse()
	decoder := json.NewDecoder(os.Stdin)
	for {
		var history []event
		if err := decoder.Decode(&history); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		result, spent := timedVerdict(history, *limit)
		fmt.Printf("{\"verdict\":%q,\"cpuMs\":%f}\n", result, spent.Seconds()*1000)
		if result == "unknown" {
			return
		}
	}
}
