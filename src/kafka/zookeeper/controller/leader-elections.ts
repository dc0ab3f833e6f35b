/**
 * Elections that no failure causes (KafkaController#processReplicaLeaderElection): by ElectLeaders, by
 * /admin/preferred_replica_election, and by the periodic check for preferred leaders.
 */
import type { Task } from '../../../base/task.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import type { ElectionType } from '../../protocol/election-type.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { PREFERRED_REPLICA_ELECTION_PATH } from '../metadata/paths.ts'
import { type ZkPartitionName, PreferredReplicaElectionZNode } from '../metadata/zk-data.ts'
import { groupBy, type ZkPartition } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { chooseLeader } from './election-strategies.ts'
import { errorCodeOf, NO_SUCH_PARTITION, type PartitionOutcome, outcome, StateChangeFailedError } from './errors.ts'
import { bringOnline } from './partition-state-machine.ts'

export interface ElectionResult extends ZkPartitionName, PartitionOutcome {
  /** Present if a leader was elected. */
  readonly leader?: number
}

function isElectionNeeded({ context }: Controller, partition: ZkPartition, type: ElectionType): boolean {
  const leader = partition.leadership?.leader
  if (leader === undefined) throw new StateChangeFailedError(`${partition.name} has no state`)
  return type === 'preferred' ? leader !== partition.assignment.replicas[0] : !context.isLiveBroker(leader)
}

export function notController(asked: readonly ZkPartitionName[]): ElectionResult[] {
  return asked.map(named => ({ ...named, ...outcome(ErrorCode.NOT_CONTROLLER) }))
}

/** As in Kafka, a partition that has never had a leader makes this throw, and the request gets no response. */
export function* electLeaders(
  controller: Controller,
  asked: readonly ZkPartitionName[],
  type: ElectionType,
): Task<ElectionResult[]> {
  if (!isActive(controller)) return notController(asked)
  const { context } = controller
  const results: ElectionResult[] = []
  const electable: ZkPartition[] = []
  for (const named of asked) {
    const partition = context.partition(named.topic, named.partition)
    if (partition === undefined) results.push({ ...named, ...NO_SUCH_PARTITION })
    else if (context.isQueuedForDeletion(partition))
      results.push({ ...named, ...outcome(ErrorCode.INVALID_TOPIC_EXCEPTION, 'The topic is being deleted') })
    else if (isElectionNeeded(controller, partition, type)) electable.push(partition)
    else results.push({ ...named, ...outcome(ErrorCode.ELECTION_NOT_NEEDED) })
  }
  const noCandidate =
    type === 'preferred' ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE
  for (const [{ topic, index: partition }, result] of yield* bringOnline(controller, electable, type)) {
    if (result instanceof StateChangeFailedError)
      results.push({ topic, partition, ...outcome(noCandidate, result.message) })
    else if (result instanceof Error) results.push({ topic, partition, ...outcome(errorCodeOf(result)) })
    else results.push({ topic, partition, ...outcome(ErrorCode.NONE), leader: result.leader })
  }
  return results
}

export function* processZkPreferredElection(controller: Controller): Task<void> {
  if (isActive(controller) && (yield* controller.zk.pathExists(PREFERRED_REPLICA_ELECTION_PATH)))
    yield* runZkPreferredElection(controller)
}

/** Elects where the znode asks for it, and deletes the znode. */
export function* runZkPreferredElection(controller: Controller): Task<void> {
  const { zk } = controller
  const asked = PreferredReplicaElectionZNode.decode((yield* zk.getData(PREFERRED_REPLICA_ELECTION_PATH))?.data)
  yield* electLeaders(controller, asked, 'preferred')
  yield* zk.deleteAll([PREFERRED_REPLICA_ELECTION_PATH])
  // Its handler sets the watch again.
  controller.events.put(() => processZkPreferredElection(controller))
}

export function scheduleLeaderRebalance(controller: Controller, delayMs: Millis): void {
  controller.rebalanceTimer?.cancel()
  controller.rebalanceTimer = controller.env.timer(msToUs(delayMs), () =>
    controller.events.put(() => rebalanceLeaders(controller)),
  )
}

/** A broker gets its partitions back only if it has lost more than a share of them. */
function* rebalanceLeaders(controller: Controller): Task<void> {
  if (!isActive(controller)) return
  const { context, zk } = controller
  const served = context.allPartitions().filter(partition => !context.isQueuedForDeletion(partition))
  try {
    for (const [preferred, own] of groupBy(served, ({ assignment }) => assignment.replicas[0])) {
      const lost = own.filter(({ leadership }) => leadership !== undefined && leadership.leader !== preferred)
      if (lost.length * 100 <= own.length * zk.client.settings.leaderImbalancePerBrokerPercentage) continue
      const ready = lost.filter(one => chooseLeader(context, one, one.leadership!, 'preferred') !== undefined)
      yield* bringOnline(controller, ready, 'preferred')
    }
  } finally {
    scheduleLeaderRebalance(controller, controller.config.leaderImbalanceCheckIntervalMs)
  }
}
