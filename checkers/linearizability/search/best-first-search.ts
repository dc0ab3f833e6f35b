/**
 * The search for a linearization. As in Wing and Gong (1993) and Lowe (2017), it extends an order by one open operation
 * at a time, and passes a position once the *target*, the operation that returns there, is placed. Unlike them it goes
 * best first, and it can pause.
 *
 * It skips only these orders, and for each it tries another that explains at least as much:
 * - Those that delay a legal read. A read changes no state, so it can be moved forward to here.
 * - Those that place equal open writes against the order of their returns. The two can change places.
 * - Those that continue a dominated configuration (configurations.ts).
 * - Those with an optional write that a built-in model rules out (optional-writes.ts).
 *
 * So if no configuration is left, no order explains the furthest position. With a guess, that does not follow.
 */
import {
  Configurations,
  COST,
  DOMINATED,
  FINISHED,
  NONE,
  PARENT,
  PLACED,
  POSITION,
  STAGE,
  STATE,
  WRITE,
} from './configurations.ts'
import { Frontier } from './frontier.ts'
import { OptionalWrites } from './optional-writes.ts'
import type { Problem } from './problem.ts'
import { ILLEGAL } from './transitions.ts'

// The stages of a configuration. It returns to the frontier after each, so unlikely continuations are seldom built.
const TRY_TARGET = 0
const TRY_OPEN = 1
const TRY_OPTIONAL = 2

// The cost of a configuration says how unlikely it is. Most writes take effect in the order of their returns, a read
// that is explained confirms the choices before it, and an optional write that is used up may be missed later.
const COST_OF_EARLY_WRITE = 8
const COST_OF_EARLY_READ = -12
const COST_OF_OPTIONAL = 24
/** Instead, relative to its parent: the model has chosen an optional write as one of several that a result needs. */
const COST_IN_CHAIN = -40
/** A new state is more promising than another way to a known one. */
const COST_OF_RIVAL = 240

export const STATES_KEPT = 16

/** Narrows a search to the orders that are likely. */
export interface Guess {
  /** Whether the open operation y must be placed before x. */
  precedes(y: number, x: number): boolean
  /** Whether x is placed as soon as it is legal, without an alternative. */
  isUrgent(x: number): boolean
  /** No required write is placed before it must be. */
  readonly isLazy: boolean
}

/** The beginning of an order: rows of the table, and the number of the state after each. */
export interface Order {
  readonly rows: Int32Array
  readonly states: Int32Array
}

export class BestFirstSearch {
  readonly problem: Problem
  /** All operations that return before this position are explained. */
  furthest = -1
  /** The first configuration of each of the first states that were reached at the furthest position. */
  readonly atFurthest: number[] = []
  /** The work since the search has reached the furthest position. */
  stuckFor = 0
  private readonly guess: Guess | undefined
  private readonly optional: OptionalWrites
  private readonly configurations: Configurations
  private readonly frontier: Frontier

  constructor(problem: Problem, guess?: Guess) {
    this.problem = problem
    this.guess = guess
    this.optional = new OptionalWrites(problem)
    this.configurations = new Configurations(problem)
    this.frontier = new Frontier(this.configurations, problem.count)
    this.extend(NONE, -1, 0)
  }

  get bytes(): number {
    return this.configurations.bytes
  }

  /** Goes on for this much work. `exhausted`: no configuration is left. */
  run(share: number): 'found' | 'exhausted' | 'paused' {
    const { frontier, configurations } = this
    const { work } = this.problem.transitions
    const until = work.spent + share
    while (this.furthest < this.problem.count) {
      if (frontier.size === 0) return 'exhausted'
      if (!work.allows(until)) return 'paused'
      const before = work.spent++
      const next = frontier.peek()
      // Before an optional write is used up, the earlier positions get one pass to do without it.
      if (next === NONE || (frontier.isFirstPass && configurations.data[next + STAGE] === TRY_OPTIONAL))
        work.spent += frontier.moveOn()
      else {
        frontier.take()
        this.expand(next)
      }
      this.stuckFor += work.spent - before
    }
    return 'found'
  }

