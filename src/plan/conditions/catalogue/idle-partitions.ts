/** The partition with the fewest records stays empty, or gets no records until some seconds after all other input. */
import { draw32 } from '../../../base/random.ts'
import { msToUs } from '../../../base/time.ts'
import { inputGroups, type InputOperation } from '../../../config/input.ts'
import { AddedRecords, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'
import { endOfInput, together, whyNoFeeds } from '../some-steps.ts'

/** This exceeds the fetch wait of clients. The plan's faults, and the restarts they cause, occur before it ends. */
const IDLE_US = msToUs(6_000)

export const idlePartitions: Condition = {
  name: 'idlePartitions',
  kind: 'always',
  runtimes: ['entry', 'command'],
  describe: () => 'a partition is idle',
  whyNot: whyNoFeeds,
  apply(plan, _value, service) {
    const records = new AddedRecords(plan, service)
    const sends = plan.operations.filter(one => one.f === 'send')
    const topic = plan.topics.find(({ name }) => name === sends[0]?.topic)
    if (topic === undefined) return plan
    const { name, partitions } = topic
    const placed = sends
      .filter(send => send.topic === name)
      .map(send => records.withPartition(send, send.id % partitions))
    const places = placed.map(send => records.partitionOf(send))
    const byPartition = Array.from({ length: partitions }, (_, index) =>
      placed.filter((_send, at) => places[at] === index),
    )
    const own = byPartition.reduce((fewest, others) => (others.length < fewest.length ? others : fewest))
    // The records of a backlog must wait at the start, and a broken record must be sent.
    const hasBacklog = plan.conditions?.backlog !== undefined || service.feeding.backlog > 0
    const mayBeEmpty = partitions > 1 && !hasBacklog && own.every(({ broken }) => broken === undefined)
    const isEmpty = mayBeEmpty && draw32(plan.rootKey, 'empty partition') % 2 === 0
    // Faults are triggered by the processing of records, so a topic with one partition delays only its last record.
    const early = isEmpty ? 0 : partitions > 1 ? Math.min(1, own.length - 1) : own.length - 1
    const ids = new Set(own.slice(early).flatMap(({ id, at }) => (hasBacklog && at === 0 ? [] : id)))
    const pinned = withChanged(plan, placed)
    const later = inputGroups(pinned.operations).flatMap(steps => fromFirst(steps, ids))
    if (!isEmpty) return withChanged(pinned, together(later, endOfInput(plan) + IDLE_US))
    return { ...pinned, operations: pinned.operations.filter(one => !later.some(({ id }) => id === one.id)) }
  },
}

/** Returns the steps from the first one in `ids` onwards, because an entity's later steps may depend on it. */
export function fromFirst(steps: readonly InputOperation[], ids: ReadonlySet<number>): readonly InputOperation[] {
  const first = steps.findIndex(({ id }) => ids.has(id))
  return first < 0 ? [] : steps.slice(first)
}
