/** Finds the outbox row of a missing result, and the attempts of its relay. */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { idsFound } from '../../chain/input-trails.ts'
import { signaturesOfTimers } from '../../story/service/timers.ts'
import { reportsMissingResult, reportedIds, isInSink } from '../../story/finding-fields.ts'
import { sinksWritten, touchesSink } from '../../story/service/row-match.ts'
import { processOf } from '../../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from '../../story/service/attempt-log.ts'
import { isRelayOf } from './relays.ts'
import type { DetectorContext } from '../detector.ts'

export interface Outbox {
  readonly id: string
  /** The committed write that stored the row. */
  readonly row: ServiceAttempt
  /** The topics and endpoints to which the relay passes rows on. */
  readonly sinks: readonly string[]
  readonly isRead: (attempt: ServiceAttempt) => boolean
  /** Whether it changes existing rows of the outbox. A read does so too if it claims or deletes its rows. */
  readonly isChange: (attempt: ServiceAttempt) => boolean
}

/** Returns the trial's attempts, and its reference run's attempts if there is such a run. */
export const runsOf = (context: DetectorContext): (readonly ServiceAttempt[])[] => [
  attemptLog(context).attempts,
  context.difference?.comparison.reference.attempts ?? [],
]

/** Returns undefined unless the input has its row, and a relay of that table writes every sink that lacks the input. */
export function outboxOf(context: DetectorContext): Outbox | undefined {
  const [id] = reportedIds(context.finding)
  const { missed = [] } = serviceEvidence(context.finding)
  if (id === undefined || missed.length === 0 || !reportsMissingResult(context.finding)) return undefined
  const { attempts } = attemptLog(context)
  const runs = runsOf(context)
  const ofTimers = signaturesOfTimers(runs.flat())
  for (const row of attempts.filter(one => one.query && one.isWrite && one.effect === 'done' && one.ids.includes(id))) {
    const reads = runs.flat().filter(one => one.ids.length === 0 && ofTimers.has(one.signature) && isRelayOf(row, one))
    const readSignatures = new Set(reads.map(({ signature }) => signature))
    const sinks = runs.flatMap(run => relayedSinks(run, readSignatures))
    if (!missed.every(sink => sinks.some(written => isInSink(written, sink)))) continue
    const tables = sinksWritten(row).filter(written => reads.some(read => touchesSink(read, written)))
    const isChange = (one: ServiceAttempt): boolean =>
      mayHaveWritten(one) && one.writeKind !== row.writeKind && tables.some(table => touchesSink(one, table))
    return { id, row, sinks, isRead: ({ signature }) => readSignatures.has(signature), isChange }
  }
  return undefined
}

/**
 * Returns the topics and endpoints that usually get an id only after the same process has read it from the table. The
 * send of a handler follows such a read only by coincidence.
 */
function relayedSinks(attempts: readonly ServiceAttempt[], readSignatures: ReadonlySet<string>): string[] {
  const finds = attempts.flatMap(read =>
    readSignatures.has(read.signature) ? idsFound(read).map(id => ({ id, read })) : [],
  )
  const byId = groupBy(finds, ({ id }) => id)
  const outputs = attempts.filter(one => one.isWrite && one.query === undefined && one.ids.some(id => byId.has(id)))
  const followsRead = (send: ServiceAttempt): boolean =>
    send.ids.some(id =>
      byId.get(id)?.some(({ read }) => read.index < send.index && processOf(read) === processOf(send)),
    )
  return [...groupBy(outputs, ({ sink }) => sink)].flatMap(([sink, sends]) =>
    sends.filter(followsRead).length > sends.length / 2 ? sink : [],
  )
}