  /** An order that explains everything before the furthest position. */
  order(): Order {
    const { problem } = this
    const { data } = this.configurations
    const path: number[] = []
    for (let one = this.atFurthest[0]!; one !== NONE; one = data[one + PARENT]!) path.push(one)
    const isListed = new Uint8Array(problem.rows.length)
    const rows = new Int32Array(problem.rows.length)
    const states = new Int32Array(problem.rows.length)
    let length = 0
    const list = (x: number, state: number): void => {
      if (x < 0 || isListed[x] === 1) return
      isListed[x] = 1
      rows[length] = problem.rows[x]!
      states[length++] = state
    }
    // A configuration stores only its write. Its reads are those that it has passed or has in its set.
    let p = 0
    for (const one of path.reverse()) {
      const state = data[one + STATE]!
      list(data[one + WRITE]!, state)
      for (; p < data[one + POSITION]!; p++) list(p, state)
      for (let i = problem.lists[p]!; i < problem.lists[p + 1]!; i++)
        if (problem.has(data, one + PLACED, problem.open[i]!)) list(problem.open[i]!, state)
    }
    return { rows: rows.subarray(0, length), states }
  }

  /** Some states at the furthest position, for a counterexample: also those that a skipped optional write leads to. */
  lastStates(): number[] {
    const { data } = this.configurations
    const states = new Set(this.atFurthest.map(one => data[one + STATE]!))
    for (const one of this.atFurthest)
      for (const state of this.optional.reachable(data[one + STATE]!, this.furthest, data, one + PLACED))
        if (states.size < STATES_KEPT) states.add(state)
        else break
    return [...states]
  }

  private expand(one: number): void {
    const stage = this.configurations.data[one + STAGE]
    if (stage === FINISHED) return
    if (stage === TRY_OPTIONAL) return this.tryOptional(one)
    const p = this.configurations.data[one + POSITION]!
    if (stage === TRY_TARGET && this.guess !== undefined && this.tryUrgent(one, p)) return
    const target = this.earliestBefore(one, p)
    if (stage === TRY_TARGET && this.problem.isWrite[target] === 1 && this.tryWrite(one, target))
      return this.postpone(one, TRY_OPEN, COST_OF_EARLY_WRITE)
    if (this.guess?.isLazy !== true) this.tryOpen(one, p, target)
    if (p >= this.problem.optionalFrom) this.postpone(one, TRY_OPTIONAL, COST_OF_OPTIONAL)
  }

  private postpone(one: number, stage: number, cost: number): void {
    const { data } = this.configurations
    if (data[one + STAGE] === FINISHED) return
    data[one + STAGE] = stage
    this.frontier.add(one, data[one + COST]! + cost)
  }

  private tryUrgent(one: number, p: number): boolean {
    const { open, lists } = this.problem
    for (let i = lists[p]!; i < lists[p + 1]!; i++)
      if (this.guess!.isUrgent(open[i]!) && !this.isPlaced(one, open[i]!) && this.tryWrite(one, open[i]!)) return true
    return false
  }

  private tryOpen(one: number, p: number, tried: number): void {
    const { open, lists, isWrite, classes, transitions } = this.problem
    for (let i = lists[p]!; i < lists[p + 1]!; i++) {
      const x = open[i]!
      if (isWrite[x] === 0 || x === tried || this.isPlaced(one, x)) continue
      let equal = lists[p]!
      while (classes[open[equal]!] !== classes[x] || this.isPlaced(one, open[equal]!)) equal++
      transitions.work.spent += (equal - lists[p]!) >> 3
      if (equal === i && this.earliestBefore(one, x) === x) this.tryWrite(one, x)
    }
  }

  private tryOptional(one: number): void {
    const { data } = this.configurations
    for (const x of this.optional.toTry(data[one + STATE]!, data[one + POSITION]!, data, one + PLACED))
      this.tryWrite(one, x)
  }

