/** Finds the outbox row of a missing result, and the work of its relay. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { idsFound, stepsOfTimers } from '../chain/input-trails.ts'
import { isOfMissingResult, reportedIds } from '../story/finding-fields.ts'
import { isInSink, placesWritten, touchesSink } from '../story/row-match.ts'
import { processOf } from '../story/user-facts.ts'
import { mayHaveChanged, type Work, workLog } from '../story/work-log.ts'
import { isRelayOf } from './relays.ts'
import type { Scene } from './scene.ts'

export interface Outbox {
  readonly id: string
  /** The committed write that stored the row. */
  readonly row: Work
  /** The topics and endpoints to which the relay passes rows on. */
  readonly places: readonly string[]
  readonly isRead: (work: Work) => boolean
  /** Whether it changes existing rows of the outbox. A read does so too if it claims or deletes its rows. */
  readonly isChange: (work: Work) => boolean
}

/** Returns the work of the trial, and that of its reference run if there is one. */
export const runsOf = (scene: Scene): (readonly Work[])[] => [
  workLog(scene).works,
  scene.difference?.comparison.reference.works ?? [],
]

/** Returns undefined unless the input has its row, and a relay of that table writes every sink that lacks the input. */
export function outboxOf(scene: Scene): Outbox | undefined {
  const [id] = reportedIds(scene.finding)
  const { missed = [] } = serviceEvidence(scene.finding)
  if (id === undefined || missed.length === 0 || !isOfMissingResult(scene.finding)) return undefined
  const [{ works }, runs] = [workLog(scene), runsOf(scene)]
  const ofTimers = stepsOfTimers(runs.flat())
  for (const row of works.filter(one => one.query && one.isWrite && one.effect === 'done' && one.ids.includes(id))) {
    const reads = runs.flat().filter(one => one.ids.length === 0 && ofTimers.has(one.step) && isRelayOf(row, one))
    const steps = new Set(reads.map(({ step }) => step))
    const places = runs.flatMap(run => relayedPlaces(run, steps))
    if (!missed.every(sink => places.some(place => isInSink(place, sink)))) continue
    const tables = placesWritten(row).filter(place => reads.some(read => touchesSink(read, place)))
    const isChange = (one: Work): boolean =>
      mayHaveChanged(one) && one.change !== row.change && tables.some(table => touchesSink(one, table))
    return { id, row, places, isRead: ({ step }) => steps.has(step), isChange }
  }
  return undefined
}

/**
 * Returns the topics and endpoints that usually get an id only after the same process has read it from the table. The
 * send of a handler follows such a read only by coincidence.
 */
function relayedPlaces(works: readonly Work[], steps: ReadonlySet<string>): string[] {
  const finds = works.flatMap(read => (steps.has(read.step) ? idsFound(read).map(id => ({ id, read })) : []))
  const byId = groupBy(finds, ({ id }) => id)
  const outputs = works.filter(one => one.isWrite && one.query === undefined && one.ids.some(id => byId.has(id)))
  const followsRead = (send: Work): boolean =>
    send.ids.some(id =>
      byId.get(id)?.some(({ read }) => read.index < send.index && processOf(read) === processOf(send)),
    )
  return [...groupBy(outputs, ({ place }) => place)].flatMap(([place, sends]) =>
    sends.filter(followsRead).length > sends.length / 2 ? place : [],
  )
}
