/**
 * Several records arrive in several partitions at the same instant. A fault can then occur in the middle of a batch,
 * and instances of the service race with each other.
 */
import { inputGroups, isSingleSend, type SendOperation } from '../../../config/input.ts'
import type { Plan } from '../../plan.ts'
import { AddedRecords, allAt, isEarly, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'

/** Enough for each of the usual two instances to get a batch. */
const FULL_PARTITIONS = 3
/** The last records are not batched: a fault may wait for a third fetch, and they show that the service recovers. */
const LATE_RECORDS = 3
/**
 * The second set of batches is sent after this fraction of the records. By then all instances have joined their group,
 * and faults are still being injected.
 */
const SECOND_ROUND = 0.6

export const fullBatches: Condition = {
  name: 'fullBatches',
  kind: 'always',
  runtimes: ['entry', 'command'],
  scale: { unit: 'records', least: 2, most: 5, limit: 100, inRealTime: { command: 8 } },
  describe: amount => `${amount} arrive together`,
  apply(plan, size, service) {
    const records = new AddedRecords(plan, service)
    return withStepsTogether(records.given.length === 0 ? plan : records.planWith(inBatches(plan, records, size)), size)
  },
}

function inBatches({ faults }: Plan, records: AddedRecords, size: number): readonly SendOperation[] {
  const { given } = records
  const points = faults.flatMap(({ when }) => ('on' in when && when.on.kind === 'injection-point' ? when.on.name : []))
  const model = given.find(({ topic }) => points.some(name => name?.endsWith(` ${topic}`))) ?? given[0]!
  const left = [...given]
  const nextRound = (): readonly SendOperation[] => {
    const counts = Array.from({ length: records.partitionsOf(model) }, () => 0)
    const round: SendOperation[] = []
    // The keys of a feed may leave a partition empty.
    while (round.length < 2 * FULL_PARTITIONS * size || left.length > 0) {
      const fullest = [...counts.keys()].sort((a, b) => counts[b]! - counts[a]!).slice(0, FULL_PARTITIONS)
      const short = fullest.findLast(partition => counts[partition]! < size)
      if (short === undefined) break
      const next = left.shift() ?? records.inPartition(model, short)
      const send = next.topic === model.topic ? records.withPartition(next, short) : next
      if (send.topic === model.topic) counts[records.partitionOf(send)!]!++
      round.push(send)
    }
    return round
  }
  // A plan that has been shrunk to a few records gets only one set of batches.
  const starts = given.length > 2 * size ? [0, Math.floor(SECOND_ROUND * given.length)] : [0]
  const batched = starts.flatMap(start => allAt(nextRound(), given[start]!.at))
  while (left.length < Math.min(LATE_RECORDS, given.length - 1)) left.push(records.withAnyKey(given.at(-1)!))
  const from = batched.at(-1)!.at
  return [...batched, ...left.map((send, nth) => ({ ...send, at: Math.max(from, given.at(nth - left.length)!.at) }))]
}

/** Requests, and the corresponding steps of several entities, are sent together. */
function withStepsTogether(plan: Plan, size: number): Plan {
  const groups = inputGroups(plan.operations.filter(one => !isSingleSend(one)))
    .filter(steps => steps.every(step => isEarly(plan, step)))
    .sort((a, b) => a.at(-1)!.at - b.at(-1)!.at)
  const early = groups.length > size ? groups.slice(0, -1) : groups
  const moved = early.flatMap((steps, index) => {
    const first = groups[index - (index % (FULL_PARTITIONS * size))]!
    return steps.map((step, nth) => ({ ...step, at: (first[nth] ?? first.at(-1)!).at }))
  })
  return withChanged(plan, moved)
}
