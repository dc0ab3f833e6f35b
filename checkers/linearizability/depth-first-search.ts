/**
 * Just-in-time search for a linearization, depth first (Wing and Gong 1993; Lowe 2017). The search places one operation
 * after another. An operation may be placed once everything that returned before its call is placed. `target` is the
 * unplaced completed operation that returns first. Only operations that were called before its return can come next, so
 * the cost of a step depends on the number of concurrent operations, not on the length of the history.
 *
 * These rules save work, and lose no solution:
 * - An operation that changes no state and is legal now is placed now: in any solution it can be moved here.
 * - Of equal open operations the first to return is placed first: they can change places.
 * - Operations of unknown outcome are tried last, and only if they change the state. If the state is one value, such an
 *   operation is placed only directly before an operation that needs this value (needed-writes.ts), and nothing is
 *   tried if the target needs a value that no open operation leaves. For counters, see needed-additions.ts.
 * - A configuration is not entered twice, nor is a dominated configuration (configurations.ts).
 */
import { LongestPart } from './longest-part.ts'
import { type NeededOperations, neededOperations } from './needed-operations.ts'
import type { SearchProblem } from './search-problem.ts'
import type { LinearizabilityLimits, PassResult } from './search-result.ts'
import type { SearchSpace } from './search-space.ts'
import { ILLEGAL, type Transitions } from './transitions.ts'

/** A cursor (see `cursor`) for an operation that was placed without a choice: the search does not return to it. */
const FORCED = -2
/** A cursor: try the target first. */
const AT_TARGET = -1
const STEPS_BETWEEN_LOOKS = 1024
/** The verdict, or the limit that was reached before. */
type Ending = 'valid' | 'invalid' | 'budget' | 'time'

export class DepthFirstSearch {
  private readonly problem: SearchProblem
  private readonly transitions: Transitions
  private readonly space: SearchSpace
  /** False: operations of unknown outcome may take effect any number of times (first pass, see search.ts). */
  private readonly counting: boolean
  private readonly count: number
  /** Most operations of unknown outcome on one path. Without counts it is an estimate, and reaching it sets `isCut`. */
  private readonly optionalLimit: number
  /** The placed operations that are still open at the current position, by their bits. */
  private readonly bits: Int32Array
  /** By kind: the number of placed operations of unknown outcome. */
  private readonly counts: Int32Array
  private readonly needed: NeededOperations | undefined
  /** The furthest position without an excess. */
  private readonly best: LongestPart
  /** The cursor when nothing is left to try. */
  private readonly lastCursor: number
  private depth = 0
  private state = 0
  /** Place in the order of returns of the first unplaced operation. */
  private target = 0
  /** 1: the last placed operation has an unknown outcome, and only an operation that needs its value may follow. */
  private pending = 0
  /** How many operations of unknown outcome are placed beyond those that were called. */
  private excess = 0
  private optionalPlaced = 0
  private isCut = false
  /**
   * What to try next: AT_TARGET, an operation, or `count` plus a kind of unknown outcome, which come twice (see
   * `placeOptional`). `branch`: which state to try, if the operation may lead to several.
   */
  private cursor = 0
  private branch = 0
  /** The furthest target reached, with or without an excess. */
  private furthest = -1
  private steps = 0

  constructor(problem: SearchProblem, transitions: Transitions, counting: boolean) {
    this.problem = problem
    this.transitions = transitions
    this.space = transitions.space
    this.counting = counting
    this.count = problem.rows.length
    this.optionalLimit = counting ? problem.optionalCount : 8 * this.count + problem.optionalCount
    this.bits = new Int32Array(problem.words)
    this.counts = new Int32Array(problem.optional.length)
    this.needed = neededOperations(problem, transitions, (kind, skipped) => this.mayBeThere(kind, skipped))
    this.best = new LongestPart(this.space)
    this.lastCursor = this.count + 2 * problem.optional.length
    this.space.begin(this.count, this.count + this.optionalLimit + 1)
    this.space.configurations.begin(problem.words, counting ? problem.optional.length : 0)
  }

