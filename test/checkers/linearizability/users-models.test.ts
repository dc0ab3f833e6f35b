/** Tests that a mistake in a user's model or its hints is refused, and does not become a verdict. */
import { describe, expect, it } from 'vitest'
import { hardHistory } from '../../../bench/checkers/hard-histories.ts'
import { stack, text } from '../../../bench/checkers/user-models.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { linearizabilityChecker } from '../../../checkers/linearizability/linearizability-checker.ts'
import type { Model } from '../../../checkers/linearizability/model.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { GUARD, LONG } from '../../long.ts'
import { STRICT } from '../history-fixture.ts'
import { alone, historyOf, type Step } from './steps.ts'

const verdictOf = (model: Model, ...steps: readonly Step[]) =>
  checkLinearizability(historyOf(...steps), { model }).verdict

const PUSH_AND_POP = [...alone(0, 'push', 1), ...alone(0, 'pop', null, 1)]
/** Valid only if the push that returns first takes effect last. */
const CROSSED_PUSHES: readonly Step[] = [
  [0, 'invoke', 'push', 1],
  [1, 'invoke', 'push', 2],
  [0, 'ok', 'push', 1],
  [1, 'ok', 'push', 2],
  ...alone(0, 'pop', null, 1),
]
const wrongStack = hardHistory({ kind: 'stack', seed: 2, operations: 600, clients: 10, wrongAt: 0.8 })

describe('a hint', () => {
  it('`leaves` is refused with a step that contradicts it', () => {
    const model: Model<string> = { ...text, leaves: ({ value }) => value as string }
    expect(() => verdictOf(model, ...alone(0, 'put', 'a'), ...alone(0, 'append', 'b'))).toThrow(
      '`leaves` of the model text is wrong: it returns "b" for "append "b"", which leads from "a" to "ab".',
    )
  })

  it('`changes` is refused with a step that contradicts it', () => {
    expect(() => verdictOf({ ...stack, changes: ({ f }) => f === 'push' }, ...PUSH_AND_POP)).toThrow(
      '`changes` of the model stack is wrong: it is false for "pop -> 1", which leads from [1] to [].',
    )
  })

  it('`changes` is refused if it hides a write that timed out', () => {
    const model: Model = { ...stack, changes: ({ f }) => f === 'pop' }
    expect(() => verdictOf(model, [1, 'invoke', 'push', 1], ...alone(0, 'pop', null, 1))).toThrow(
      'it is false for "push 1 (outcome unknown)", which leads from [] to [1].',
    )
  })

  it('`changes` gets the argument of a call that timed out', () => {
    const model: Model = { ...stack, changes: ({ f, value }) => f === 'pop' || value !== null }
    expect(verdictOf(model, [1, 'invoke', 'push', 1], [1, 'info', 'push', 1], ...alone(0, 'pop', null, 1))).toBe(
      'valid',
    )
  })

  it('`element` is refused before a refutation rests on it', GUARD, () => {
    const model: Model = { ...stack, element: ({ f, value }, output) => [f, value ?? output ?? null] }
    expect(() => checkLinearizability(wrongStack, { model })).toThrow(
      /^`element` of the model stack is wrong: the sequence .* is legal, but not with only the operations of /,
    )
  })

  it('is named by a finding that rests on it', LONG, () => {
    const context = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {} }
    const [finding] = linearizabilityChecker(stack).check(wrongStack, context).findings
    expect(finding!.evidence).toMatchObject({ hint: 'element' })
    expect(finding!.steps.at(-1)!.text).toContain("This rests on the model's hint `element`")
  })

  it('is not named if the search needs none', () => {
    const history = historyOf(...alone(0, 'push', 1), ...alone(0, 'pop', null, 2))
    expect(checkLinearizability(history, { model: stack }).counterexamples[0]).not.toHaveProperty('hint')
  })

  it('or a monitor of a built-in model does not apply to a changed copy', () => {
    expect(verdictOf({ ...MODELS['register']!, init: 0 }, ...alone(0, 'read', null, 0))).toBe('valid')
  })
})

