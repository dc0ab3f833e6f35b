/** Moves leaders and ISR memberships off a broker that is about to stop (KafkaController#doControlledShutdown). */
import type { Task } from '../../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { type Controller, isActive } from './controller.ts'
import { caught, errorCodeOf } from './errors.ts'
import { bringOnline } from './partition-state-machine.ts'
import { takeOffline } from './replica-state-machine.ts'
import { RequestBatch } from './request-batch.ts'

type Api = typeof ApiKey.ControlledShutdown

const UNKNOWN_BROKER_EPOCH = -1

/** The response lists the partitions that the broker still leads. */
export function* controlledShutdown(
  controller: Controller,
  { brokerId, brokerEpoch }: RequestOf<Api>,
): Task<Draft<ResponseOf<Api>>> {
  const { context } = controller
  if (!isActive(controller)) return { errorCode: ErrorCode.STALE_CONTROLLER_EPOCH }
  const broker = context.brokers.get(brokerId)
  const hasEpoch = brokerEpoch !== UNKNOWN_BROKER_EPOCH
  // Kafka looks up the epoch first, and fails with an exception that has no error code.
  if (broker === undefined)
    return { errorCode: hasEpoch ? ErrorCode.UNKNOWN_SERVER_ERROR : ErrorCode.BROKER_NOT_AVAILABLE }
  if (hasEpoch && brokerEpoch < broker.epoch) return { errorCode: ErrorCode.STALE_BROKER_EPOCH }
  context.shuttingDown.add(brokerId)
  const replicas = context
    .replicasOnBrokers([brokerId])
    .filter(({ partition }) => partition.assignment.replicas.length > 1 && partition.leadership !== undefined)
    .filter(({ partition }) => !context.isQueuedForDeletion(partition))
  const followed = replicas.filter(({ partition }) => partition.leadership!.leader !== brokerId)
  const led = () => replicas.map(({ partition }) => partition).filter(one => one.leadership!.leader === brokerId)
  try {
    yield* bringOnline(controller, led(), 'controlled-shutdown')
    const batch = new RequestBatch(controller)
    for (const { partition } of followed) batch.addStopReplica(brokerId, partition, false)
    batch.send()
    yield* takeOffline(controller, followed)
  } catch (error) {
    return { errorCode: errorCodeOf(caught(error)) }
  }
  return { remainingPartitions: led().map(({ topic, index }) => ({ topicName: topic, partitionIndex: index })) }
}
