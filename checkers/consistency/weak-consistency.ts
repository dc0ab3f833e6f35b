/**
 * Checks read-your-writes, monotonic reads (Terry et al. 1994) and convergence for one register or one set whose
 * written values are unique. The writes of a register have one order for all callers. A write that was acknowledged
 * before another began comes first in it, and concurrent writes may take either order.
 */
import { groupBy } from '../../src/base/group-by.ts'
import { canonicalText } from '../linearizability/model.ts'
import type { Json } from '../../src/history/operation.ts'
import { type ApiCall, type FinalRound, isOk, precedes } from './calls.ts'

export const WEAK_ANOMALIES = {
  'read-your-writes': 'own-write-not-read',
  'monotonic-reads': 'nonmonotonic-read',
  convergent: 'not-converged',
} as const

export type WeakConsistency = keyof typeof WEAK_ANOMALIES

type SessionPromise = Exclude<WeakConsistency, 'convergent'>

export interface BrokenPromise {
  readonly anomaly: (typeof WEAK_ANOMALIES)[WeakConsistency] | 'unwritten-value'
  readonly read: ApiCall
  /** The calls that contradict the read. */
  readonly against: readonly ApiCall[]
}

/** A write that a read must reflect, and the earlier read that has shown it, if there is one. */
type Demand = readonly [write: ApiCall, shownBy?: ApiCall]

/** By a write, the writes that must follow it, each with the calls that prove this. */
type Successors = Map<ApiCall, Map<ApiCall, readonly ApiCall[]>>

/** The successful reads of one key, and the writes whose values they returned. */
export class KeyReads {
  /** In the order of their invocations. */
  readonly reads: readonly ApiCall[]
  readonly hasUniqueValues: boolean
  private readonly isSet: boolean
  /** Without the ones that have failed. */
  private readonly writes: readonly ApiCall[]
  /** A register has at most one for each read. */
  private readonly sources = new Map<ApiCall, readonly ApiCall[]>()
  /** The first read that has returned a value which nobody had written by then, or an element twice. */
  private unwritten: ApiCall | undefined = undefined

  constructor(calls: readonly ApiCall[], type: 'register' | 'set') {
    this.isSet = type === 'set'
    this.reads = calls.filter(call => call.f === 'read' && isOk(call))
    this.writes = calls.filter(({ f, completed }) => f !== 'read' && completed.type !== 'fail')
    const byValue = new Map(this.writes.map(write => [canonicalText(write.value), write]))
    this.hasUniqueValues = byValue.size === this.writes.length && !byValue.has('null')
    for (const read of this.reads) {
      const { result = null, completed } = read
      const values = result === null ? [] : this.isSet && Array.isArray(result) ? (result as readonly Json[]) : [result]
      const found = values.flatMap(value => byValue.get(canonicalText(value)) ?? [])
      const earlier = new Set(found.filter(({ invoked }) => invoked.index < completed.index))
      this.sources.set(read, [...earlier])
      if (earlier.size < values.length || (this.isSet && values[0] === result)) this.unwritten ??= read
    }
  }

  /** The writes whose values this read has returned. */
  writesSeenBy(read: ApiCall): readonly ApiCall[] {
    return this.sources.get(read) ?? []
  }

  /** The writes that were acknowledged before this read began, and that it does not reflect in any order. */
  writesMissedBy(read: ApiCall): readonly ApiCall[] {
    const seen = new Set(this.writesSeenBy(read))
    const [newest] = seen
    const isMissed = (write: ApiCall) => (this.isSet ? !seen.has(write) : !newest || precedes(newest, write))
    return this.writes.filter(write => precedes(write, read) && isMissed(write))
  }