  run(limits: LinearizabilityLimits): PassResult {
    return this.resultOf(this.search(limits))
  }

  private search({ budget, deadline }: LinearizabilityLimits): Ending {
    let nextLook = 0
    for (;;) {
      this.takeReads()
      if (this.target === this.count) return 'valid'
      this.noteProgress()
      this.cursor = this.isWorthwhile() ? AT_TARGET : this.lastCursor
      this.steps += Math.min(this.space.configurations.takeExtraSteps(), Math.max(0, budget - this.steps - 1))
      this.branch = 0
      while (!this.placeRequired() && !this.placeOptional()) if (!this.goBack()) return 'invalid'
      if (this.steps >= budget) return 'budget'
      if (deadline !== undefined && this.steps >= nextLook) {
        if (deadline()) return 'time'
        nextLook = this.steps + STEPS_BETWEEN_LOOKS
      }
    }
  }

  /** Places the reads that are legal now. A new target permits only reads with later calls, which the loop reaches. */
  private takeReads(): void {
    const {
      problem: { calls, returns, classes, byReturn },
      transitions,
      space: { next },
      count,
    } = this
    for (let x = next[count]!; this.target < count && calls[x]! < returns[byReturn[this.target]!]!; x = next[x]!) {
      const cls = classes[x]!
      if (!transitions.changing[cls]! && transitions.next(this.state, cls) === this.state)
        this.place(x, this.state, FORCED, 0)
    }
  }

  private noteProgress(): void {
    const { target, state } = this
    if (target > this.furthest) this.furthest = target
    // A position with an excess is not certain to be possible.
    if (this.excess === 0) this.best.note(target, this.depth, state)
  }

  /** False if the search was already here, or if the target can no longer be placed. */
  private isWorthwhile(): boolean {
    const {
      space: { configurations },
      target,
      state,
      pending,
      excess,
      bits,
      counts,
    } = this
    return (
      this.isUnseen() &&
      configurations.add(4 * target + 2 * pending + (excess > 0 ? 1 : 0), state, bits, counts) &&
      (!this.transitions.isOneValue || this.targetIsInReach())
    )
  }

  /**
   * False if the search was already here without `pending` or without an excess: it could then continue in at least the
   * same ways as now. (`configurations.add` notices a position in which both are the same as now.)
   */
  private isUnseen(): boolean {
    const {
      space: { configurations },
      target,
      state,
      pending,
      excess,
      bits,
      counts,
    } = this
    return (
      (pending === 0 || !configurations.has(4 * target, state, bits, counts)) &&
      (excess === 0 ||
        (!configurations.has(4 * target + 2 * pending, state, bits, counts) &&
          (pending === 0 || !configurations.has(4 * target + 1, state, bits, counts))))
    )
  }

  /** With one value as state: true if an open operation can still produce the value that the target needs. */
  private targetIsInReach(): boolean {
    const {
      problem: { calls, returns, classes, byReturn, optional },
      transitions: { needs, leaves },
      space: { next },
      count,
    } = this
    const targetOperation = byReturn[this.target]!
    const wanted = needs[classes[targetOperation]!]!
    if (wanted < 0 || wanted === this.state) return true
    const limit = returns[targetOperation]!
    for (let x = next[count]!; calls[x]! < limit; x = next[x]!)
      if (leaves[classes[x]!] === wanted && x !== targetOperation) return true
    for (let kind = 0; kind < optional.length; kind++)
      if (leaves[optional[kind]!.cls] === wanted && this.mayBeThere(kind)) return true
    return false
  }

