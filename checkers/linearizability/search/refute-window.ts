/**
 * Proves that a history is invalid without visiting every configuration, by merging all that have the same state.
 *
 * A *sweep* goes over the positions with one entry for each state. The entry has the operations that some order which
 * leads to this state has placed (MAY), those that all such orders have placed (MUST), and their fewest writes. From an
 * entry it places any open write that is not in MUST, and it passes a return if the operation is in MAY.
 *
 * This is sound: each real order has, at each of its steps, an entry with MUST ⊆ placed ⊆ MAY and no more writes than
 * it has. That holds at the start, and merging only shrinks MUST and widens MAY. So the sweep can follow every real
 * order, and if no entry passes a return, no order does. It also follows orders that do not exist, so passing proves
 * nothing.
 *
 * With the hint `leaves`, a sweep can begin at an *anchor* instead of the start of the history. Every order contains
 * the anchor, and has the same state after it. An operation that was called before the anchor returned may lie on
 * either side of it, so the sweep may place it, but does not require it. All optional writes count as unused.
 */
import { grown } from '../../columns.ts'
import { NO_STATE } from './hints.ts'
import type { Problem } from './problem.ts'
import { ILLEGAL } from './transitions.ts'

/** As an anchor: the start of the history. */
const START = -1
/** So many operations before a window are tried as its anchor. */
const ANCHORS_TRIED = 64

// The fields of an entry. MUST follows MAY.
const STATE = 0
const WRITES = 1
const IS_QUEUED = 2
const MAY = 3

/** No order explains the operations that return up to and including this position. */
export interface Refutation {
  readonly position: number
  readonly hint?: 'leaves' | 'element'
}

/** Sweeps windows that end shortly after the position at which the search is stuck, the shortest first. */
export function refuteWindow(problem: Problem, stuck: number, share: number): Refutation | undefined {
  const { transitions, from, lists, count } = problem
  const { work } = transitions
  const until = work.spent + share
  const last = Math.min(count - 1, stuck + lists[stuck + 1]! - lists[stuck]!)
  for (let before = from[stuck]!, width = 4; work.allows(until); width *= 2) {
    const anchor = anchorBefore(problem, before)
    // A window that is too hard leaves half of the work to the longer ones, whose anchors may be better.
    const found = sweepFrom(problem, anchor, last, anchor === START ? until : (work.spent + until) / 2)
    if (found !== undefined || anchor === START) return found
    before = Math.min(before - width, anchor)
  }
  return undefined
}

/** Sweeps on to the end. The search may be stuck in a part that is valid but hard, before a result that is plainly wrong. */
export function refuteRest(problem: Problem, stuck: number, share: number): Refutation | undefined {
  const { from, count, transitions } = problem
  return sweepFrom(problem, anchorBefore(problem, from[stuck]!), count - 1, transitions.work.spent + share)
}

function sweepFrom(problem: Problem, anchor: number, last: number, until: number): Refutation | undefined {
  const { transitions, classes } = problem
  const sweep = new Sweep(problem, anchor, anchor === START ? 0 : transitions.hints.stateLeftBy(classes[anchor]!))
  const position = sweep.run(last, until)
  transitions.work.bytes -= sweep.bytes
  if (position === undefined) return undefined
  return anchor === START ? { position } : { position, hint: 'leaves' }
}

/** Of the last anchors that return before a position, the last to be called: it leaves the least in doubt. */
function anchorBefore({ transitions, classes, from }: Problem, position: number): number {
  let anchor = START
  if (transitions.model.leaves === undefined) return anchor
  for (
    let x = position - 1;
    x >= 0 && (anchor === START || x >= Math.max(from[anchor]!, anchor - ANCHORS_TRIED));
    x--
  ) {
    transitions.work.spent++
    if (transitions.hints.stateLeftBy(classes[x]!) !== NO_STATE && (anchor === START || from[x]! > from[anchor]!))
      anchor = x
  }
  return anchor
}

class Sweep {
  bytes = 0
  private readonly problem: Problem
  private readonly anchor: number
  /** The field at which MUST begins, and the number of fields. */
  private readonly must: number
  private readonly size: number
  private data: Int32Array<ArrayBuffer>
  private end: number
  private readonly byState = new Map<number, number>()
  /** Entries that have changed since they were last continued. */
  private readonly queue: number[] = []
  /** The writes that have been called. No order has more, which ends a sweep over endless states, as of a counter. */
  private calledWrites = 0

  constructor(problem: Problem, anchor: number, state: number) {
    this.problem = problem
    this.anchor = anchor
    this.must = MAY + problem.readsEnd
    this.end = this.size = this.must + problem.words
    this.data = new Int32Array(16 * this.size)
    this.data[STATE] = state
  }

  /** The first position up to `last` that no entry passes, if one is found before the work reaches `until`. */
  run(last: number, until: number): number | undefined {
    const { open, lists, from, isWrite, count, transitions } = this.problem
    const first = this.anchor === START ? 0 : from[this.anchor]!
    const optionalCalls = from.slice(count).sort()
    transitions.work.spent += 16 + optionalCalls.length
    let called = 0
    for (let p = first; p <= last; p++) {
      // Without a new call, whatever can be placed now could already be placed at the position before.
      let hasNewCall = false
      for (let i = lists[p]!; i < lists[p + 1]!; i++) {
        if (p > first && from[open[i]!] !== p) continue
        hasNewCall = true
        this.calledWrites += isWrite[open[i]!]!
      }
      for (; called < optionalCalls.length && optionalCalls[called]! <= p; called++) {
        hasNewCall = true
        this.calledWrites++
      }
      if (hasNewCall && !this.placeAll(p, until)) return undefined
      this.pass(p)
      if (this.end === 0) return p
    }
    return undefined
  }

