/**
 * Builds story steps for a record that is in a topic several times: who sent it again, and where each copy is stored.
 */
import { stepAt } from './story.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { appendStorySteps } from './append-steps.ts'
import { recordSentTo, withoutQuotes } from './send-outcomes.ts'
import type { PartitionOffset, SubjectRecord } from './find-subject.ts'
import { topicOf } from './leader-appends.ts'
import { Priority } from './priority.ts'
import type { RankedStep, UserRun } from './user-steps.ts'

/** More identical records than this suggest a value that all records share, rather than duplicates. */
const MAX_COPIES = 3
const RESEND_TEXT = ' again, in a new call: idempotence covers only the retries of the producer itself'

export function repeatedRecordStorySteps(subject: SubjectRecord, record: PartitionOffset, run: UserRun): RankedStep[] {
  const { timeline, trace, nameOf } = run
  const copies = copiesOf(record, timeline)
  if (copies.length === 0 || copies.length >= MAX_COPIES) return []
  const again = { ...subject, name: `${subject.name} again`, isNamedByOffset: false }
  const appended = copies.flatMap(copy => appendStorySteps(again, copy, timeline))
  const sendIndices = sendsOf(record, timeline, trace).slice(0, MAX_COPIES)
  const sends = sendIndices.map((index, nth) => {
    const event = timeline.events[index]!
    const text = `${nameOf(event.host)} sends ${subject.name}${nth === 0 ? '' : RESEND_TEXT}.`
    return stepAt({ code: 'sent', isRepeat: nth > 0 }, text, index, event)
  })
  return [...appended, ...sends].map(step => ({ step, priority: Priority.DuplicateRecord }))
}

/** Returns the other records of the topic that have the same key and value. */
export function copiesOf({ partition, offset }: PartitionOffset, { partitions }: Timeline): PartitionOffset[] {
  const text = partitions[partition]?.records[offset]
  if (text === undefined) return []
  return Object.entries(partitions).flatMap(([name, { records }]) =>
    topicOf({ partition: name }) !== topicOf({ partition })
      ? []
      : Object.entries(records)
          .filter(([otherOffset, other]) => other === text && !(name === partition && Number(otherOffset) === offset))
          .map(([otherOffset]) => ({ partition: name, offset: Number(otherOffset) })),
  )
}

/** Returns the indices of the events in which the user's code called send() for the record. */
function sendsOf(
  { partition, offset }: PartitionOffset,
  { events, partitions }: Timeline,
  trace: ColumnarTrace,
): number[] {
  const text = withoutQuotes(partitions[partition]!.records[offset]!)
  return events.flatMap((event, index) => {
    const begun = event.kind === 'call' ? trace.at(event.row) : undefined
    const isSend = begun?.type === 'observation' && begun.event.kind === 'call-begun' && begun.event.call === 'send'
    return isSend && recordSentTo(partition, (begun.event as { readonly given: string }).given) === text ? [index] : []
  })
}
