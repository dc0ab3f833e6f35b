/** Tests the attribution of a tombstone that a coordinator misses during its load, and of runs that resemble this. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { suspectsFor, withHarm } from '../../../checkers/known-issues/known-issues.ts'
import type { Observation, ObservationOf, RemovedRecord } from '../../../src/simulator/api/observation.ts'
import { cleaned, DUPLICATE, elected, Recorded, WHERE } from './recorded-mechanisms.ts'

type Cleaning = ObservationOf<'log-cleaned'>
type Load = ObservationOf<'outdated-values-loaded'>
type Evidence = Readonly<Record<string, string | number>>

const OFFSETS = { ...WHERE, topic: '__consumer_offsets' }
const KNOWN = ['cleaned-before-copied']
const VALUE: RemovedRecord = { offset: 0, key: 'a', what: 'value', horizon: -1, newer: -1, older: -1, data: -1 }
const LOADED = { key: 'a', offset: 0, readUpTo: 3 }
const EARLIER_LOAD: Observation = { kind: 'coordinator-loaded', ...OFFSETS, coordinatorEpoch: 2, lastOffset: 8 }
const FORMER = { groupId: 'billing', memberId: 'former', instanceId: 'one' }

const cleaning = (change: Partial<Cleaning>): Cleaning => ({
  ...(cleaned('value', 0) as Cleaning),
  ...OFFSETS,
  removed: [],
  deleteRetentionMs: 100,
  ...change,
})

interface Change {
  readonly stamper?: string
  readonly stampedAt?: number
  readonly cleaner?: string
  readonly removedAt?: number
  /** What happens between the cleaning and the end of the load. */
  readonly between?: Observation
  readonly tombstone?: Partial<RemovedRecord>
  readonly load?: Partial<Load>
}

/** Broker 2 sets the horizon 150. Broker 1 is elected, reads the value at 0, and removes the tombstone at 6. */
function run(o: Change = {}): Recorded {
  const stamp = cleaning({ wallClock: o.stampedAt ?? 50, stamped: [{ baseOffset: 5, horizon: 150, data: -1 }] })
  const removal = cleaning({
    wallClock: o.removedAt ?? 150,
    changed: [0, 5].map(baseOffset => ({ baseOffset, leaderEpoch: 1 })),
    removed: [VALUE, { ...VALUE, offset: 6, what: 'tombstone', horizon: 150, ...o.tombstone }],
  })
  const recorded = new Recorded().see(stamp, o.stamper ?? 'broker-2').see(elected(OFFSETS, 9), 'broker-2')
  recorded.see(elected(OFFSETS, 9, 2)).see(removal, o.cleaner)
  if (o.between !== undefined) recorded.see(o.between)
  const state = { values: [LOADED], staticMembers: [FORMER], digest: 7, digestWithout: 2 ** 32 - 3 }
  return recorded.see({ kind: 'outdated-values-loaded', ...OFFSETS, coordinatorEpoch: 2, ...state, ...o.load })
}

function issues({ seen }: Recorded, anomaly: string, evidence: Evidence): readonly string[] {
  const { key: _, ...keyless } = DUPLICATE
  const finding: Finding = { ...keyless, anomaly, evidence }
  return suspectsFor(finding, seen).flatMap(suspect => withHarm(suspect, finding, seen)?.issue ?? [])
}

describe('a mismatch of coordinators', () => {
  const mismatch = (recorded: Recorded, change: Evidence = {}) =>
    issues(recorded, 'coordinator-state-mismatch', {
      ...OFFSETS,
      offset: 8,
      coordinatorEpoch: 2,
      digest: 110,
      other: 100,
      ...change,
    })

  it('is known if the states differ by the value whose tombstone was missed', () => {
    expect(mismatch(run())).toEqual(KNOWN)
    expect(mismatch(run(), { coordinatorEpoch: 3, digest: 100, other: 110 })).toEqual(KNOWN)
  })

  it.each<[string, Evidence]>([
    ['another group or key differs too', { digest: 111 }],
    ['the other coordinator has the value', { digest: 100, other: 110 }],
    ['another coordinator has loaded the value', { coordinatorEpoch: 3 }],
    ['it is in another partition', { partition: 1 }],
  ])('is not known if %s', (_, change) => expect(mismatch(run(), change)).toEqual([]))

  it.each<[string, Change]>([
    ['the tombstone was removed before its horizon', { removedAt: 149 }],
    ['the tombstone had no horizon', { tombstone: { horizon: -1 } }],
    ['the horizon was set too early', { stampedAt: 51 }],
    ['the broker has set the horizon itself', { stamper: 'broker-1' }],
    ['another broker has removed the tombstone', { cleaner: 'broker-2' }],
    ['the tombstone was removed before the load', { between: elected(OFFSETS, 9, 3) }],
    ['the tombstone was removed during an earlier load', { between: EARLIER_LOAD }],
    ['the load had passed the tombstone', { load: { values: [{ ...LOADED, readUpTo: 6 }] } }],
    ['the load has read another record', { load: { values: [{ ...LOADED, offset: 1 }] } }],
    ['the tombstone has another key', { tombstone: { key: 'b' } }],
    ['the cleaner has removed the latest value', { tombstone: { what: 'value' } }],
    ['the cleaner has left an older value', { tombstone: { older: 1 } }],
    ['the key has a newer record', { tombstone: { newer: 8 } }],
    ['a second key has gone without a tombstone', { load: { values: [LOADED, { ...LOADED, key: 'b' }] } }],
  ])('is not known if %s', (_, change) => expect(mismatch(run(change))).toEqual([]))
})

describe('a static member that is refused', () => {
  const removed: Observation = {
    kind: 'member-assigned',
    ...FORMER,
    epoch: -1,
    protocol: 'consumer',
    coordinatorEpoch: 2,
    partitions: [],
    releasing: [],
  }
  const refused = { kind: 'instance-id-forgotten', ...FORMER, memberId: 'living', coordinatorEpoch: 2 } as const
  const refusal = (recorded: Recorded, change: Evidence = {}) =>
    issues(recorded, 'group-breaks-rule', {
      groupId: 'billing',
      rule: 'checks-member-epoch',
      node: 'broker-1',
      time: recorded.seen.list.at(-1)?.time ?? 0,
      ...change,
    })

  it('is known if a returned member has taken its instance id along', () =>
    expect(refusal(run().see([removed, refused]))).toEqual(KNOWN))

  it.each<[string, Evidence]>([
    ['another group', { groupId: 'shipping' }],
    ['another broker', { node: 'broker-2' }],
    ['a later response', { time: 999 }],
    ['another rule', { rule: 'shows-committed' }],
  ])('explains no finding about %s', (_, change) => expect(refusal(run().see([removed, refused]), change)).toEqual([]))

  it.each<[string, Change, readonly Observation[]]>([
    ['the tombstone was removed too early', { removedAt: 149 }, [removed, refused]],
    ['the returned member is still there', {}, [refused]],
    ['it has another instance id', {}, [removed, { ...refused, instanceId: 'two' }]],
    ['the log was loaded again', {}, [removed, { ...refused, coordinatorEpoch: 4 }]],
  ])('is not known if %s', (_, change, events) => expect(refusal(run(change).see(events))).toEqual([]))
})
