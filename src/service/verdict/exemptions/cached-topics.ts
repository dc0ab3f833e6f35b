/**
 * Finds the output topics that get the updates of a table in Kafka Streams. Its cache sends only the latest value of
 * each key, so an id may be missing or repeated there without any fault. The state comparison checks these topics
 * instead, by the latest value of each key.
 *
 * For example, the orders 1, 2 and 3 of one customer arrive together, and the topic `totals` gets a single record, with
 * the id 3. The orders 1 and 2 are not lost if that record has the same total as in a run without faults.
 */
import { WRONG_STATE } from '../../../../checkers/sinks.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { isChangelog } from '../../../base/names/streams-topics.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import {
  columnsOf,
  learnModel,
  mayHoldLatestValues,
  type RowsPair,
  type SinkModel,
  whyUncompared,
} from '../baseline/sink-model.ts'
import { isWithin, type Sinks } from '../../definition/sinks.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { stateOf, type StateRow } from '../observation/rows.ts'
import { idsIn } from '../../side-effects.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import { type CachedTopic, isFailedRun, type TrialReferences } from '../trial-references.ts'

const keyOf = ({ source }: StateRow): unknown => source.fields?.['key']
const isMissingOrRepeated = ({ outcome, repeats }: CheckedStep): boolean => outcome !== 'handled' || repeats.length > 0
const haveSameLength = ([a, b]: RowsPair): boolean => a.length === b.length
const changelogRecordsIn = ({ writes, groups = [] }: RunObservation): number =>
  writes
    .filter(({ sink }) => isTopic(sink) && isChangelog(parseSink(sink).name, groups))
    .reduce((sum, { recordCount = 1 }) => sum + recordCount, 0)

/** Whether the cache of a state store has combined other records in two runs with the same steps. */
export const differInChangelogs = (a: RunObservation, b: RunObservation): boolean =>
  changelogRecordsIn(a) !== changelogRecordsIn(b)

/**
 * Returns the cached topics. As proof of a cache, two runs without faults must differ in the number of records, both in
 * the topic and in the changelogs. If only the topic has fewer, the service has dropped them itself.
 * @param allowed the anomalies that the whole service allows
 */
export async function findCachedTopics(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  allowed: readonly string[],
): Promise<readonly CachedTopic[]> {
  const { trial, runs } = references
  if (trial.realTime === undefined || changelogRecordsIn(trial) === 0) return []
  const rowsIn = (run: RunObservation, topic: string) => stateOf(run, sinks).get(topic) ?? []
  const quick = await references.cheapest()
  const suspects = [...new Set(steps.flatMap(({ results }) => [...results.keys()]))].filter(isTopic).filter(topic => {
    const rows = rowsIn(quick, topic)
    // A cache can only combine steps that share a key.
    const hasSharedKeys = new Set(rows.map(keyOf)).size < steps.length
    return hasSharedKeys && (steps.some(isMissingOrRepeated) || rows.length !== rowsIn(trial, topic).length)
  })
  const atOnce = suspects.length === 0 ? undefined : await references.atOnce()
  if (atOnce === undefined) return []
  const pairs = [
    [await references.quick(), atOnce],
    [await runs.baseline(), await runs.repeatedBaseline()],
  ] as const
  if (pairs.flat().some(isFailedRun) || !pairs.some(([a, b]) => differInChangelogs(a, b))) return []
  return suspects.flatMap(topic => {
    const rows = pairs.map(([a, b]): RowsPair => [rowsIn(a, topic), rowsIn(b, topic)])
    if (rows.every(haveSameLength) || !mayHoldLatestValues(rows, rows.flat(2))) return []
    const model = learnModel(sinks.of(topic), rows, rows.flat(2), { isBatched: true })
    if (model.method !== 'latest' && model.method !== undefined) return []
    const whyUnreliable = whyLatestProvesNothing(model, rows.flat(2), topic, sinks, allowed)
    if (whyUnreliable === undefined) return { topic }
    const unknown =
      `the cache of a state store combines the records of ${topic}, so only the latest value of each key can be ` +
      `checked, but ${whyUnreliable}. ` +
      'To have every record checked, give the application `statestore.cache.max.bytes=0`'
    const idsWithoutFaults = rowsIn(quick, topic).flatMap(({ ids }) => ids)
    const isExcess = (id: number, { sink, isAllowed, effects }: CheckedStep['repeats'][number]): boolean =>
      sink === topic && !isAllowed && effects.length > idsWithoutFaults.filter(one => one === id).length
    const needsExemption = ({ id, hasResult, missed, repeats }: CheckedStep): boolean =>
      !hasResult ||
      missed.includes(topic) ||
      (!allowed.includes('handled-twice') && repeats.some(one => isExcess(id, one)))
    return steps.filter(isMissingOrRepeated).some(needsExemption) ? { topic, unknown } : []
  })
}

/**
 * Returns why comparing the latest values could not show a loss. It must be able to, since it replaces the id check.
 */
function whyLatestProvesNothing(
  model: SinkModel,
  rows: readonly StateRow[],
  topic: string,
  sinks: Sinks,
  allowed: readonly string[],
) {
  if ([...allowed, ...sinks.of(topic).allowed].includes(WRONG_STATE)) return `the definition allows \`${WRONG_STATE}\``
  if (model.method === undefined) return 'runs without faults end with different latest values'
  const columns = columnsOf(rows).filter(column => isWithin(column, 'value'))
  const compared = columns.filter(column => whyUncompared(model, column) === undefined)
  // Such a field may be a time, but it may also hold the only total that shows a loss.
  const varying = columns.filter(column => whyUncompared(model, column) === 'varies')
  if (varying.length > 0)
    return (
      `runs without faults differ in ${varying.join(', ')}. If that is only a time or a random value, add to ` +
      `\`sinks\`: ${sinks.line(topic, { ignore: varying })}`
    )
  const keys = new Set(rows.map(keyOf)).size
  const dependsOnInput = (column: string): boolean =>
    rows.some(({ cells, ids }) => ids.some(id => idsIn(cells.get(column) ?? '').has(id))) ||
    new Set(rows.map(row => JSON.stringify([keyOf(row), row.cells.get(column)]))).size > keys
  return compared.some(dependsOnInput) ? undefined : 'the input changes none of the fields that are compared'
}

/**
 * Adds exemptions so that each delivered step may be missing or repeated in the cached topics that its feed reaches.
 */
export function withCachedTopics(
  exemptions: IdExemptions,
  steps: readonly CheckedStep[],
  topics: readonly string[],
  { usedBy }: ServiceBaseline,
): IdExemptions {
  if (topics.length === 0) return exemptions
  const notExpected = { ...exemptions.notExpected }
  const copies = { ...exemptions.copies }
  const withoutId = new Set(exemptions.withoutId)
  for (const { id, source, deliveries, results } of steps) {
    const ofFeed = topics.filter(topic => deliveries.length > 0 && usedBy[source]?.includes(topic))
    notExpected[id] = [...(notExpected[id] ?? []), ...ofFeed.filter(topic => !results.has(topic))]
    copies[id] = { ...copies[id], ...Object.fromEntries(ofFeed.map(topic => [topic, results.get(topic)?.length ?? 1])) }
    if (ofFeed.length > 0 && results.size === 0) withoutId.add(id)
  }
  return { ...exemptions, notExpected, copies, withoutId: [...withoutId] }
}
