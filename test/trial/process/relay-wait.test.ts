/**
 * Tests how long a run waits for an outbox relay to send a record that is stored and committed. The tests move the
 * clock themselves.
 */
import { expect, it } from 'vitest'
import { msToUs } from '../../../src/base/time.ts'
import { resolveService } from '../../../src/service/definition/resolve-service.ts'
import { ExpectedWrites } from '../../../src/trial/process/traffic/expected-writes.ts'
import { RecordTracker } from '../../../src/trial/process/traffic/record-tracker.ts'
import { RecordWaits } from '../../../src/trial/process/experiments/record-waits.ts'
import { newServiceState } from '../../service/records.ts'

const SECOND = msToUs(1_000)

/** Record 1 is the baseline. A kill has come before the send of record 2, and the restart takes 20 s. */
function afterKill({ relayAt = Infinity, pollsOwnWrites = false, commitsFirst = false }) {
  const tracker: RecordTracker = new RecordTracker(() => cluster.now)
  const write = (id: number, name: string): void => {
    cluster.now++
    for (const phase of ['before', 'after'])
      tracker.addMessage(id, { point: `${phase} ${name}`, kind: 'write', protocol: 'kafka', acks: -1, host: 'a' })
  }
  const cluster = {
    now: 0,
    tracker,
    conditions: {},
    lastQueryAt: 0,
    attribution: { pollsOwnWrites, pollingPrograms: [] },
    trial: { runState: newServiceState() },
    isQuietFor: (ms: number): boolean => cluster.now - tracker.lastProgressAt >= msToUs(ms),
    async until(isOver: () => boolean) {
      for (; !isOver(); cluster.now += SECOND) if (cluster.now >= relayAt * SECOND) write(2, 'Produce receipts')
      return true
    },
  }
  tracker.noteSubscription('group', 'orders')
  for (const id of [1, 2]) {
    tracker.add(id, 'orders')
    write(id, 'postgres INSERT bills')
    if (id === 1 && !commitsFirst) write(id, 'Produce receipts')
    tracker.markSkipped(id, 'orders-0', id)
    if (id === 1 && commitsFirst) write(id, 'Produce receipts')
  }
  const definition = resolveService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }] })
  const waits = new RecordWaits(cluster as never, definition, new ExpectedWrites(tracker, [1]))
  return Object.defineProperty(waits, 'isReady', { get: () => cluster.now >= 20 * SECOND })
}

it('a run waits a minute from the restart for a relay that the baseline has not shown', async () => {
  const waits = afterKill({ relayAt: 80 })
  await waits.forWrites([2])
  expect([waits.expected.hasMissingWrite(2), waits.missingRelay]).toEqual([false, undefined])
})

it.each([
  [{}, 'ruled-out'],
  [{ commitsFirst: true }, 'not-seen'],
  [{ pollsOwnWrites: true }, undefined],
])(
  'a run with the service %j waits only once for a missing relay, which it then considers %s',
  async (service, missingRelay) => {
    const waits = afterKill(service)
    await waits.forWrites([2])
    await waits.forWrites([2])
    expect([Math.round(waits.cluster.now / SECOND), waits.missingRelay]).toEqual([86, missingRelay])
  },
)

it.each([
  [false, 21],
  [true, 85],
])(
  'a repetition waits for a relay only if the service polls (%s), and so ends at second %i',
  async (pollsOwnWrites, seconds) => {
    const waits = afterKill({ pollsOwnWrites })
    waits.relayWait = 'none'
    await waits.forWrites([2])
    expect(Math.round(waits.cluster.now / SECOND)).toBe(seconds)
  },
)

it('a run that skips the wait for a relay remembers the record that it has not waited for', async () => {
  const waits = afterKill({ relayAt: 80 })
  waits.relayWait = 'if-suspected'
  await waits.forWrites([2])
  expect([...waits.relayNotAwaited]).toEqual([2])
})
