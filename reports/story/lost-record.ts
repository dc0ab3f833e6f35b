/**
 * Explains how an acknowledged record was lost: which replica dropped it, and which leader was elected without it.
 * Other replicas copy the log of their leader, so from that election on the record is gone.
 */
import { ELECTED_BY } from '../trace/words/controller.ts'
import type { Finding } from '../../checkers/contract.ts'
import { furtherCauses } from '../trace/timeline/further-causes.ts'
import { isSameBatch } from '../trace/timeline/same-batch.ts'
import type { BatchCell, PartitionTimeline, Timeline } from '../trace/timeline/timeline.ts'
import { eventAt } from './events-at.ts'
import type { StoryStep } from './story.ts'
import { lastIsrMemberSteps } from './zookeeper-steps.ts'

/** Returns no steps if the finding names no offset, or if every leader had the record. */
export function lostRecordSteps(
  { key, offset, steps }: Pick<Finding, 'key' | 'offset' | 'steps'>,
  timeline: Timeline,
): StoryStep[] {
  const partition = key === undefined ? undefined : timeline.partitions[key]
  if (key === undefined || offset === undefined || partition === undefined) return []
  const acknowledged = steps.find(({ fact }) => fact?.code === 'acknowledged')?.time ?? steps.at(-1)?.time
  const batch = acknowledged === undefined ? undefined : batchAt(partition, offset, acknowledged)
  if (batch === undefined) return []
  const election =
    earlierElection(partition, batch) ??
    partition.registration.find(([time, now]) => {
      return now !== null && now.leader !== null && time > batch.from && !holds(partition, now.leader, batch, time)
    })
  if (election?.[1]?.leader == null) return []
  const [time, { epoch, leader }] = election
  const dropped = partition.replicas[leader]?.batches.find(
    one => isSameBatch(one, batch) && one.gone !== null && one.gone.how !== 'compacted',
  )?.gone
  const elected = eventAt(timeline, time, { kind: 'elected', partition: key })
  const choice = timeline.events[elected ?? -1]
  const isUnusual = choice?.code === 'leader-elected' && choice.fields.leader >= 0 && choice.fields.reason !== 'isr'
  const reason = isUnusual ? ` (${ELECTED_BY[choice.fields.reason]})` : ''
  const begin = `${leader} becomes the leader of ${key} in epoch ${epoch}${reason}`
  const text =
    time > batch.from
      ? `${begin}, and its log lacks offset ${offset}.`
      : `${begin}, but the previous leader does not learn that, and goes on accepting records.`
  return [
    ...forgottenRemoval(timeline, { partition: key, host: leader, time }),
    ...lastIsrMemberSteps(timeline, key, leader, time),
    ...(dropped == null ? [] : goneStep(timeline, { partition: key, offset, host: leader, time: dropped.time })),
    { code: 'elected', leader, text, time, event: elected, operation: null, source: null, isAdded: true },
  ]
}

/**
 * Finds the election of a new leader before a stale leader appended the batch, if the new leader never got the batch.
 */
function earlierElection({ registration, replicas }: PartitionTimeline, batch: BatchCell) {
  const row = registration.findLastIndex(([time]) => time <= batch.from)
  const now = registration[row]?.[1]
  if (now?.leader == null || now.epoch <= batch.leaderEpoch) return undefined
  if (replicas[now.leader]?.batches.some(one => isSameBatch(one, batch)) === true) return undefined
  return registration[registration.findLastIndex(([, before], at) => at < row && before?.leader !== now.leader) + 1]
}

/** The batch with this offset that a leader had appended last before this time. */
function batchAt({ replicas }: PartitionTimeline, offset: number, time: number): BatchCell | undefined {
  return Object.values(replicas)
    .flatMap(({ batches }) => batches)
    .filter(one => one.isFirstCopy && one.firstOffset <= offset && one.lastOffset >= offset && one.from <= time)
    .sort((a, b) => b.from - a.from)[0]
}

function holds({ replicas }: PartitionTimeline, host: string, batch: BatchCell, time: number): boolean {
  const batches = replicas[host]?.batches ?? []
  return batches.some(one => isSameBatch(one, batch) && one.from <= time && (one.gone === null || one.gone.time > time))
}

interface Elected {
  readonly partition: string
  readonly host: string
  readonly time: number
}

interface Gone extends Elected {
  readonly offset: number
}

/**
 * Returns steps if the controller had removed the new leader from the ISR, and a truncation of the metadata log then
 * lost that change.
 */
function forgottenRemoval(timeline: Timeline, { partition, host, time }: Elected): StoryStep[] {
  const { events, partitions } = timeline
  const leads = events.findIndex(
    event => event.time >= time && event.kind === 'elected' && event.host === host && event.about.includes(partition),
  )
  const causes = leads < 0 ? [] : furtherCauses(timeline, leads)
  const lost = causes.find(index => events[index]!.code === 'raft-truncate')
  if (lost === undefined) return []
  const { registration } = partitions[partition]!
  const removed = registration.findLast(([at, now], row) => {
    const before = registration[row - 1]?.[1]
    return at < events[lost]!.time && before?.isr.includes(host) === true && now?.isr.includes(host) === false
  })
  if (removed === undefined) return []
  const step = { operation: null, source: null, isAdded: true }
  const change = eventAt(timeline, removed[0], { kind: 'isr', partition })
  return [
    {
      code: 'isr-shrunk',
      ...step,
      text: `The controller removes ${host} from the ISR of ${partition}.`,
      time: removed[0],
      event: change,
    },
    {
      code: 'metadata-lost',
      ...step,
      text: `${events[lost]!.host} ${events[lost]!.text}: the removal of ${host} from the ISR is lost.`,
      time: events[lost]!.time,
      event: lost,
    },
  ]
}

function goneStep(timeline: Timeline, { partition, offset, host, time }: Gone): StoryStep[] {
  const event = eventAt(timeline, time, { kind: 'truncated', partition, host })
  const text = `${host} ${event === null ? `loses offset ${offset} of ${partition}` : timeline.events[event]!.text}.`
  return [{ code: 'record-lost', text, host, time, event, operation: null, source: null, isAdded: true }]
}
