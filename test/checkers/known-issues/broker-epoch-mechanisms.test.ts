/** Tests the known issue fetch-without-broker-epoch: what the leader reports, the fix, and which joins count. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { brokerEpochOf, Fixture } from '../../kafka/broker/replication/partition-fixture.ts'
import { committed, elected, ledIn, loaded, Recorded, WHERE } from './recorded-mechanisms.ts'

const ISSUE = 'fetch-without-broker-epoch'
const OFFSETS = { ...WHERE, topic: '__consumer_offsets' }

it.each([
  { name: 'Kafka', switches: {}, epoch: -1, proposed: [-1], reports: 1 },
  { name: 'Kafka', switches: {}, epoch: brokerEpochOf(2), proposed: [brokerEpochOf(2)], reports: 0 },
  { name: 'the fix', switches: { fixes: [ISSUE] }, epoch: -1, proposed: [], reports: 0 },
  { name: 'the fix', switches: { fixes: [ISSUE] }, epoch: brokerEpochOf(2), proposed: [brokerEpochOf(2)], reports: 0 },
  {
    name: 'KIP-903 and the fix',
    switches: { defects: ['KIP-903'], fixes: [ISSUE] },
    epoch: -1,
    proposed: [-1],
    reports: 0,
  },
] as const)(
  '$name: a fetch with broker epoch $epoch leads to proposals $proposed',
  ({ switches, epoch, proposed, reports }) => {
    const f = new Fixture(switches)
    f.lead({ isr: [1] })
    f.append(3)
    f.fetch(2, 3, epoch)
    expect(f.submitted.map(({ change }) => change.isr.at(-1)!.brokerEpoch)).toEqual(proposed)
    expect(f.env.observed('joins-without-broker-epoch')).toHaveLength(reports)
  },
)

/** Broker 2 is proposed because of a fetch at offset 4, and restarts with a log that ends at `endOffset`. */
function restarted(endOffset: number, where: typeof OFFSETS = WHERE, endAtStart = 4): Recorded {
  return new Recorded()
    .see(ledIn(0, { ...WHERE, partition: 1 }))
    .see([{ kind: 'process-started', wiped: false }, loaded(endAtStart, where)], 'broker-2')
    .see({ kind: 'broker-started', brokerId: 2, cleanShutdown: true }, 'broker-2')
    .see({ kind: 'joins-without-broker-epoch', ...where, brokerId: 2, offset: 4 })
    .see(loaded(endOffset, where), 'broker-2')
}

it('counts a join with a shorter log, for its partition only', () => {
  const recorded = restarted(0).see(ledIn(1))
  expect(recorded.issues({ anomaly: 'vanished-read' })).toEqual([ISSUE])
  expect(recorded.issues({ anomaly: 'vanished-read', key: 'orders-1' })).toEqual([])
})

it("counts a join to a coordinator's log for its groups, once the replica leads without records", () => {
  const finding = { anomaly: 'double-ownership', key: 'orders-1', evidence: { group: 'billing' } }
  const recorded = restarted(0, OFFSETS).see(committed(OFFSETS, 4)).see(ledIn(1, OFFSETS))
  expect(recorded.issues(finding)).toEqual([])
  expect(recorded.see(elected(OFFSETS, 0)).issues(finding)).toEqual([ISSUE])
})

it('does not count a complete log, a change that was not accepted, or a later proposal with a broker epoch', () => {
  const again: Observation = {
    kind: 'isr-proposed',
    ...WHERE,
    leaderEpoch: 1,
    isr: [1, 2],
    committed: [1],
    change: 'expand',
  }
  expect(restarted(4).see(ledIn(1)).seen.list).toEqual([])
  expect(restarted(0).see({ ...ledIn(1), isr: [1] } as Observation).seen.list).toEqual([])
  expect(restarted(0).see(again).see(ledIn(1)).seen.list).toEqual([])
})

it('does not count a fetch that the broker sent after it had started, when it knew its epoch', () => {
  expect(restarted(0, WHERE, 3).see(ledIn(1)).seen.list).toEqual([])
})
