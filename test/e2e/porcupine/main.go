// Reads histories of compare-and-set registers, each a JSON array of Jepsen's operations, and prints Porcupine's
// verdict for each. It pairs invocations and completions itself, so that it shares only the parser with our checker.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"reflect"
	"time"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Process int
	Type, F string
	Key     string
	Value   any
}

var register = porcupine.Model{
	Init:  func() any { return nil },
	Equal: reflect.DeepEqual,
	Step: func(state, input, output any) (bool, any) {
		invoked, completed := input.(event), output.(event)
		switch invoked.F {
		case "read":
			return reflect.DeepEqual(completed.Value, state), state
		case "write":
			return true, invoked.Value
		}
		pair := invoked.Value.([]any)
		if reflect.DeepEqual(pair[0], state) {
			return true, pair[1]
		}
		return completed.Type != "ok", state
	},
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
		if completed.Type == "ok" || (completed.Type == "info" && invoked.F != "read") {
			operation := porcupine.Operation{Input: invoked, Call: int64(call), Output: completed, Return: end}
			byKey[invoked.Key] = append(byKey[invoked.Key], operation)
		}
	}
	return byKey
}

func verdict(history []event) string {
	result := "valid"
	for _, operations := range operationsByKey(history) {
		switch porcupine.CheckOperationsTimeout(register, operations, time.Minute) {
		case porcupine.Illegal:
			return "invalid"
		case porcupine.Unknown:
			result = "unknown"
		}
	}
	return result
}

func main() {
	decoder := json.NewDecoder(os.Stdin)
	for {
		var history []event
		if err := decoder.Decode(&history); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		fmt.Println(verdict(history))
	}
}
