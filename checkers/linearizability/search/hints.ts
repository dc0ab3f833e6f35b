/**
 * Checks what a model claims about its steps against the steps that the search computes. `changes`, `leaves` and
 * `element` let the search skip orders, so a wrong claim could make a valid history look invalid.
 */
import { TrialError } from '../../../src/base/trial-error.ts'
import { type Identity, identityOf } from '../../identity.ts'
import { type Call, describeCall, describeState, type Model } from '../model.ts'
import { isShippedHint } from '../own-model.ts'
import type { Transitions } from './transitions.ts'

/** In `left`: no step of the class has been computed yet, or the hint names no state. */
const UNSEEN = -2
export const NO_STATE = -1
const OPERATIONS_SHOWN = 8
const STATES_SAMPLED = 8

/** None if the model throws: it need not expect a read without a result. */
function statesAfterUnknown(model: Model, state: unknown, call: Call): readonly unknown[] {
  try {
    if (model.branches !== undefined) return model.branches(state, call, undefined)
    const [isLegal, next] = model.step(state, call, undefined)
    return isLegal ? [next] : []
  } catch {
    return []
  }
}

export class Hints {
  private readonly transitions: Transitions
  /** By class: the state that `leaves` names. */
  private readonly left: Int32Array
  private elementsOfClasses: readonly (Identity | undefined)[] | undefined
  /** With a user's `element`: the state, class and next state of each legal step. */
  private readonly steps: number[] | undefined

  constructor(transitions: Transitions) {
    const { model, calls } = transitions
    this.transitions = transitions
    this.left = new Int32Array(calls.length).fill(model.leaves === undefined ? NO_STATE : UNSEEN)
    this.steps = model.element === undefined || isShippedHint(model, 'element') ? undefined : []
  }

  /** By class. */
  get elements(): readonly (Identity | undefined)[] {
    const { model, calls, outputs } = this.transitions
    return (this.elementsOfClasses ??= calls.map((call, cls) => {
      const element = model.element!(call, outputs[cls])
      return element === undefined ? undefined : identityOf(element)
    }))
  }

  /** The state after any operation of this class, once a step has confirmed it. Otherwise NO_STATE. */
  stateLeftBy(cls: number): number {
    return Math.max(this.left[cls]!, NO_STATE)
  }

  /** @throws TrialError('usage') if a legal step contradicts `changes` or `leaves` */
  checkStep(state: number, cls: number, next: number): void {
    const { left, transitions } = this
    if (next !== state && !transitions.isWrite[cls])
      throw this.refusal('changes', `it is false for ${this.textOf(cls)}, which ${this.leads(state, next)}`)
    if (left[cls] === UNSEEN) {
      const named = transitions.model.leaves!(transitions.calls[cls]!, transitions.outputs[cls])
      left[cls] = named === undefined ? NO_STATE : this.numberOfNamed(named, state, cls, next)
    }
    if (left[cls] !== NO_STATE && left[cls] !== next) {
      const named = describeState(transitions.model, transitions.states.values[left[cls]!])
      throw this.refusal('leaves', `it returns ${named} for ${this.textOf(cls)}, which ${this.leads(state, next)}`)
    }
    if (this.steps === undefined) return
    this.steps.push(state, cls, next)
    transitions.work.bytes += 40
  }

  /**
   * A read of unknown outcome is left out before any step is computed, so `changes` is checked for it separately, in
   * the first and the last states.
   * @throws TrialError('usage')
   */
  checkUnknownReads(): void {
    const { model, table, states } = this.transitions
    if (table.unknownReads.size === 0) return
    for (const state of new Set([...states.values.slice(0, STATES_SAMPLED), ...states.values.slice(-STATES_SAMPLED)]))
      for (const call of table.unknownReads.values()) {
        const number = states.numberOf(state)
        const next = statesAfterUnknown(model, state, call)
          .map(one => states.numberOf(one))
          .find(one => one !== number)
        if (next === undefined) continue
        throw this.refusal(
          'changes',
          `it is false for "${describeCall(model, call, undefined)}", which ${this.leads(number, next)}`,
        )
      }
  }

