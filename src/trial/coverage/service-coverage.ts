/**
 * Coverage of users' services: how often a fault has met them between two steps. A service that does nothing reaches
 * none of these marks.
 *
 *   service-handled-record      a consumer has committed the offset of one more record, or a transaction has committed
 *   service-killed-in-work      a process was killed after a write, before it committed the offset
 *   service-killed-at-commit    a process was killed right after it had asked to commit an offset, before its next write
 *   service-rebalanced-in-work  a consumer lost partitions after a write, before it committed the offset, or could not
 *                               commit it because of a rebalance
 *   database-killed-at-commit   the database was killed between a COMMIT and its response
 *   service-got-error ERROR     a statement, call, send or commit has failed with this injected error
 */
import { partitionName } from '../../base/names/partition-name.ts'
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { Observation, ObservationKind, ObservationOf, Observer } from '../../simulator/api/observation.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { MarkCounts } from './coverage.ts'

export const gotErrorMark = (error: string): string => `service-got-error ${error}`

const SOON_US = 10 * US_PER_MS
/** The group has given the partitions to another member, or is about to. */
const AFTER_REBALANCE = new Set(['ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID', 'REBALANCE_IN_PROGRESS'])
/** Least time from when a commit is durable until the client is told. */
const ANSWER_US = 50
const COMMITS: ReadonlySet<number> = new Set([ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit, ApiKey.EndTxn])

const KINDS: ReadonlySet<ObservationKind> = new Set<ObservationKind>([
  'request-sent',
  'client-committed',
  'client-call-failed',
  'client-transaction',
  'client-rebalance',
  'process-stopped',
  'database-commit',
  'dependency-failed',
])

/** What a process has done last. */
interface Steps {
  /** It has written something since it committed an offset. */
  hasWritten: boolean
  /** When it last asked to commit an offset. */
  askedAt: Micros
}

export class ServiceCoverage implements Observer {
  private readonly counts: MarkCounts
  private readonly steps: ReadonlyMap<string, Steps>
  /** The last transaction that a database made durable. */
  private durable: { readonly host: string; readonly time: Micros } | undefined = undefined
  /** By group and partition. */
  private readonly committed = new Map<string, number>()

  constructor(counts: MarkCounts, services: readonly string[]) {
    this.counts = counts
    this.steps = new Map(services.map(host => [host, { hasWritten: false, askedAt: -Infinity }]))
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.has(kind)
  }

  observe(event: Observation, node: string, _incarnation: number, time: Micros): void {
    if (event.kind === 'dependency-failed') return this.hit(gotErrorMark(event.error))
    if (event.kind === 'database-commit') return this.commits(event, node, time)
    if (event.kind === 'process-stopped' && this.durable?.host === node && time - this.durable.time < ANSWER_US)
      return this.hit('database-killed-at-commit')
    const steps = this.steps.get(node)
    if (steps === undefined) return
    switch (event.kind) {
      case 'request-sent':
        if (event.apiKey === ApiKey.Produce) steps.hasWritten = true
        if (COMMITS.has(event.apiKey)) steps.askedAt = time
        return
      case 'client-committed':
        steps.hasWritten = false
        return this.handled(event)
      case 'client-call-failed':
        if (event.call === 'commit' && AFTER_REBALANCE.has(event.error)) this.rebalanced(steps)
        return
      case 'client-transaction':
        if (event.phase !== 'commit') return
        steps.hasWritten = false
        return this.hit('service-handled-record')
      case 'client-rebalance':
        if (event.change !== 'assigned') this.rebalanced(steps)
        return
      case 'process-stopped':
        if (event.how === 'crash' || event.how === 'machine-crash') this.killed(steps, time)
        steps.hasWritten = false
        return
      default:
    }
  }

  private commits({ phase, client }: ObservationOf<'database-commit'>, host: string, time: Micros): void {
    const steps = this.steps.get(client)
    if (steps !== undefined) steps.hasWritten = true
    if (phase === 'durable') this.durable = { host, time }
  }

  /** Counts once for a write, however often its commit is refused. */
  private rebalanced(steps: Steps): void {
    if (steps.hasWritten) this.hit('service-rebalanced-in-work')
    steps.hasWritten = false
  }

  private killed({ hasWritten, askedAt }: Steps, time: Micros): void {
    if (hasWritten) this.hit('service-killed-in-work')
    else if (time - askedAt <= SOON_US) this.hit('service-killed-at-commit')
  }

  private handled({ groupId, offsets }: ObservationOf<'client-committed'>): void {
    for (const { topic, partition, offset } of offsets) {
      const name = `${groupId} ${partitionName(topic, partition)}`
      const before = this.committed.get(name) ?? 0
      if (offset <= before) continue
      this.committed.set(name, offset)
      this.hit('service-handled-record', offset - before)
    }
  }

  private hit(mark: string, times = 1): void {
    this.counts[mark] = (this.counts[mark] ?? 0) + times
  }
}
