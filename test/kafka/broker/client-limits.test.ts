/** Tests the addresses that a quota may name, and how often a client may use the telemetry APIs. */
import { beforeAll, expect, it } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type {
  AlterClientQuotasResponse,
  GetTelemetrySubscriptionsResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { World } from './simulated-cluster.ts'

const HOST = 'broker-1'
const { NONE, INVALID_REQUEST, THROTTLING_QUOTA_EXCEEDED, UNKNOWN_SUBSCRIPTION_ID } = ErrorCode
let world: World

beforeAll(() => {
  world = new World()
  world.client(client => client.brokersUp(3))
})

it.each([
  ...['10.0.0.1', '::1', '[fe80::1]', 'localhost', 'broker-2', null].map(ip => [ip, NONE] as const),
  ...['10.0.0.256', '1:2', 'no-such-host'].map(ip => [ip, INVALID_REQUEST] as const),
])('answers a quota for the ip %s with error code %i', (entityName, errorCode) => {
  const body = { entries: [{ entity: [{ entityType: 'ip', entityName }], ops: [] }] }
  const response = world.client(client => client.ask<AlterClientQuotasResponse>(HOST, ApiKey.AlterClientQuotas, body))
  expect(response).toMatchObject({ entries: [{ errorCode }] })
})

it('takes one push of telemetry in an interval, and none after the last', () => {
  const errorCodes = world.client(function* (client) {
    const get = (body: object) =>
      client.ask<GetTelemetrySubscriptionsResponse>(HOST, ApiKey.GetTelemetrySubscriptions, body)
    const { clientInstanceId, subscriptionId } = (yield* get({}))!
    function* push(fields: object): Task<number> {
      const body = { clientInstanceId, subscriptionId, ...fields }
      return (yield* client.ask<{ errorCode: number }>(HOST, ApiKey.PushTelemetry, body))!.errorCode
    }
    return [
      (yield* get({ clientInstanceId }))!.errorCode,
      yield* push({ subscriptionId: subscriptionId ^ 1 }),
      (yield* get({ clientInstanceId }))!.errorCode,
      yield* push({}),
      yield* push({ terminating: true }),
      yield* push({}),
    ]
  })
  const early = THROTTLING_QUOTA_EXCEEDED
  expect(errorCodes).toEqual([early, UNKNOWN_SUBSCRIPTION_ID, NONE, early, NONE, INVALID_REQUEST])
})