  /** Places the first operation from the cursor on that may come next. False: there is none. */
  private placeRequired(): boolean {
    const {
      problem: { calls, returns, classes, byReturn, twin },
      transitions,
      space: { next, placed },
      count,
      pending,
    } = this
    const targetOperation = byReturn[this.target]!
    const limit = returns[targetOperation]!
    while (this.cursor < count) {
      const isTarget = this.cursor === AT_TARGET
      const x = isTarget ? targetOperation : this.cursor
      if (calls[x]! > limit) {
        this.cursor = count
        return false
      }
      const after = isTarget ? next[count]! : next[x]!
      const other = twin[x]!
      // The target is tried first. Of equal operations the first to return comes first.
      if (isTarget || (x !== targetOperation && (other < 0 || placed[other] !== 0 || calls[other]! >= limit))) {
        const cls = classes[x]!
        if (
          transitions.changing[cls]! &&
          (pending === 0 || transitions.needs[cls]! >= 0) &&
          this.placeOne(x, transitions.next(this.state, cls), after)
        )
          return true
      }
      this.branch = 0
      this.cursor = after
    }
    return false
  }

  /**
   * Tries the needed kinds first. The others cannot lead further. They are only tried before the search leaves its
   * furthest position, because a counterexample lists the states that were possible there.
   */
  private placeOptional(): boolean {
    const { problem, transitions, count, pending, state, needed } = this
    const kinds = problem.optional.length
    const hasSecondTurn = needed !== undefined && this.excess === 0 && this.best.keepsStatesAt(this.target)
    const end = hasSecondTurn ? this.lastCursor : count + kinds
    if (needed !== undefined && this.cursor < end) this.findNeeded(needed)
    for (; this.cursor < end; this.cursor++) {
      const isSecondTurn = this.cursor >= count + kinds
      const kind = this.cursor - count - (isSecondTurn ? kinds : 0)
      if ((needed === undefined || needed.has(kind) !== isSecondTurn) && this.mayBeThere(kind)) {
        const { cls } = problem.optional[kind]!
        const following = pending === 0 || transitions.needs[cls]! >= 0 ? transitions.next(state, cls) : ILLEGAL
        if (following !== state && this.placeOne(-1 - kind, following, this.cursor + 1)) return true
      }
      this.branch = 0
    }
    return false
  }

  private findNeeded(needed: NeededOperations): void {
    const { calls, returns, classes, byReturn } = this.problem
    const { next } = this.space
    const limit = returns[byReturn[this.target]!]!
    needed.begin(this.state)
    for (let x = next[this.count]!; calls[x]! < limit; x = next[x]!) needed.addOpen(classes[x]!)
  }

  /**
   * Places `x`: an operation, or -1 - kind for an operation of unknown outcome. `following`: the result of
   * `transitions.next`. `after`: the cursor if the search returns here.
   */
  private placeOne(x: number, following: number, after: number): boolean {
    if (following >= 0) {
      this.place(x, following, after, 0)
      return true
    }
    if (following === ILLEGAL || this.branch >= this.transitions.branchCount(following)) return false
    this.place(x, this.transitions.branch(following, this.branch), this.cursor, this.branch + 1)
    return true
  }

  private place(x: number, state: number, cursor: number, branch: number): void {
    const {
      space: { next, previous, placed, placedAt, stateAt, targetAt, cursorAt, branchAt, pendingAt },
      bits,
      depth,
    } = this
    placedAt[depth] = x
    stateAt[depth] = this.state
    targetAt[depth] = this.target
    cursorAt[depth] = cursor
    branchAt[depth] = branch
    pendingAt[depth] = this.pending
    this.pending = x < 0 && this.transitions.isOneValue ? 1 : 0
    this.depth++
    this.steps++
    this.state = state
    if (x < 0) {
      if (!this.isThere(-1 - x)) this.excess++
      this.counts[-1 - x]!++
      this.optionalPlaced++
      return
    }
    const { slots, byReturn } = this.problem
    next[previous[x]!] = next[x]!
    previous[next[x]!] = previous[x]!
    placed[x] = 1
    bits[slots[x]! >> 5]! |= 1 << (slots[x]! & 31)
    while (this.target < this.count && placed[byReturn[this.target]!] === 1) {
      const slot = slots[byReturn[this.target++]!]!
      bits[slot >> 5]! &= ~(1 << (slot & 31))
    }
  }

