/** Tests what the buggify site `share-state-retries` does to a request whose first attempt has failed. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { Future } from '../../../../src/base/task.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import { RemoteSharePersister } from '../../../../src/kafka/broker/share/remote-share-persister.ts'
import type { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { RpcClient } from '../../../../src/kafka/rpc/rpc-client.ts'
import { FakeEnv } from '../../client/fake-env.ts'

it.each([
  ['search', false, ErrorCode.COORDINATOR_NOT_AVAILABLE, 4],
  ['request', false, ErrorCode.NETWORK_EXCEPTION, 4],
  ['search', true, ErrorCode.NONE, 1],
  ['request', true, ErrorCode.NONE, 1],
])('after a failed %s all five attempts fail, unless the faults end: %s', (failing, heals, errorCode, retries) => {
  const env = new FakeEnv()
  const forcing = env.force('share-state-retries', 1)
  const hasFailed = (): boolean => env.observed('mark').length > 0
  const image = {
    topicByName: () =>
      failing === 'search' && !hasFailed() ? undefined : { partitions: { get: () => ({ leader: 1 }) } },
    brokers: new Map([[1, { host: 'broker-1', port: 9092, fenced: false }]]),
  } as unknown as MetadataImage
  const send = vi.spyOn(RpcClient.prototype, 'send').mockImplementation(() => {
    const response = new Future<never>()
    const partitions = [{ partition: 0, errorCode: hasFailed() ? ErrorCode.NONE : ErrorCode.NOT_COORDINATOR }]
    response.complete({ ok: true, body: { results: [{ partitions }] } } as never)
    return response
  })
  onTestFinished(() => send.mockRestore())

  const topics = { create: vi.fn<() => never>() }
  const persister = new RemoteSharePersister(env, { image, server: DEFAULT_SERVER_CONFIG, topics })
  const result = persister.delete({ groupId: 'g', topicId: 't', partition: 0 })
  env.run(100)
  forcing.isOver = heals
  env.run(60_000)
  expect([result.result(), env.observed('mark').length]).toEqual([errorCode, retries])
})