describe('a changed copy of a built-in model', () => {
  it('gets the arguments that the original ignores', () => {
    const ownedLock: Model = {
      ...MODELS['mutex']!,
      init: 'free',
      step: (owner, { f, value }) => (f === 'acquire' ? [owner === 'free', value] : [owner === value, 'free']),
    }
    expect(verdictOf(ownedLock, ...alone(0, 'acquire', 'a'), ...alone(0, 'release', 'a'))).toBe('valid')
    expect(verdictOf(ownedLock, ...alone(0, 'acquire', 'a'), ...alone(1, 'release', 'b'))).toBe('invalid')
  })

  it('gets the results that the original ignores', () => {
    const swapping: Model = {
      ...MODELS['register']!,
      step: (state, { f, value }, output) => [output === undefined || output === state, f === 'write' ? value : state],
    }
    const first = alone(0, 'write', 1, null)
    expect(verdictOf(swapping, ...first, ...alone(0, 'write', 2, 1))).toBe('valid')
    expect(verdictOf(swapping, ...first, ...alone(0, 'write', 2, null))).toBe('invalid')
  })

  it('gets a result as the history has it', () => {
    const set = MODELS['set']!
    const neverNull: Model = {
      ...set,
      step: (state, call, output) =>
        call.f === 'read' && output === null ? [false, state] : set.step(state, call, output),
    }
    expect(verdictOf(neverNull, ...alone(0, 'read', null, null))).toBe('invalid')
  })
})

describe('a model', () => {
  /** A stack with its elements in another kind of value. */
  const stackIn = <State>(wrap: (list: readonly any[]) => State, unwrap: (state: State) => any[]): Model<State> => ({
    name: 'stack',
    describes: '',
    functions: stack.functions,
    init: wrap([]),
    step(state, call, output) {
      const [isLegal, next] = stack.step(unwrap(state), call, output)
      return [isLegal, wrap(next)]
    },
  })

  it('may have states that are no JSON', () => {
    const models: Model[] = [
      stackIn(
        list => new Set(list),
        set => [...set],
      ),
      stackIn(
        list => ({ inside: new Map(list.entries()) }),
        ({ inside }) => [...inside.values()],
      ),
      stackIn(
        list => list.map(BigInt),
        list => list.map(Number),
      ),
    ]
    for (const model of models) {
      expect(verdictOf(model, ...CROSSED_PUSHES)).toBe('valid')
      expect(verdictOf(model, ...CROSSED_PUSHES, ...alone(0, 'pop', null, 1))).toBe('invalid')
    }
  })

  it('needs a hash if its states hide their content', () => {
    class Hidden {
      readonly #list: readonly unknown[]
      constructor(list: readonly unknown[]) {
        this.#list = list
      }
      list() {
        return [...this.#list]
      }
    }
    const model = stackIn(
      list => new Hidden(list),
      state => state.list(),
    )
    expect(() => verdictOf(model, ...CROSSED_PUSHES)).toThrow('has a Hidden with hidden fields')
    expect(verdictOf({ ...model, hash: state => state.list().join() }, ...CROSSED_PUSHES)).toBe('valid')
  })

  it('may have a class for each state, with equal fields or none', () => {
    class Open {}
    class Closed {}
    const model: Model = {
      name: 'door',
      describes: '',
      functions: ['close', 'knock'],
      init: new Open(),
      step: (state, { f }) => (f === 'close' ? [true, new Closed()] : [state instanceof Closed, state]),
    }
    expect(verdictOf(model, [1, 'invoke', 'close', null], ...alone(0, 'knock', null))).toBe('valid')
    expect(verdictOf(model, ...alone(0, 'knock', null))).toBe('invalid')
  })

  it('cannot make a history valid with a hash that confuses states', () => {
    const model: Model = { ...stack, hash: state => state.length }
    const steps = [...PUSH_AND_POP, ...alone(0, 'push', 2), ...alone(0, 'pop', null, 1)]
    expect(() => verdictOf(model, ...steps)).toThrow('"pop -> 1" was legal in the search, but is not')
  })

  it('is refused if it changes a state in place', () => {
    const model: Model<unknown[]> = {
      ...stack,
      init: [],
      step: (state, { f, value }, output) => [f === 'push' ? state.push(value) > 0 : state.pop() === output, state],
    } as Model
    expect(() => verdictOf(model, ...CROSSED_PUSHES)).toThrow('changes the state in place')
  })

  it('is refused if its step returns no pair', () => {
    expect(() => verdictOf({ ...stack, step: () => true as never }, ...PUSH_AND_POP)).toThrow(
      'For `push`, `step` of the model stack does not return [ok, next].',
    )
  })
})
