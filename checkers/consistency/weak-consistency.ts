/**
 * Checks read-your-writes, monotonic reads (Terry et al. 1994) and convergence for one register or one set whose
 * written values are unique. The writes of a register have one order for all callers. A write that was acknowledged
 * before another began comes first in it, and concurrent writes may take either order.
 */
import { groupBy } from '../../src/base/group-by.ts'
import { canonicalText } from '../linearizability/model.ts'
import type { Json } from '../../src/history/operation.ts'
import { type ApiCall, isOk, precedes } from './calls.ts'

export const WEAK_ANOMALIES = {
  'read-your-writes': 'own-write-not-read',
  'monotonic-reads': 'nonmonotonic-read',
  convergent: 'not-converged',
} as const

export type WeakConsistency = keyof typeof WEAK_ANOMALIES

export interface Violation {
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
  /** A register has at most one for each read. Undefined: no write explains a value of the read. */
  private readonly sources: ReadonlyMap<ApiCall, readonly ApiCall[] | undefined>

  constructor(calls: readonly ApiCall[], type: 'register' | 'set') {
    this.isSet = type === 'set'
    this.reads = calls.filter(call => call.f === 'read' && isOk(call))
    this.writes = calls.filter(({ f, completed }) => f !== 'read' && completed.type !== 'fail')
    const byValue = new Map(this.writes.map(write => [canonicalText(write.value), write]))
    this.hasUniqueValues = byValue.size === this.writes.length && !byValue.has('null')
    const sourcesOf = ({ result = null, completed }: ApiCall) => {
      if (result === null) return []
      if (this.isSet && !Array.isArray(result)) return undefined
      const values = this.isSet ? (result as readonly Json[]) : [result]
      const found = values.flatMap(value => byValue.get(canonicalText(value)) ?? [])
      const earlier = new Set(found.filter(({ invoked }) => invoked.index < completed.index))
      return earlier.size === values.length ? [...earlier] : undefined
    }
    this.sources = new Map(this.reads.map(read => [read, sourcesOf(read)]))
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

  /** The first read that has returned a value which nobody had written by then, or an element twice. */
  findUnwritten(): Violation | undefined {
    const read = this.reads.find(one => this.sources.get(one) === undefined)
    return read && { anomaly: 'unwritten-value', read, against: [] }
  }

  /** Checks read-your-writes or monotonic reads. Final reads belong to no session. */
  findInSessions(consistency: Exclude<WeakConsistency, 'convergent'>): Violation | undefined {
    const order: Successors = new Map()
    const lastReads = new Map<number, ApiCall>()
    for (const read of this.reads.filter(({ final }) => final === undefined)) {
      const last = lastReads.get(read.caller)
      lastReads.set(read.caller, read)
      const demands: readonly Demand[] =
        consistency === 'read-your-writes'
          ? this.writes.filter(write => write.caller === read.caller && precedes(write, read)).map(write => [write])
          : (last === undefined ? [] : this.writesSeenBy(last)).map(write => [write, last!])
      for (const demand of demands.toReversed()) {
        const against = this.contradiction(read, demand, order)
        if (against !== undefined) return { anomaly: WEAK_ANOMALIES[consistency], read, against }
      }
    }
    return undefined
  }

  /** The final reads of one round must agree, and reflect every acknowledged write. */
  findDivergence(isChecked: (round: NonNullable<ApiCall['final']>) => boolean): Violation | undefined {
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
        if (other !== undefined) return { anomaly: 'not-converged', read, against: [other] }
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
