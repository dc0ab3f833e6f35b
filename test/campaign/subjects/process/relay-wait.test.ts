/** How long a run waits for the send of a record that is stored and committed, on a clock that the test moves. */
import { expect, it } from 'vitest'
import { msToUs } from '../../../../src/base/time.ts'
import { resolveService } from '../../../../src/service/definition/resolve-service.ts'
import { Expectations } from '../../../../src/campaign/subjects/process/expectations.ts'
import { RecordTracker } from '../../../../src/campaign/subjects/process/record-tracker.ts'
import { RecordWaits } from '../../../../src/campaign/subjects/process/record-waits.ts'

const SECOND = msToUs(1_000)

/** Record 1 is the baseline. A kill has come before the send of record 2, and the restart takes 20 s. */
function afterKill({ relayAt = Infinity, pollsResults = false, commitsFirst = false }) {
  const tracker: RecordTracker = new RecordTracker(() => cluster.now)
  const write = (id: number, name: string): void => {
    cluster.now++
    for (const phase of ['before', 'after'])
      tracker.pass(id, { point: `${phase} ${name}`, kind: 'write', protocol: 'kafka', acks: -1, host: 'a' })
  }
  const cluster = {
    now: 0,
    tracker,
    conditions: {},
    queriedAt: 0,
    attribution: { pollsResults, pollers: [] },
    trial: { outside: new Map() },
    isQuietFor: (ms: number): boolean => cluster.now - tracker.progressAt >= msToUs(ms),
    async until(isOver: () => boolean) {
      for (; !isOver(); cluster.now += SECOND) if (cluster.now >= relayAt * SECOND) write(2, 'Produce receipts')
      return true
    },
  }
  tracker.reads('group', 'orders')
  for (const id of [1, 2]) {
    tracker.add(id, 'orders')
    write(id, 'postgres INSERT bills')
    if (id === 1 && !commitsFirst) write(id, 'Produce receipts')
    tracker.skips(id, 'orders-0', id)
    if (id === 1 && commitsFirst) write(id, 'Produce receipts')
  }
  const definition = resolveService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }] })
  const waits = new RecordWaits(cluster as never, definition, new Expectations(tracker, [1]))
  return Object.defineProperty(waits, 'isReady', { get: () => cluster.now >= 20 * SECOND })
}

it('waits for a relay that the baseline has not shown, for a minute from the restart', async () => {
  const waits = afterKill({ relayAt: 80 })
  await waits.forWrites([2])
  expect([waits.expected.isLacking(2), waits.relay]).toEqual([false, undefined])
})

it.each([
  [{}, 'ruled-out'],
  [{ commitsFirst: true }, 'not-seen'],
  [{ pollsResults: true }, undefined],
])('with %j waits once in vain, and concludes: %s', async (service, relay) => {
  const waits = afterKill(service)
  await waits.forWrites([2])
  await waits.forWrites([2])
  expect([Math.round(waits.cluster.now / SECOND), waits.relay]).toEqual([86, relay])
})

it.each([
  [false, 21],
  [true, 85],
])('in a repetition with polling: %s, waits until second %i', async (pollsResults, seconds) => {
  const waits = afterKill({ pollsResults })
  waits.relayWait = 'none'
  await waits.forWrites([2])
  expect(Math.round(waits.cluster.now / SECOND)).toBe(seconds)
})

it('notes a record whose wait was left out because of an earlier one', async () => {
  const waits = afterKill({ relayAt: 80 })
  waits.relayWait = 'if-suspected'
  await waits.forWrites([2])
  expect([...waits.notAwaited]).toEqual([2])
})
