/** Finds the outbox row of a missing result, and divides the work of its relay into rounds of one read each. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { isOfMissingResult, reportedIds } from '../story/finding-fields.ts'
import { idsFound } from '../story/relay-steps.ts'
import { isInSink, placesWritten, touchesSink } from '../story/row-match.ts'
import { processOf } from '../story/user-facts.ts'
import { mayHaveChanged, type Work, workLog } from '../story/work-log.ts'
import { isRelayOf } from './relays.ts'
import type { Scene } from './scene.ts'

/** One read of the outbox, and what the same process did until its next one. */
export interface Round {
  readonly read: Work
  /** The sends and calls with which the relay passes rows on. */
  readonly sends: readonly Work[]
  /** The changes to existing rows of the outbox. They include the read if it claims or deletes its rows. */
  readonly changes: readonly Work[]
}

export interface Outbox {
  readonly id: string
  /** The committed write that stored the row. */
  readonly row: Work
  readonly rounds: readonly Round[]
  /** The rounds of the reference run, if there is one. */
  readonly usual: readonly Round[]
}

/** Returns undefined unless the input has its row, and a relay of that table writes every sink that lacks the input. */
export function outboxOf(scene: Scene): Outbox | undefined {
  const [id] = reportedIds(scene.finding)
  const { missed = [] } = serviceEvidence(scene.finding)
  if (id === undefined || missed.length === 0 || !isOfMissingResult(scene.finding)) return undefined
  const { works } = workLog(scene)
  const runs = [works, scene.difference?.comparison.reference.works ?? []]
  for (const row of works.filter(one => one.query && one.isWrite && one.effect === 'done' && one.ids.includes(id))) {
    const reads = runs.flat().filter(one => one.ids.length === 0 && isRelayOf(row, one))
    const steps = new Set(reads.map(({ step }) => step))
    const places = runs.flatMap(run => relayedPlaces(run, steps))
    if (!missed.every(sink => places.some(place => isInSink(place, sink)))) continue
    const tables = placesWritten(row).filter(place => reads.some(read => touchesSink(read, place)))
    const isChange = (one: Work): boolean =>
      mayHaveChanged(one) && one.change !== row.change && tables.some(table => touchesSink(one, table))
    const [rounds = [], usual = []] = runs.map(run =>
      splitAt(run, steps).map(all => ({
        read: all[0]!,
        sends: all.filter(one => one.isWrite && places.includes(one.place)),
        changes: all.filter(isChange),
      })),
    )
    return { id, row, rounds, usual }
  }
  return undefined
}

/** Returns each of these reads together with what its process did next, in the order of the reads. */
function splitAt(works: readonly Work[], reads: ReadonlySet<string>): Work[][] {
  const [all, open] = [[] as Work[][], new Map<string, Work[]>()]
  for (const work of works) {
    if (reads.has(work.step)) {
      all.push([])
      open.set(processOf(work), all.at(-1)!)
    }
    open.get(processOf(work))?.push(work)
  }
  return all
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
