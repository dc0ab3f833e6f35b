/** Finds the outbox row of a missing result, and the work of its relay. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { idsFound, stepsOfTimers } from '../chain/input-trails.ts'
import { reportsMissingResult, reportedIds } from '../story/finding-fields.ts'
import { isInSink, sinksWritten, touchesSink } from '../story/row-match.ts'
import { processOf } from '../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from '../story/attempt-log.ts'
import { isRelayOf } from './relays.ts'
import type { Scene } from './scene.ts'

export interface Outbox {
  readonly id: string
  /** The committed write that stored the row. */
  readonly row: ServiceAttempt
  /** The topics and endpoints to which the relay passes rows on. */
  readonly places: readonly string[]
  readonly isRead: (work: ServiceAttempt) => boolean
  /** Whether it changes existing rows of the outbox. A read does so too if it claims or deletes its rows. */
  readonly isChange: (work: ServiceAttempt) => boolean
}

/** Returns the work of the trial, and that of its reference run if there is one. */
export const runsOf = (scene: Scene): (readonly ServiceAttempt[])[] => [
  attemptLog(scene).attempts,
  scene.difference?.comparison.reference.attempts ?? [],
]

/** Returns undefined unless the input has its row, and a relay of that table writes every sink that lacks the input. */
export function outboxOf(scene: Scene): Outbox | undefined {
  const [id] = reportedIds(scene.finding)
  const { missed = [] } = serviceEvidence(scene.finding)
  if (id === undefined || missed.length === 0 || !reportsMissingResult(scene.finding)) return undefined
  const [{ attempts }, runs] = [attemptLog(scene), runsOf(scene)]
  const ofTimers = stepsOfTimers(runs.flat())
  for (const row of attempts.filter(one => one.query && one.isWrite && one.effect === 'done' && one.ids.includes(id))) {
    const reads = runs.flat().filter(one => one.ids.length === 0 && ofTimers.has(one.signature) && isRelayOf(row, one))
    const steps = new Set(reads.map(({ signature }) => signature))
    const places = runs.flatMap(run => relayedPlaces(run, steps))
    if (!missed.every(sink => places.some(place => isInSink(place, sink)))) continue
    const tables = sinksWritten(row).filter(place => reads.some(read => touchesSink(read, place)))
    const isChange = (one: ServiceAttempt): boolean =>
      mayHaveWritten(one) && one.writeKind !== row.writeKind && tables.some(table => touchesSink(one, table))
    return { id, row, places, isRead: ({ signature }) => steps.has(signature), isChange }
  }
  return undefined
}

/**
 * Returns the topics and endpoints that usually get an id only after the same process has read it from the table. The
 * send of a handler follows such a read only by coincidence.
 */
function relayedPlaces(works: readonly ServiceAttempt[], steps: ReadonlySet<string>): string[] {
  const finds = works.flatMap(read => (steps.has(read.signature) ? idsFound(read).map(id => ({ id, read })) : []))
  const byId = groupBy(finds, ({ id }) => id)
  const outputs = works.filter(one => one.isWrite && one.query === undefined && one.ids.some(id => byId.has(id)))
  const followsRead = (send: ServiceAttempt): boolean =>
    send.ids.some(id =>
      byId.get(id)?.some(({ read }) => read.index < send.index && processOf(read) === processOf(send)),
    )
  return [...groupBy(outputs, ({ sink }) => sink)].flatMap(([sink, sends]) =>
    sends.filter(followsRead).length > sends.length / 2 ? sink : [],
  )
}