  /** The unplaced operation that the guess wants first on the way to x. Without a guess, x itself. */
  private earliestBefore(one: number, x: number): number {
    const { guess } = this
    if (guess === undefined) return x
    const { open, lists, transitions } = this.problem
    const p = this.configurations.data[one + POSITION]!
    const end = lists[p + 1]!
    // A guess may be circular, so no chain is followed for longer than the list is.
    for (let links = end - lists[p]!; links > 0; links--) {
      let i = lists[p]!
      while (i < end && (this.isPlaced(one, open[i]!) || !guess.precedes(open[i]!, x))) i++
      transitions.work.spent += (i - lists[p]!) >> 1
      if (i === end) break
      x = open[i]!
    }
    return x
  }

  private isPlaced(one: number, x: number): boolean {
    return this.problem.has(this.configurations.data, one + PLACED, x)
  }

  /** False if the write is illegal here. */
  private tryWrite(one: number, x: number): boolean {
    const { transitions, classes } = this.problem
    const next = transitions.next(this.configurations.data[one + STATE]!, classes[x]!)
    if (next >= 0) this.extend(one, x, next)
    else if (next !== ILLEGAL) for (const state of transitions.statesIn(next)) this.extend(one, x, state)
    return next !== ILLEGAL
  }

  /** Adds the configuration that follows from `parent` by a write, which leads to `state`. -1: no write. */
  private extend(parent: number, write: number, state: number): void {
    const { problem, configurations } = this
    const child = configurations.draft(parent)
    const { data } = configurations
    if (write >= 0) problem.include(data, child + PLACED, write)
    data[child + WRITE] = write
    data[child + STATE] = state
    data[child + STAGE] = TRY_TARGET
    const p = (data[child + POSITION] = this.advance(data, child + PLACED, data[parent + POSITION]!, state))
    problem.transitions.work.spent += 4 + (problem.words >> 1)
    const rivals = configurations.keep(child)
    if (rivals === DOMINATED) return
    const isInChain = write >= problem.count && this.optional.areChosen && p === data[parent + POSITION]
    const cost = isInChain ? data[parent + COST]! + COST_IN_CHAIN : this.costOf(data, child + PLACED, p)
    this.frontier.add(child, cost + (rivals > 0 ? COST_OF_RIVAL : 0))
    const { atFurthest } = this
    if (p > this.furthest) {
      this.furthest = p
      this.stuckFor = atFurthest.length = 0
    }
    if (p < this.furthest || atFurthest.length === STATES_KEPT) return
    for (const other of atFurthest) if (data[other + STATE] === state) return
    atFurthest.push(child)
  }

  /** Places every read that is legal in the state, and passes every placed target. Returns the new position. */
  private advance(data: Int32Array, set: number, start: number, state: number): number {
    const { problem } = this
    const { open, lists, isWrite, classes, from, count, transitions } = problem
    let p = start
    for (; p < count; p++) {
      const end = lists[p + 1]!
      transitions.work.spent += (end - lists[p]!) >> 2
      for (let i = lists[p]!; i < end; i++) {
        const x = open[i]!
        // The state stays the same, so only reads that have just been called are tried at the later positions.
        if (isWrite[x] === 1 || (p > start && from[x]! < p) || problem.has(data, set, x)) continue
        if (transitions.next(state, classes[x]!) !== ILLEGAL) problem.include(data, set, x)
      }
      if (!problem.has(data, set, p)) break
      problem.exclude(data, set, p)
    }
    return p
  }

  private costOf(data: Int32Array, set: number, p: number): number {
    const { problem } = this
    const { open, lists, isWrite, readsEnd, words } = problem
    let cost = 0
    for (let i = lists[p]!, end = lists[p + 1]!; i < end; i++) {
      const x = open[i]!
      // A write costs a little more each time that the distance to its return doubles.
      if (problem.has(data, set, x))
        cost += isWrite[x] === 1 ? COST_OF_EARLY_WRITE + 32 - Math.clz32(x - p) : COST_OF_EARLY_READ
    }
    for (let word = readsEnd; word < words; word++)
      for (let left = data[set + word]!; left !== 0; left &= left - 1) cost += COST_OF_OPTIONAL
    return cost
  }
}
