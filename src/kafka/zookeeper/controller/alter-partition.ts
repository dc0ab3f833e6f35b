/**
 * ISR changes that leaders ask for (KIP-497, KafkaController#processAlterPartition). The leader epoch stays and no
 * LeaderAndIsr follows: the response is all that a leader learns.
 */
import type { Task } from '../../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { CONTROLLER_EPOCH_PATH, ISR_CHANGE_NOTIFICATION_PATH } from '../metadata/paths.ts'
import { IsrChangeZNode } from '../metadata/zk-data.ts'
import { isSameList } from './assignment.ts'
import { type LeaderAndIsr, type ZkPartition, RECOVERED, RECOVERING } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { caught, errorCodeOf } from './errors.ts'
import { maybeCompleteReassignment } from './reassignments.ts'
import { sendUpdateMetadata } from './request-batch.ts'
import { refreshStates, type StateChange, writeStates } from './state-znodes.ts'

type Request = RequestOf<typeof ApiKey.AlterPartition>
type Response = Draft<ResponseOf<typeof ApiKey.AlterPartition>>

interface Proposal extends Omit<LeaderAndIsr, 'controllerEpoch'> {
  readonly members: Request['topics'][number]['partitions'][number]['newIsrWithEpochs']
}

/** The current state, or an error code. */
type Result = LeaderAndIsr | number

export function* alterPartition(
  controller: Controller,
  request: Request,
  respond: (response: Response) => void,
): Task<void> {
  const { env, context } = controller
  const { brokerId } = request
  if (!isActive(controller)) return respond({ errorCode: ErrorCode.NOT_CONTROLLER })
  if (context.brokers.get(brokerId)?.epoch !== request.brokerEpoch)
    return respond({ errorCode: ErrorCode.STALE_BROKER_EPOCH })
  let results: Map<ZkPartition, Result>
  try {
    results = yield* applyProposals(controller, proposalsOf(controller, request))
    yield* refuseUnknownPartitions(controller, request, results)
  } catch (error) {
    // Also if the controller has moved: it resigns only when its watch fires or its session expires.
    caught(error)
    return respond({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR })
  }
  sendUpdateMetadata(controller, results.keys())
  for (const [{ place }, errorCode] of results)
    if (typeof errorCode === 'number') env.observe({ kind: 'alter-partition-rejected', ...place, brokerId, errorCode })
  const topics = request.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partitionIndex }) => {
      const topic = context.topicsById.get(topicId)
      if (topic === undefined) return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_ID }
      const partition = topic.partitions.get(partitionIndex)
      const result = partition === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : results.get(partition)!
      if (typeof result === 'number') return { partitionIndex, errorCode: result }
      const { leader: leaderId, leaderEpoch, isr, leaderRecoveryState, partitionEpoch } = result
      return { partitionIndex, leaderId, leaderEpoch, isr, leaderRecoveryState, partitionEpoch }
    }),
  }))
  respond({ topics })
  for (const [partition, result] of results)
    if (typeof result !== 'number') yield* maybeCompleteReassignment(controller, partition)
}

/**
 * A leader does not repeat a change of a partition that the controller does not know. Kafka responds from memory, which
 * in a deposed controller lacks the newer partitions. With the fix, it first checks that it is still the controller.
 */
function* refuseUnknownPartitions(
  { env, context, zk }: Controller,
  { brokerId, topics }: Request,
  results: Map<ZkPartition, Result>,
): Task<void> {
  // The leader then sends the whole request to another controller.
  if ([...results.values()].includes(ErrorCode.NOT_CONTROLLER)) return
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: partition } of partitions) {
      if (context.topicsById.get(topicId)?.partitions.get(partition)?.leadership !== undefined) continue
      if (env.fixes.has('deposed-controller-refuses-isr')) {
        yield* zk.fenced([{ op: 'check', path: CONTROLLER_EPOCH_PATH, version: context.epochZkVersion }])
        return
      }
      env.observe({
        kind: 'isr-change-of-unknown-partition',
        id: topicId,
        index: partition,
        brokerId,
        epoch: context.epoch,
      })
    }
  }
}

function proposalsOf({ context }: Controller, { brokerId: leader, topics }: Request): Map<ZkPartition, Proposal> {
  const proposals = new Map<ZkPartition, Proposal>()
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex, newIsr, newIsrWithEpochs: members, ...rest } of partitions) {
      const partition = context.topicsById.get(topicId)?.partitions.get(partitionIndex)
      const isr = members.length > 0 ? members.map(({ brokerId }) => brokerId) : newIsr
      if (partition !== undefined) proposals.set(partition, { ...rest, leader, isr, members })
    }
  }
  return proposals
}

