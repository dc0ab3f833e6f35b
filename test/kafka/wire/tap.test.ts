/** Tests that one tap pairs requests with responses for all its subscribers. */
import { expect, it } from 'vitest'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { HistoryRecorder } from '../../../src/history/history-recorder.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { frameShape } from '../../../src/kafka/protocol/frame-bytes.ts'
import { ObservedService } from '../../../src/kafka/wire/tap/service/observed-service.ts'
import { SessionTap } from '../../../src/kafka/wire/tap/session-tap.ts'
import { ConnectionTap } from '../../../src/kafka/wire/tap/tap.ts'

function frame(isResponse: boolean, apiKey: number, correlationId: number, fields: object): Frame {
  const body = frameShape(isResponse, apiKey, 8).message.transfer(fields)
  return { apiKey, apiVersion: 8, isResponse, correlationId, clientId: 'billing', body }
}

const inOrders = (fields: object) => [{ name: 'orders', partitions: [{ partitionIndex: 0, ...fields }] }]
const commit = (id: number, committedOffset: number): Frame =>
  frame(false, ApiKey.OffsetCommit, id, { groupId: 'billing', topics: inOrders({ committedOffset }) })
const response = (id: number, errorCode: number): Frame =>
  frame(true, ApiKey.OffsetCommit, id, { topics: inOrders({ errorCode }) })

/** One connection, of which a history and the observations of a service are made. */
function tapped() {
  const seen: Observation[] = []
  const env = { isTraced: false, cause: -1, observe: (event: Observation) => seen.push(event) } as unknown as Env
  const recorder = new HistoryRecorder(() => 0)
  const session = new SessionTap(recorder, { nameOf: () => 'orders', idOf: () => 'id', isRecreated: () => false })
  const service = new ObservedService({ env, topicOf: () => undefined, line: () => ({ source: null }) })
  const tap = service.follow('broker-1', session.tap('client-1', 'broker-1'))
  return { tap, seen, history: () => [...recorder.history].map(({ type, f }) => `${type} ${f}`) }
}

it('makes a history and observations of the same requests', () => {
  const { tap, seen, history } = tapped()
  tap.request(commit(1, 5))
  tap.request(commit(2, 6))
  tap.response(response(1, 0))
  tap.closed()
  expect(history()).toEqual(['invoke commit', 'invoke commit', 'ok commit', 'info commit'])
  expect(seen).toMatchObject([{ kind: 'client-committed', offsets: [{ topic: 'orders', partition: 0, offset: 5 }] }])
})

it('pairs in order when a client uses a correlation id twice', () => {
  const { tap, seen } = tapped()
  tap.request(commit(0, 5))
  tap.request(commit(0, 6))
  tap.response(response(0, 0))
  tap.response(response(0, ErrorCode.ILLEGAL_GENERATION))
  expect(seen).toMatchObject([{ kind: 'client-committed', offsets: [{ offset: 5 }] }, { kind: 'client-call-failed' }])
})

it('reports each request as lost once, and none that gets no response anyway', () => {
  const lost: number[] = []
  const tap = new ConnectionTap().subscribe(undefined, {
    write: ({ request, onLost }) => onLost(() => lost.push(request.acks)),
  })
  for (const acks of [0, 1]) tap.request(frame(false, ApiKey.Produce, acks, { acks }))
  tap.closed()
  tap.closed()
  expect(lost).toEqual([1])
})