  /** Returns to the last choice. False: there is none. */
  private goBack(): boolean {
    const { cursorAt, branchAt } = this.space
    do {
      if (this.depth === 0) return false
      this.undo()
      this.cursor = cursorAt[this.depth]!
      this.branch = branchAt[this.depth]!
    } while (this.cursor === FORCED)
    return true
  }

  private undo(): void {
    const {
      space: { next, previous, placed, placedAt, stateAt, targetAt, pendingAt },
      bits,
    } = this
    const depth = --this.depth
    const x = placedAt[depth]!
    this.best.beforeUndo(depth)
    this.state = stateAt[depth]!
    this.pending = pendingAt[depth]!
    if (x < 0) {
      this.counts[-1 - x]!--
      this.optionalPlaced--
      if (!this.isThere(-1 - x)) this.excess--
      return
    }
    const { slots, byReturn } = this.problem
    for (const before = targetAt[depth]!; this.target > before;) {
      const slot = slots[byReturn[--this.target]!]!
      bits[slot >> 5]! |= 1 << (slot & 31)
    }
    bits[slots[x]! >> 5]! &= ~(1 << (slots[x]! & 31))
    placed[x] = 0
    next[previous[x]!] = x
    previous[next[x]!] = x
  }

  /** True if an unplaced operation of this kind was called before the target returns. */
  private isThere(kind: number, skipped = 0): boolean {
    const { returns, byReturn, optional } = this.problem
    const { calls } = optional[kind]!
    const used = this.counts[kind]! + skipped
    return used < calls.length && calls[used]! < returns[byReturn[this.target]!]!
  }

  /** Like `isThere` with counts. Without counts, one call permits any number of placements, up to `optionalLimit`. */
  private mayBeThere(kind: number, skipped = 0): boolean {
    if (this.counting) return this.isThere(kind, skipped)
    const { returns, byReturn, optional } = this.problem
    if (optional[kind]!.calls[0]! >= returns[byReturn[this.target]!]!) return false
    this.isCut ||= this.optionalPlaced === this.optionalLimit
    return this.optionalPlaced < this.optionalLimit
  }

  private resultOf(ending: Ending): PassResult {
    const exhausted = ending === 'budget' || ending === 'time' ? ending : undefined
    const verdict = ending === 'budget' || ending === 'time' ? 'unknown' : ending
    const {
      problem: { rows, byReturn, optional },
      space: { placedAt, configurations },
      count,
      counting,
      excess,
      isCut,
      best: { target: best, states },
      furthest,
      steps,
    } = this
    const path = verdict === 'valid' ? placedAt.subarray(0, this.depth) : this.best.path()
    const taken = new Int32Array(optional.length)
    const order = path.map(x => (x >= 0 ? rows[x]! : (optional[-1 - x]!.rows[taken[-1 - x]!++] ?? -1)))
    // A pass without counts is final if its order, or the longest part that it explains, uses no operation more often
    // than it was called. After a timeout there is no time for a second pass.
    const isCertain =
      counting ||
      exhausted === 'time' ||
      (exhausted === undefined && (verdict === 'valid' ? excess === 0 : best === furthest && !isCut))
    const impossible = verdict === 'valid' || best >= count ? -1 : rows[byReturn[Math.max(best, 0)]!]!
    return {
      verdict,
      ...(exhausted === undefined ? {} : { exhausted }),
      order,
      impossible,
      states,
      isFirst: true,
      steps,
      configurations: configurations.size,
      isCertain,
      isImpossible: verdict === 'invalid' && !isCut,
      furthestRow: furthest < 0 || furthest >= count ? -1 : rows[byReturn[furthest]!]!,
    }
  }
}