function* applyProposals(
  controller: Controller,
  proposals: Map<ZkPartition, Proposal>,
): Task<Map<ZkPartition, Result>> {
  const { env } = controller
  const results = new Map<ZkPartition, Result>()
  const changes: StateChange[] = []
  for (const [partition, proposal] of proposals) {
    const result = resultWithoutWrite(controller, partition, proposal)
    const { leader, isr, leaderRecoveryState } = proposal
    if (result !== undefined) results.set(partition, result)
    else changes.push({ partition, before: partition.leadership!, changed: { leader, isr, leaderRecoveryState } })
  }
  const { states, errors, conflicts } = yield* writeStates(controller, changes)
  for (const [partition, state] of states) results.set(partition, state)
  for (const [partition, error] of errors) results.set(partition, errorCodeOf(error))
  // Writes are fenced, so the version was raised by a write of this controller whose response was lost. Kafka does not
  // read the state again, and the leader keeps its change pending until the leader epoch rises.
  const rereads = conflicts.length > 0 && env.fixes.has('alter-partition-meets-own-write')
  if (rereads) yield* refreshStates(controller, conflicts)
  for (const partition of conflicts) {
    const proposal = proposals.get(partition)!
    const isApplied = rereads && isSameState(proposal, partition.leadership!)
    results.set(partition, isApplied ? partition.leadership! : ErrorCode.INVALID_UPDATE_VERSION)
    if (!rereads) env.observe({ kind: 'isr-change-met-own-write', ...partition.place, brokerId: proposal.leader })
  }
  yield* refreshStates(controller, [...states.keys()])
  return results
}

function isSameState(proposal: Proposal, current: LeaderAndIsr): boolean {
  return (
    proposal.leader === current.leader &&
    proposal.leaderEpoch === current.leaderEpoch &&
    proposal.leaderRecoveryState === current.leaderRecoveryState &&
    isSameList(proposal.isr, current.isr)
  )
}

/** Kafka's checks, in its order. undefined: the proposal is to be written. */
function resultWithoutWrite(controller: Controller, partition: ZkPartition, proposal: Proposal): Result | undefined {
  const { env, context } = controller
  const current = partition.leadership
  if (current === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  // A leader that is ahead has heard from a newer controller.
  const isAhead = proposal.partitionEpoch > current.partitionEpoch || proposal.leaderEpoch > current.leaderEpoch
  if (isAhead) return env.defects.has('KAFKA-14154') ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.NOT_CONTROLLER
  if (proposal.leaderEpoch < current.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
  const isBehind = proposal.partitionEpoch < current.partitionEpoch
  // The repeat of a request that was accepted.
  if (isSameState(proposal, current) && !(isBehind && env.defects.has('KAFKA-14144'))) return current
  if (isBehind) return ErrorCode.INVALID_UPDATE_VERSION
  const mayRecover = proposal.isr.length <= 1 && current.leaderRecoveryState !== RECOVERED
  if (proposal.leaderRecoveryState === RECOVERING && !mayRecover) return ErrorCode.INVALID_REQUEST
  if (proposal.isr.some(id => !context.isLiveBroker(id)) && !env.defects.has('KAFKA-14140'))
    return ErrorCode.INELIGIBLE_REPLICA
  // KIP-903 never reached ZooKeeper mode: it may have been an earlier process of the broker that caught up.
  for (const { brokerId, brokerEpoch } of proposal.members) {
    const registeredEpoch = context.brokers.get(brokerId)?.epoch ?? -1
    if (current.isr.includes(brokerId) || brokerEpoch < 0 || brokerEpoch >= registeredEpoch) continue
    if (env.fixes.has('isr-ignores-broker-epoch')) return ErrorCode.INELIGIBLE_REPLICA
    env.observe({ kind: 'stale-replica-joined-isr', ...partition.place, brokerId, brokerEpoch, registeredEpoch })
  }
  return undefined
}

/** Brokers before KIP-497 write the state themselves, and leave a notification. */
export function* processIsrChangeNotification(controller: Controller): Task<void> {
  if (!isActive(controller)) return
  const { zk, context } = controller
  const paths = yield* zk.childPaths(ISR_CHANGE_NOTIFICATION_PATH)
  const partitions = (yield* zk.getAllData(paths))
    .flatMap(znode => IsrChangeZNode.decode(znode?.data))
    .flatMap(({ topic, partition }) => context.partition(topic, partition) ?? [])
  yield* refreshStates(controller, partitions)
  if (partitions.length > 0) sendUpdateMetadata(controller, partitions)
  for (const partition of partitions) yield* maybeCompleteReassignment(controller, partition)
  yield* zk.deleteAll(paths)
}