  /**
   * Checks a user's `element` before a refutation relies on it for these elements. The search may never have found a
   * legal step for them, so the elements of the first and the last step of each function are checked, too.
   * @returns false if a limit was reached first
   * @throws TrialError('usage')
   */
  checkElements(kept: readonly Identity[]): boolean {
    const { steps = [], transitions, elements } = this
    const first = new Map<string, Identity>()
    const last = new Map<string, Identity>()
    for (let at = 0; at < steps.length; at += 3) {
      const element = elements[steps[at + 1]!]
      if (element === undefined) continue
      const { f } = transitions.calls[steps[at + 1]!]!
      if (!first.has(f)) first.set(f, element)
      last.set(f, element)
    }
    const samples = new Set([...first.values(), ...last.values()])
    return [kept, ...Array.from(samples, one => [one])].every(slice => this.checkSlice(slice))
  }

  /**
   * Each computed step ends a legal sequence of operations, which begins with the steps that first led to its state.
   * That sequence must stay legal with only these elements.
   */
  private checkSlice(kept: readonly Identity[]): boolean {
    const { steps = [], transitions, elements } = this
    /** By state: the states that its sequence can lead to with only these elements, and the last step of it. */
    const sliced: (readonly number[])[] = [[0]]
    const reachedBy: number[] = []
    const end = steps.length
    for (let at = 0; at < end; at += 3) {
      if (!transitions.work.allows(Infinity)) return false
      transitions.work.spent++
      const state = steps[at]!
      const cls = steps[at + 1]!
      const next = steps[at + 2]!
      const before = sliced[state]!
      const stepped = (): number[] => before.flatMap(one => transitions.statesIn(transitions.next(one, cls)))
      let after = before
      if (elements[cls] !== undefined && kept.includes(elements[cls])) after = [...new Set(stepped())]
      else if (elements[cls] === undefined && transitions.outputs[cls] === undefined)
        after = [...new Set([...before, ...stepped()])]
      if (after.length === 0) throw this.sliceRefusal(at, reachedBy, kept)
      if (sliced[next] !== undefined) continue
      sliced[next] = after
      reachedBy[next] = at
    }
    return true
  }

  /** The model's own functions may fail on a value that is no state. */
  private numberOfNamed(named: unknown, state: number, cls: number, next: number): number {
    const { states, model } = this.transitions
    if (named === states.values[next]) return next
    try {
      const number = states.numberOf(named)
      if (number !== next) describeState(model, named)
      return number
    } catch {
      throw this.refusal('leaves', `it returns no state for ${this.textOf(cls)}, which ${this.leads(state, next)}`)
    }
  }

  private sliceRefusal(last: number, reachedBy: readonly number[], kept: readonly Identity[]): TrialError {
    const steps = this.steps!
    const classes: number[] = []
    for (let at: number | undefined = last; at !== undefined; at = reachedBy[steps[at]!]) classes.push(steps[at + 1]!)
    const texts = classes.slice(0, OPERATIONS_SHOWN).map(cls => this.textOf(cls))
    if (classes.length > OPERATIONS_SHOWN) texts.push('...')
    const { model, calls, outputs } = this.transitions
    const names = kept.map(one => {
      const cls = this.elements.indexOf(one)
      return JSON.stringify(model.element!(calls[cls]!, outputs[cls]))
    })
    return this.refusal(
      'element',
      `the sequence ${texts.toReversed().join(', ')} is legal, but not with only the operations of ${names.join(' and ')}`,
    )
  }

  private textOf(cls: number): string {
    const { model, calls, outputs } = this.transitions
    return `"${describeCall(model, calls[cls]!, outputs[cls])}"`
  }

  private leads(state: number, next: number): string {
    const { model, states } = this.transitions
    return `leads from ${describeState(model, states.values[state])} to ${describeState(model, states.values[next])}`
  }

  private refusal(hint: string, example: string): TrialError {
    // `element` is checked without comparing states.
    const orHash =
      hint === 'element'
        ? ''
        : ' If the states differ only in the order of a Map or a Set, add a `hash` that ignores it.'
    return new TrialError(
      'usage',
      `\`${hint}\` of the model ${this.transitions.model.name} is wrong: ${example}.`,
      `Correct \`${hint}\`, or remove it: it only makes the search faster.${orHash}`,
    )
  }
}