  /** Continues the entries until none changes any more. False if the work has run out. */
  private placeAll(p: number, until: number): boolean {
    const { queue, byState } = this
    const { work } = this.problem.transitions
    byState.clear()
    queue.length = 0
    for (let entry = 0; entry < this.end; entry += this.size) {
      byState.set(this.data[entry + STATE]!, entry)
      this.enqueue(entry)
    }
    for (let i = 0; i < queue.length; i++) {
      if (!work.allows(until)) return false
      this.continueFrom(queue[i]!, p)
    }
    return true
  }

  private continueFrom(entry: number, p: number): void {
    const { problem, anchor, must } = this
    const { open, lists, isWrite, classes, from, kinds, transitions } = problem
    const state = this.data[entry + STATE]!
    this.data[entry + IS_QUEUED] = 0
    transitions.work.spent += 4 + ((lists[p + 1]! - lists[p]! + kinds.length) >> 1)
    for (let i = lists[p]!; i < lists[p + 1]!; i++) {
      const x = open[i]!
      if (isWrite[x] === 1 || from[x]! <= anchor || problem.has(this.data, entry + MAY, x)) continue
      if (transitions.next(state, classes[x]!) !== ILLEGAL) problem.include(this.data, entry + MAY, x)
    }
    if (this.data[entry + WRITES]! >= this.calledWrites) return
    for (let i = lists[p]!; i < lists[p + 1]!; i++) {
      const x = open[i]!
      if (isWrite[x] === 1 && x !== anchor && !problem.has(this.data, entry + must, x)) this.place(entry, x)
    }
    for (let kind = 0; kind + 1 < kinds.length; kind++) {
      const x = problem.unusedOf(kind, p, this.data, entry + must)
      if (x >= 0) this.place(entry, x)
    }
  }

  private place(entry: number, x: number): void {
    const { transitions, classes } = this.problem
    const next = transitions.next(this.data[entry + STATE]!, classes[x]!)
    if (next >= 0) this.merge(entry, x, next)
    else if (next !== ILLEGAL) for (const state of transitions.statesIn(next)) this.merge(entry, x, state)
  }

  /** Merges the orders of `source`, each continued by x, into the entry of `state`. */
  private merge(source: number, x: number, state: number): void {
    const entry = this.byState.get(state) ?? this.addEntry(state)
    const { data, must } = this
    const { bits, words, readsEnd, transitions } = this.problem
    transitions.work.spent += 1 + (words >> 1)
    let changes = 0
    if (data[source + WRITES]! + 1 < data[entry + WRITES]!) changes = data[entry + WRITES] = data[source + WRITES]! + 1
    for (let word = 0; word < words; word++) {
      const added = word === bits[x]! >> 5 ? 1 << bits[x]! : 0
      const notAlways = data[entry + must + word]! & ~(data[source + must + word]! | added)
      data[entry + must + word]! ^= notAlways
      changes |= notAlways
      // No return waits for an optional operation, so MAY has no words for them.
      if (word >= readsEnd) continue
      const newlyPossible = (data[source + MAY + word]! | added) & ~data[entry + MAY + word]!
      data[entry + MAY + word]! |= newlyPossible
      changes |= newlyPossible
    }
    if (changes !== 0 && data[entry + IS_QUEUED] === 0) this.enqueue(entry)
  }

  /** An entry of no order yet, which the first merge replaces. */
  private addEntry(state: number): number {
    const entry = this.end
    if (entry === this.data.length) {
      // The map and the queue grow with the entries.
      const bytes = 2 * this.data.byteLength + (64 * entry) / this.size
      this.bytes += bytes
      this.problem.transitions.work.bytes += bytes
      this.data = grown(this.data, 2)
    }
    this.end += this.size
    this.data.fill(0, entry, entry + this.must).fill(-1, entry + this.must, this.end)
    this.data[entry + STATE] = state
    this.data[entry + WRITES] = 0x7fffffff
    this.byState.set(state, entry)
    return entry
  }

  private enqueue(entry: number): void {
    this.data[entry + IS_QUEUED] = 1
    this.queue.push(entry)
  }

  /** Keeps the entries that may have placed the operation which returns at p, and frees its bit. */
  private pass(p: number): void {
    const { problem, data, size } = this
    const isRequired = problem.from[p]! > this.anchor
    let kept = 0
    problem.transitions.work.spent += 1 + (this.end >> 2)
    for (let entry = 0; entry < this.end; entry += size) {
      if (isRequired && !problem.has(data, entry + MAY, p)) continue
      problem.exclude(data, entry + MAY, p)
      problem.exclude(data, entry + this.must, p)
      for (let field = 0; field < size; field++) data[kept++] = data[entry + field]!
    }
    this.end = kept
  }
}
