/** Tests how long a broker waits for the response to a heartbeat, and when it sends the next (KAFKA-19294). */
import { expect, test } from 'vitest'
import { msToUs, usToMs } from '../../../src/base/time.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { setUp, World } from './simulated-cluster.ts'

test('a heartbeat without a response is given up after one interval, and the next follows one interval later', () => {
  // The long fetch timeout lets the broker keep the controller that it knows.
  const world = new World({ server: { brokerHeartbeatIntervalMs: 200, quorumFetchTimeoutMs: 2_500 } })
  const { simulation } = world
  world.client(setUp)
  const pausedAt = simulation.now
  for (const id of [101, 102, 103]) simulation.machine(`controller-${id}`).pause()
  simulation.run(pausedAt + msToUs(1_800))
  const times = world.events.flatMap(({ event, node, time }) =>
    node === 'broker-1' && time > pausedAt && event.kind === 'request-sent' && event.apiKey === ApiKey.BrokerHeartbeat
      ? [usToMs(time)]
      : [],
  )
  expect(times.slice(1, 4).map((time, index) => Math.round((time - times[index]!) / 10) * 10)).toEqual([400, 400, 400])
})
