/**
 * The case of cleaned-before-copied in which a replica does copy a tombstone, but only after its leader's cleaner has
 * set the delete horizon. The horizon is part of the batch, so the replica's own cleaner may remove value and tombstone
 * in one round. If that happens while the replica loads the log as a group coordinator, it can keep the value.
 *
 * A load that outlasts a horizon of the broker's own cleaner is another mechanism, which needs no lagging replica.
 */
import type { ObservationOf, RemovedRecord } from '../../../src/simulator/api/observation.ts'
import type { OutdatedValue } from '../../../src/simulator/api/observations/coordinator.ts'
import { evidenceOf } from '../../evidence/evidence.ts'
import type { Dependence } from '../dependence.ts'
import { type Detectors, keyOf } from '../detector.ts'
import { harm } from '../harms.ts'
import type { LogTimes } from '../log-times.ts'
import { groupKey } from '../subjects.ts'

type Cleaning = ObservationOf<'log-cleaned'>

/** A static member that this mechanism has brought back. */
interface ReturnedMember {
  readonly memberId: string
  readonly instanceId: string
  /** See `Detection.since`. */
  readonly since: number | undefined
  isRemoved: boolean
}

export function loadMechanisms(times: LogTimes): Detectors {
  /** By `host topic-partition`: the cleanings of a group log while the broker loads it as the new leader. */
  const cleanings = new Map<string, Cleaning[]>()
  /** By `topic-partition baseOffset horizon`: the brokers that set this horizon, a whole delete.retention.ms ahead. */
  const stampers = new Map<string, string[]>()
  /** By `host coordinatorEpoch groupId`. */
  const returned = new Map<string, ReturnedMember[]>()

  /** The tombstone by which the key of the value has left the log, if it is one of this mechanism. */
  const tombstoneOf = (value: OutdatedValue, partition: string, node: string): RemovedRecord | undefined => {
    const removals = (cleanings.get(`${node} ${partition}`) ?? []).flatMap(cleaning =>
      cleaning.removed.filter(({ key }) => key === value.key).map(record => ({ record, cleaning })),
    )
    const last = removals.toSorted((a, b) => a.record.offset - b.record.offset).at(-1)
    if (last === undefined || !removals.some(({ record }) => record.offset === value.offset && record.what === 'value'))
      return undefined
    const { what, offset, horizon, newer, older } = last.record
    if (what !== 'tombstone' || offset <= value.readUpTo || newer >= 0 || older >= 0) return undefined
    const batch = last.cleaning.changed.findLast(({ baseOffset }) => baseOffset <= offset)
    const setBy = stampers.get(`${partition} ${batch?.baseOffset} ${horizon}`)
    // The fix keeps tombstones for ever, so it would also hide a cleaner that removes them too early.
    return setBy?.includes(node) === false && horizon <= last.cleaning.wallClock ? last.record : undefined
  }

  return {
    'became-leader': (event, node) => {
      if (event.topic === '__consumer_offsets') cleanings.set(`${node} ${keyOf(event)}`, [])
    },
    'coordinator-loaded': (event, node) => {
      cleanings.delete(`${node} ${keyOf(event)}`)
    },
    'log-cleaned': (event, node) => {
      if (event.topic !== '__consumer_offsets') return
      cleanings.get(`${node} ${keyOf(event)}`)?.push(event)
      for (const { baseOffset, horizon } of event.stamped) {
        const stamp = `${keyOf(event)} ${baseOffset} ${horizon}`
        if (horizon >= event.wallClock + event.deleteRetentionMs)
          stampers.set(stamp, [...(stampers.get(stamp) ?? []), node])
      }
    },
    'outdated-values-loaded': (event, node) => {
      const missed = event.values.flatMap(value => tombstoneOf(value, keyOf(event), node)?.offset ?? [])
      // The digests stand for all the values together.
      if (missed.length === 0 || missed.length < event.values.length) return undefined
      const since = times.appendedAt(keyOf(event), Math.min(...missed))
      for (const { groupId, memberId, instanceId } of event.staticMembers) {
        const group = `${node} ${event.coordinatorEpoch} ${groupId}`
        returned.set(group, [...(returned.get(group) ?? []), { memberId, instanceId, since, isRemoved: false }])
      }
      return {
        issue: 'cleaned-before-copied',
        keys: [keyOf(event)],
        since,
        onlyCauses: [harm(onOutdatedValues(event), ['coordinator-state-mismatch'])],
        text:
          `loads the value at offset ${event.values[0]!.offset} without its tombstone at offset ${missed[0]}, ` +
          'which it has copied late and its cleaner removes during the load,',
      }
    },
    ...returnedMembers(returned),
  }
}

function returnedMembers(returned: ReadonlyMap<string, readonly ReturnedMember[]>): Detectors {
  return {
    'member-assigned': ({ groupId, memberId, epoch, coordinatorEpoch }, node) => {
      if (epoch !== -1) return
      const member = returned.get(`${node} ${coordinatorEpoch} ${groupId}`)?.find(one => one.memberId === memberId)
      if (member !== undefined) member.isRemoved = true
    },
    // The session of a returned member expires, and its instance id goes with it, although its successor has that id.
    'instance-id-forgotten': ({ groupId, instanceId, coordinatorEpoch }, node) => {
      const members = returned.get(`${node} ${coordinatorEpoch} ${groupId}`)
      const former = members?.find(one => one.isRemoved && one.instanceId === instanceId)
      if (former === undefined) return undefined
      return {
        issue: 'cleaned-before-copied',
        keys: [groupKey(groupId)],
        since: former.since,
        onlyCauses: [harm(onSameResponse, [], ['checks-member-epoch'])],
        text:
          `refuses the static member ${instanceId} of group ${groupId}: it has loaded the former member ` +
          `${former.memberId} without its tombstone, and removed the instance id with that member`,
      }
    },
  }
}

/** The finding is about the response that the node gave at the moment of the mechanism. */
const onSameResponse: Dependence = (finding, { node, time }) =>
  evidenceOf(finding).node === node && evidenceOf(finding).time === time

/**
 * The two states of the finding differ by the outdated values and by nothing else. A digest is a sum over the parts of
 * a state, so these values add the same amount to it at every offset, until a record changes one of them.
 */
function onOutdatedValues(load: ObservationOf<'outdated-values-loaded'>): Dependence {
  return finding => {
    const { digest, other, coordinatorEpoch } = evidenceOf(finding)
    if (typeof digest !== 'number' || typeof other !== 'number') return false
    // A finding names the epoch of the coordinator that was the second to report its state.
    const excess = coordinatorEpoch === load.coordinatorEpoch ? digest - other : other - digest
    return excess >>> 0 === (load.digest - load.digestWithout) >>> 0
  }
}
