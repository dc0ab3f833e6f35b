// Porcupine's models for the kinds of bench/checkers/history-kinds.ts. Inputs are prepared before the check, and states
// are comparable values with a hash, so that a model costs Porcupine as little time as possible.
//
// Porcupine must place every operation. So one of unknown outcome is always legal, and does nothing where it cannot take
// effect. It may also be placed after all others.
package main

import (
	"encoding/json"
	"hash/maphash"
	"slices"

	"github.com/anishathalye/porcupine"
)

type kind struct {
	model   porcupine.Model
	inputOf func(invoked, completed event) any
}

var kinds = map[string]kind{
	"register": {register, effectOf},
	"cas":      {register, effectOf},
	"mutex":    {register, lockEffectOf},
	"counter":  {counter, amountOf},
	"text":     {text, textOperationOf},
	"set":      {set, setOperationOf},
	"queue":    {container(func(string) int { return 0 }), moveOf},
	"stack":    {container(func(inside string) int { return len(inside) - width }), moveOf},
	"bag":      {bag.ToModel(), moveOf},
	"bank":     {bank, transferOf},
}

var numbers = map[string]int{"null": 0}

func numberOf(value any) int {
	text, _ := json.Marshal(value)
	if _, known := numbers[string(text)]; !known {
		numbers[string(text)] = len(numbers)
	}
	return numbers[string(text)]
}

var seed = maphash.MakeSeed()

func hashOfText(state any) uint64   { return maphash.String(seed, state.(string)) }
func hashOfNumber(state any) uint64 { return uint64(state.(int)) * 0x9e3779b97f4a7c15 }
func noText() any                   { return "" }
func zero() any                     { return 0 }

const none = -1

// An operation needs a value in the register, leaves one there, or both.
type effect struct {
	needs, leaves int
	mayFail       bool
}

func effectOf(invoked, completed event) any {
	switch invoked.F {
	case "read":
		return effect{numberOf(completed.Value), none, false}
	case "write":
		return effect{none, numberOf(invoked.Value), false}
	}
	pair := invoked.Value.([]any)
	return effect{numberOf(pair[0]), numberOf(pair[1]), completed.Type != "ok"}
}

func lockEffectOf(invoked, completed event) any {
	if invoked.F == "acquire" {
		return effect{0, 1, completed.Type != "ok"}
	}
	return effect{1, 0, completed.Type != "ok"}
}

