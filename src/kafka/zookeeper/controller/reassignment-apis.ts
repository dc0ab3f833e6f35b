/** AlterPartitionReassignments and ListPartitionReassignments (KIP-455). */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { isBeingReassigned, originReplicas, without } from './assignment.ts'
import { groupBy, type ZkPartition } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { type PartitionOutcome, outcome } from './errors.ts'
import { isAbout, removeFromZkReassignment, triggerReassignment } from './reassignments.ts'

type Alter = typeof ApiKey.AlterPartitionReassignments
type List = typeof ApiKey.ListPartitionReassignments

export function* alterPartitionReassignments(
  controller: Controller,
  request: RequestOf<Alter>,
): Task<Draft<ResponseOf<Alter>>> {
  if (!isActive(controller)) return outcome(ErrorCode.NOT_CONTROLLER)
  const all = request.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, replicas }) => {
      const partition = controller.context.partition(name, partitionIndex)
      return { name, partitionIndex, partition, replicas, result: refusal(controller, partition, replicas) }
    }),
  )
  // Of two entries for a partition, the last counts.
  const entries = [...new Map(all.map(entry => [partitionName(entry.name, entry.partitionIndex), entry])).values()]
  const accepted = entries.filter(({ result }) => result === undefined)
  yield* removeFromZkReassignment(controller, one =>
    accepted.some(({ partition }) => partition !== undefined && isAbout(one, partition)),
  )
  for (const entry of accepted) {
    const target = entry.replicas ?? originReplicas(entry.partition!.assignment)
    entry.result = yield* triggerReassignment(controller, entry.partition, target)
  }
  const responses = groupBy(entries, ({ name }) => name).map(([name, own]) => ({
    name,
    partitions: own.map(({ partitionIndex, result }) => ({ partitionIndex, ...result })),
  }))
  return { responses }
}

/** `replicas` null cancels. */
function refusal(
  { context }: Controller,
  partition: ZkPartition | undefined,
  replicas: readonly number[] | null,
): PartitionOutcome | undefined {
  if (replicas === null) {
    const isRunning = partition !== undefined && isBeingReassigned(partition.assignment)
    return isRunning ? undefined : outcome(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS)
  }
  const invalid = (message: string): PartitionOutcome => outcome(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message)
  if (replicas.length === 0) return invalid('The list of replicas is empty.')
  if (new Set(replicas).size < replicas.length) return invalid(`A broker is listed twice: ${replicas.join(', ')}.`)
  if (replicas.some(id => id < 0)) return invalid(`A broker id is negative: ${replicas.join(', ')}.`)
  const adding = without(replicas, partition === undefined ? [] : originReplicas(partition.assignment))
  const down = adding.filter(id => !context.isLiveBroker(id))
  return down.length > 0 ? invalid(`New replicas are on brokers that are not alive: ${down.join(', ')}.`) : undefined
}

export function listPartitionReassignments(controller: Controller, request: RequestOf<List>): Draft<ResponseOf<List>> {
  if (!isActive(controller)) return outcome(ErrorCode.NOT_CONTROLLER)
  const { context } = controller
  const asked = request.topics?.flatMap(({ name, partitionIndexes }) =>
    partitionIndexes.flatMap(index => context.partition(name, index) ?? []),
  )
  const running = [...new Set(asked ?? context.partitionsBeingReassigned)].filter(one =>
    isBeingReassigned(one.assignment),
  )
  const topics = groupBy(running, ({ topic }) => topic).map(([name, partitions]) => ({
    name,
    partitions: partitions.map(({ index, assignment }) => ({ partitionIndex: index, ...assignment })),
  }))
  return { topics }
}
