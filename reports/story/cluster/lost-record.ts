/**
 * Explains how an acknowledged record was lost: which replica dropped it, and which leader was elected without it.
 * Other replicas copy the log of their leader, so from that election on the record is gone.
 */
import { ELECTED_BY } from '../../trace/words/controller.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { furtherCauses } from '../../trace/timeline/further-causes.ts'
import { isSameBatch } from '../../trace/timeline/same-batch.ts'
import type { BatchCell, PartitionTimeline, Timeline } from '../../trace/timeline/timeline.ts'
import { eventAt } from '../events-at.ts'
import type { StoryStep } from '../story.ts'
import { lossStoryStep } from './leader-appends.ts'
import { lastIsrMemberStorySteps } from './zookeeper-steps.ts'

/** Returns no steps if the finding names no partition (`key`) and offset, or if every leader had the record. */
export function lostRecordStorySteps(
  { key, offset, steps }: Pick<Finding, 'key' | 'offset' | 'steps'>,
  timeline: Timeline,
): StoryStep[] {
  const partition = key === undefined ? undefined : timeline.partitions[key]
  if (key === undefined || offset === undefined || partition === undefined) return []
  const acknowledgedAt = steps.find(({ fact }) => fact?.code === 'acknowledged')?.time ?? steps.at(-1)?.time
  const batch = acknowledgedAt === undefined ? undefined : batchAt(partition, offset, acknowledgedAt)
  if (batch === undefined) return []
  // The registration is the controller's history of the partition. Look for the first leader that lacks the batch.
  const election =
    earlierElection(partition, batch) ??
    partition.registration.find(
      ([time, state]) =>
        state?.leader != null && time > batch.from && !hasBatchAt(partition, state.leader, batch, time),
    )
  if (election?.[1]?.leader == null) return []
  const [time, { epoch, leader }] = election
  const removal = partition.replicas[leader]?.batches.find(
    copy => isSameBatch(copy, batch) && copy.gone !== null && copy.gone.how !== 'compacted',
  )?.gone
  const elected = eventAt(timeline, time, { kind: 'elected', partition: key })
  const electionEvent = timeline.events[elected ?? -1]
  // A leader that was not taken from the ISR, as in an unclean election, is worth a remark.
  const isUnusual =
    electionEvent?.code === 'leader-elected' &&
    electionEvent.fields.leader >= 0 &&
    electionEvent.fields.reason !== 'isr'
  const reason = isUnusual ? ` (${ELECTED_BY[electionEvent.fields.reason]})` : ''
  const electionText = `${leader} becomes the leader of ${key} in epoch ${epoch}${reason}`
  const text =
    time > batch.from
      ? `${electionText}, and its log lacks offset ${offset}.`
      : `${electionText}, but the previous leader does not learn that, and goes on accepting records.`
  const lossSteps = lostIsrChangeStorySteps(timeline, { partition: key, host: leader, time })
  lossSteps.push(...lastIsrMemberStorySteps(timeline, key, leader, time))
  if (removal != null)
    lossSteps.push(lossStoryStep({ partition: key, offset, host: leader, time: removal.time }, timeline))
  lossSteps.push({ code: 'elected', leader, text, time, event: elected, operation: null, source: null, isAdded: true })
  return lossSteps
}

/**
 * Finds the election of a new leader before a stale leader appended the batch, if the new leader never got the batch.
 */
function earlierElection({ registration, replicas }: PartitionTimeline, batch: BatchCell) {
  const position = registration.findLastIndex(([time]) => time <= batch.from)
  const state = registration[position]?.[1]
  if (state?.leader == null || state.epoch <= batch.leaderEpoch) return undefined
  if (replicas[state.leader]?.batches.some(copy => isSameBatch(copy, batch)) === true) return undefined
  // Go back to the entry in which this broker became the leader, because later entries may only change the ISR.
  const previous = registration.findLastIndex(
    ([, earlier], entry) => entry < position && earlier?.leader !== state.leader,
  )
  return registration[previous + 1]
}

/** Returns the last batch with this offset that a leader had appended by this time. */
function batchAt({ replicas }: PartitionTimeline, offset: number, time: number): BatchCell | undefined {
  return Object.values(replicas)
    .flatMap(({ batches }) => batches)
    .filter(
      batch => batch.isFirstCopy && batch.firstOffset <= offset && batch.lastOffset >= offset && batch.from <= time,
    )
    .sort((a, b) => b.from - a.from)[0]
}

function hasBatchAt({ replicas }: PartitionTimeline, host: string, batch: BatchCell, time: number): boolean {
  const batches = replicas[host]?.batches ?? []
  return batches.some(
    copy => isSameBatch(copy, batch) && copy.from <= time && (copy.gone === null || copy.gone.time > time),
  )
}

interface ReplicaAtTime {
  readonly partition: string
  readonly host: string
  readonly time: number
}

/**
 * Returns steps if the controller had removed the new leader from the ISR, and a truncation of the metadata log then
 * lost that change.
 */
function lostIsrChangeStorySteps(timeline: Timeline, { partition, host, time }: ReplicaAtTime): StoryStep[] {
  const { events, partitions } = timeline
  const electionIndex = events.findIndex(
    event => event.time >= time && event.kind === 'elected' && event.host === host && event.about.includes(partition),
  )
  const causes = electionIndex < 0 ? [] : furtherCauses(timeline, electionIndex)
  const truncation = causes.find(index => events[index]!.code === 'raft-truncate')
  if (truncation === undefined) return []
  const { registration } = partitions[partition]!
  const isrShrink = registration.findLast(([changedAt, state], position) => {
    const before = registration[position - 1]?.[1]
    return (
      changedAt < events[truncation]!.time && before?.isr.includes(host) === true && state?.isr.includes(host) === false
    )
  })
  if (isrShrink === undefined) return []
  const commonFields = { operation: null, source: null, isAdded: true }
  const change = eventAt(timeline, isrShrink[0], { kind: 'isr', partition })
  return [
    {
      code: 'isr-shrunk',
      ...commonFields,
      text: `The controller removes ${host} from the ISR of ${partition}.`,
      time: isrShrink[0],
      event: change,
    },
    {
      code: 'metadata-lost',
      ...commonFields,
      text: `${events[truncation]!.host} ${events[truncation]!.text}: the removal of ${host} from the ISR is lost.`,
      time: events[truncation]!.time,
      event: truncation,
    },
  ]
}