var register = porcupine.Model{
	Init: zero,
	Hash: hashOfNumber,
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

type amount struct {
	isRead bool
	value  int
}

func amountOf(invoked, completed event) any {
	if invoked.F == "read" {
		return amount{true, int(completed.Value.(float64))}
	}
	return amount{false, int(invoked.Value.(float64))}
}

var counter = porcupine.Model{
	Init: zero,
	Hash: hashOfNumber,
	Step: func(state, input, _ any) (bool, any) {
		operation := input.(amount)
		if operation.isRead {
			return operation.value == state.(int), state
		}
		return true, state.(int) + operation.value
	},
}

// The text is the result of a get, or the argument of a put or an append.
type textOperation struct{ f, text string }

func textOperationOf(invoked, completed event) any {
	if invoked.F == "get" {
		return textOperation{invoked.F, completed.Value.(string)}
	}
	return textOperation{invoked.F, invoked.Value.(string)}
}

var text = porcupine.Model{
	Init: noText,
	Hash: hashOfText,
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

// The state of a collection is a string with this many bytes for each element.
const width = 3

func elementOf(value any) string {
	number := numberOf(value)
	return string([]byte{byte(number >> 16), byte(number >> 8), byte(number)})
}

// The place of an element in a sorted collection, and whether it is there.
func find(inside, element string) (int, bool) {
	at := 0
	for at < len(inside) && inside[at:at+width] < element {
		at += width
	}
	return at, at < len(inside) && inside[at:at+width] == element
}

type setOperation struct {
	f, elements string
	isInside    bool
}

func setOperationOf(invoked, completed event) any {
	if invoked.F != "read" {
		return setOperation{invoked.F, elementOf(invoked.Value), completed.Value == true}
	}
	sorted := ""
	for _, value := range completed.Value.([]any) {
		at, _ := find(sorted, elementOf(value))
		sorted = sorted[:at] + elementOf(value) + sorted[at:]
	}
	return setOperation{invoked.F, sorted, false}
}

var set = porcupine.Model{
	Init: noText,
	Hash: hashOfText,
	Step: func(state, input, _ any) (bool, any) {
		inside, operation := state.(string), input.(setOperation)
		if operation.f == "read" {
			return inside == operation.elements, state
		}
		at, isInside := find(inside, operation.elements)
		switch {
		case operation.f == "contains":
			return isInside == operation.isInside, state
		case operation.f == "add" && !isInside:
			return true, inside[:at] + operation.elements + inside[at:]
		case operation.f == "remove" && isInside:
			return true, inside[:at] + inside[at+width:]
		}
		return true, state
	},
}

// An element is put in or taken out. Without an element, the container was found empty.
type move struct {
	isPut, isUnknown bool
	element          string
}

func moveOf(invoked, completed event) any {
	switch {
	case invoked.F == "enqueue" || invoked.F == "push":
		return move{isPut: true, element: elementOf(invoked.Value)}
	case completed.Type != "ok":
		return move{isUnknown: true}
	case completed.Value == nil:
		return move{}
	}
	return move{element: elementOf(completed.Value)}
}

func container(placeToTake func(inside string) int) porcupine.Model {
	return porcupine.Model{
		Init: noText,
		Hash: hashOfText,
		Step: func(state, input, _ any) (bool, any) {
			inside, operation := state.(string), input.(move)
			if operation.isPut {
				return true, inside + operation.element
			}
			if inside == "" {
				return operation.element == "", state
			}
			at := placeToTake(inside)
			return operation.isUnknown || inside[at:at+width] == operation.element, inside[:at] + inside[at+width:]
		},
	}
}

var bag = porcupine.NondeterministicModel{
	Init: func() []any { return []any{""} },
	Hash: hashOfText,
	Step: func(state, input, _ any) (next []any) {
		inside, operation := state.(string), input.(move)
		if operation.isPut {
			at, _ := find(inside, operation.element)
			return []any{inside[:at] + operation.element + inside[at:]}
		}
		if inside == "" && operation.element == "" {
			return []any{state}
		}
		for at := 0; at < len(inside); at += width {
			if operation.isUnknown || inside[at:at+width] == operation.element {
				next = append(next, inside[:at]+inside[at+width:])
			}
		}
		return next
	},
}

type balances [4]int

// The values are the balances of a read, or the two accounts and the amount of a transfer.
type transfer struct {
	isRead, mayFail bool
	values          balances
}

func transferOf(invoked, completed event) any {
	operation, given := transfer{isRead: invoked.F == "read", mayFail: completed.Type != "ok"}, invoked.Value
	if operation.isRead {
		given = completed.Value
	}
	for at, value := range given.([]any) {
		operation.values[at] = int(value.(float64))
	}
	return operation
}

var bank = porcupine.Model{
	Init: func() any { return balances{10, 10, 10, 10} },
	Hash: func(state any) uint64 {
		held := state.(balances)
		return uint64(held[0]<<24+held[1]<<16+held[2]<<8+held[3]) * 0x9e3779b97f4a7c15
	},
	Step: func(state, input, _ any) (bool, any) {
		held, operation := state.(balances), input.(transfer)
		if operation.isRead {
			return held == operation.values, state
		}
		from, to, moved := operation.values[0], operation.values[1], operation.values[2]
		if held[from] < moved {
			return operation.mayFail, state
		}
		held[from] -= moved
		held[to] += moved
		return true, held
	},
}

func isRead(f string) bool {
	return slices.Contains([]string{"read", "get", "contains"}, f)
}
