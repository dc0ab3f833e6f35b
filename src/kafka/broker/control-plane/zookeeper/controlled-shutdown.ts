/** Asks the controller to move this broker's leaderships away (Kafka: KafkaServer#controlledShutdown). */
import type { Task } from '../../../../base/task.ts'
import { msToUs } from '../../../../base/time.ts'
import { zookeeperSettings } from '../../../../config/zookeeper.ts'
import type { BrokerRegistration } from '../../../metadata/metadata-image.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import { RpcClient } from '../../../rpc/rpc-client.ts'
import type { ManagedBroker } from '../control-plane.ts'
import type { ZkMetadataCache } from './metadata-cache.ts'

/** Returns when the broker leads nothing that can move, or after the last attempt. */
export function* askForControlledShutdown(
  { env, brokerId, cluster: { server } }: ManagedBroker,
  cache: ZkMetadataCache,
  brokerEpoch: () => number,
): Task<void> {
  const { controlledShutdownMaxRetries, controlledShutdownRetryBackoffMs } = zookeeperSettings(server)
  const client = new RpcClient(env, {
    clientId: String(brokerId),
    requestTimeoutMs: server.replicaSocketTimeoutMs,
    connectionSetupTimeoutMs: server.socketConnectionSetupTimeoutMs,
    maxInFlight: 1,
    reconnectBackoffMs: 0,
    reconnectBackoffMaxMs: 0,
  })
  env.observe({ kind: 'controlled-shutdown', brokerId })
  let controller: BrokerRegistration | undefined
  for (let attempt = 0; attempt < controlledShutdownMaxRetries; attempt++) {
    if (attempt > 0) yield* env.sleep(msToUs(controlledShutdownRetryBackoffMs)).wait()
    controller = cache.endpointOf(cache.controllerId) ?? controller
    if (controller === undefined) continue
    const body = { brokerId, brokerEpoch: brokerEpoch() }
    const reply = yield* client.send(controller.host, controller.port, ApiKey.ControlledShutdown, body).wait()
    if (reply.ok && reply.body.errorCode === ErrorCode.NONE && reply.body.remainingPartitions.length === 0) return
  }
  env.observe({ kind: 'mark', name: 'controlled-shutdown-given-up' })
}
