/** Blocks of producer ids (KafkaController#processAllocateProducerIds, ZkProducerIdManager#getNewProducerIdBlock). */
import type { Task } from '../../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { PRODUCER_ID_BLOCK_PATH } from '../metadata/paths.ts'
import { ProducerIdBlockZNode } from '../metadata/zk-data.ts'
import { orThrow } from '../metadata/zookeeper-client.ts'
import { type Controller, isActive } from './controller.ts'
import { caught, errorCodeOf } from './errors.ts'

type Api = typeof ApiKey.AllocateProducerIds

export function* allocateProducerIds(
  controller: Controller,
  { brokerId, brokerEpoch }: RequestOf<Api>,
): Task<Draft<ResponseOf<Api>>> {
  if (!isActive(controller)) return { errorCode: ErrorCode.NOT_CONTROLLER }
  const broker = controller.context.brokers.get(brokerId)
  if (broker === undefined) return { errorCode: ErrorCode.BROKER_ID_NOT_REGISTERED }
  if (broker.epoch !== brokerEpoch) return { errorCode: ErrorCode.STALE_BROKER_EPOCH }
  try {
    const producerIdStart = yield* claimBlock(controller, brokerId)
    return { producerIdStart, producerIdLen: controller.config.producerIdBlockSize }
  } catch (error) {
    return { errorCode: errorCodeOf(caught(error)) }
  }
}

/** The write needs no fence, since it is conditional. One that meets its own first attempt skips a block. */
function* claimBlock({ zk, config }: Controller, brokerId: number): Task<number> {
  const path = PRODUCER_ID_BLOCK_PATH
  for (;;) {
    const znode = orThrow(yield* zk.client.request(zk.client.read('getData', path)), path)
    const firstProducerId = (ProducerIdBlockZNode.decode(znode.data)?.lastProducerId ?? -1) + 1
    const lastProducerId = firstProducerId + config.producerIdBlockSize - 1
    const data = ProducerIdBlockZNode.encode({ brokerId, firstProducerId, lastProducerId })
    const response = yield* zk.client.request({ op: 'setData', path, data, version: znode.stat!.version })
    if (response.code === 'BADVERSION') continue
    orThrow(response, path)
    return firstProducerId
  }
}