  /**
   * At most one violation for each promise. One order of the writes must satisfy all promises together.
   * @param isChecked selects the rounds of final reads
   */
  findViolations(promised: readonly WeakConsistency[], isChecked: (round: FinalRound) => boolean): BrokenPromise[] {
    const order: Successors = new Map()
    const { unwritten: read } = this
    return [
      ...(read === undefined ? [] : [{ anomaly: 'unwritten-value', read, against: [] } as const]),
      ...promised.flatMap(one => (one === 'convergent' ? [] : (this.findInSessions(one, order) ?? []))),
      ...(promised.includes('convergent') ? [this.findDivergence(isChecked, order) ?? []].flat() : []),
    ]
  }

  /** Whether the promise has asked anything of a read. */
  hasTested(promise: SessionPromise): boolean {
    return this.demandsOf(promise).length > 0
  }

  /** Final reads belong to no session. */
  private demandsOf(promise: SessionPromise): readonly (readonly [read: ApiCall, Demand])[] {
    const lastReads = new Map<number, ApiCall>()
    return this.reads.flatMap(read => {
      if (read.final !== undefined) return []
      const last = lastReads.get(read.caller)
      lastReads.set(read.caller, read)
      const demands: readonly Demand[] =
        promise === 'read-your-writes'
          ? this.writes.filter(write => write.caller === read.caller && precedes(write, read)).map(write => [write])
          : (last === undefined ? [] : this.writesSeenBy(last)).map(write => [write, last!])
      return demands.toReversed().map(demand => [read, demand] as const)
    })
  }

  private findInSessions(promise: SessionPromise, order: Successors): BrokenPromise | undefined {
    for (const [read, demand] of this.demandsOf(promise)) {
      const against = this.contradiction(read, demand, order)
      if (against !== undefined) return { anomaly: WEAK_ANOMALIES[promise], read, against }
    }
    return undefined
  }

  /** The final reads of one round must agree, and reflect every acknowledged write. */
  private findDivergence(isChecked: (round: FinalRound) => boolean, order: Successors): BrokenPromise | undefined {
    const finals = this.reads.filter(({ final }) => final !== undefined && isChecked(final))
    const stateOf = (read: ApiCall): string =>
      String(
        this.writesSeenBy(read)
          .map(({ id }) => id)
          .sort(),
      )
    for (const round of groupBy(finals, ({ final }) => final!.round).values())
      for (const read of round) {
        const other = this.writesMissedBy(read).at(-1) ?? round.find(one => stateOf(one) !== stateOf(read))
        let against = other && [other]
        for (const write of this.writes) if (precedes(write, read)) against ??= this.contradiction(read, [write], order)
        if (against !== undefined) return { anomaly: 'not-converged', read, against }
      }
    return undefined
  }

  /** A register reflects a write if its value comes later in the order of writes, so this adds to that order. */
  private contradiction(read: ApiCall, [write, ...shownBy]: Demand, order: Successors): ApiCall[] | undefined {
    const seen = this.writesSeenBy(read)
    const proof = shownBy as ApiCall[]
    if (seen.includes(write)) return undefined
    const [newest] = seen
    if (this.isSet || newest === undefined) return [write, ...proof]
    if (precedes(write, newest)) return undefined
    const opposite = this.proofOfOrder(newest, write, order)
    if (opposite !== undefined) return [...opposite, ...proof]
    order.set(write, (order.get(write) ?? new Map<ApiCall, readonly ApiCall[]>()).set(newest, [...proof, read]))
    return undefined
  }

  /** The calls which prove that one write comes before another, found by a breadth-first search. */
  private proofOfOrder(from: ApiCall, to: ApiCall, order: Successors): readonly ApiCall[] | undefined {
    const proofs = new Map<ApiCall, readonly ApiCall[]>([[from, [from]]])
    // A path through a write that is in no constraint can be shortened, because real time is transitive.
    const relevant = new Set([to, ...order.keys()])
    for (const [write, proof] of proofs) {
      if (write === to) return proof
      for (const next of relevant) if (!proofs.has(next) && precedes(write, next)) proofs.set(next, [...proof, next])
      for (const [next, reads] of order.get(write) ?? [])
        if (!proofs.has(next)) proofs.set(next, [...proof, ...reads, next])
    }
    return undefined
  }
}
