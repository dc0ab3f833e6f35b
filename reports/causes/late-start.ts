/** Detects a consumer that skipped an uncommitted record because it started at a later offset. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { holds } from '../story/find-subject.ts'
import { topicOf } from '../story/leader-appends.ts'
import { commitAfter } from '../story/service-commits.ts'
import { stepAt } from '../story/story.ts'
import { isHarness } from '../story/telling-events.ts'
import { type Act, factsOf, isSameProcess } from '../story/user-facts.ts'
import { claim } from './proofs.ts'
import type { FoundCause, Scene } from './scene.ts'

/** Lists the times when a process of the service started to read this partition without using a committed offset. */
function startsIn(partition: string, { timeline, trace }: Scene) {
  const unasked = factsOf('service-begins-at-end', 'note', timeline, trace)
    .filter(({ data }) => data.partition === partition)
    .map(fact => ({ ...fact, beganAt: fact.data.offset, why: 'without asking for the committed offset' }))
  const resets = factsOf('client-position-reset', 'polled', timeline, trace)
    .filter(({ data }) => data.reason === 'initial' && partitionName(data.topic, data.partition) === partition)
    .map(fact => ({ ...fact, beganAt: fact.data.to, why: 'because its group had no committed offset' }))
  return [...unasked, ...resets].filter(({ event }) => !isHarness(event.host))
}

export function lateStart(record: { id: number; partition: string; offset: number }, scene: Scene): FoundCause[] {
  const { id, partition, offset } = record
  const { reads, timeline, trace } = scene
  const starts = startsIn(partition, scene)
  const own = reads.filter(read => holds(read, record))
  const start = starts.find(({ beganAt, index }) => beganAt > offset && own.every(read => read.index < index))
  if (start === undefined || own.some(read => commitAfter(read, record, timeline, trace) !== undefined)) return []
  // One program may follow the end of a topic on purpose, while another one has lost the record.
  const hasOtherReader = reads.some(
    ({ data, event }) =>
      data.partitions.some(one => partitionName(one.topic, one.partition) === partition) &&
      !starts.some(other => other.event.host === event.host),
  )
  if (hasOtherReader) return []
  const { beganAt, why, index, event } = start
  const text = (verb: string): string =>
    `${scene.nameOf(event.host)} ${verb} to read ${partition} at offset ${beganAt}, after record ${id}, ${why}.`
  return [
    claim(
      causeOf('begins-at-end', text('began'), { id, partition, offset, beganAt }),
      stepAt({ code: 'cause' }, text('begins'), index, event),
    ),
  ]
}

/** Looks up why a process that asked for its group's offset got none that it could use. */
export function whyAtEnd(start: Act, partition: string, beganAt: number, { timeline, trace, programs }: Scene) {
  const { event } = start
  const began = `so the service began at the end, offset ${beganAt}`
  if (event.code === 'client-position-reset' && event.fields.reason === 'out-of-range')
    return { text: `Its offset ${event.fields.from} in ${partition} was out of range, ${began}.` }
  const joins = factsOf('service-joins', 'call', timeline, trace).filter(
    one => one.index < start.index && (one.data.topics?.includes(topicOf({ partition })) ?? true),
  )
  const group = joins.findLast(one => isSameProcess(one, start))?.data.groupId
  const former = joins.filter(
    one => !isSameProcess(one, start) && programs?.get(one.event.host) === programs?.get(event.host),
  )
  if (group !== undefined && former.length > 0 && former.every(({ data }) => data.groupId !== group))
    return {
      text: `Each process joins a group of its own, such as ${group}. It has no offset in ${partition}, ${began}.`,
      fix:
        'Give all processes of the service the same `groupId`, which stays the same across restarts. Begin at the ' +
        'earliest offset if the group has none.',
    }
  // If an offset is out of range, kafkajs commits a negative one, and then asks for the group's offset again.
  const commits = (timeline.groups[group ?? '']?.committed[partition] ?? []).filter(([time]) => time < event.time)
  const offset = commits.findLast(([, committed]) => committed !== null && committed.offset >= 0)?.[1]?.offset
  if (offset !== undefined) {
    const isRemoved = Object.values(timeline.partitions[partition]?.replicas ?? {}).some(({ logStart }) =>
      logStart.some(([time, first]) => time < event.time && first > offset),
    )
    const what =
      commits.at(-1)![1] === null ? 'had expired or was deleted' : isRemoved ? 'was out of range' : 'was not used'
    return { text: `The offset ${offset} that the group had committed in ${partition} ${what}, ${began}.` }
  }
  return {
    text:
      `The group had committed nothing in ${partition}, ${began}. Until its first commit there, each restart of the ` +
      'consumer skips what waits or has failed.',
  }
}
