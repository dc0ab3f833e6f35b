/**
 * Builds the first steps in the story of a user's code, which show the records and requests that the failure is about.
 */
import { type PartitionOffset, containsRecord } from './find-subject.ts'
import { followedIds, mostInputs } from './finding-fields.ts'
import { type StoryStep, untimedStep } from './story.ts'
import { namedRecords } from './finding-events.ts'
import { short, type UserRun } from './action.ts'
import { clientActivity } from './observed-events.ts'
import { isHarness } from './host-names.ts'

/** A record or an HTTP request that the trial has sent to the user's code. */
export interface SentInput {
  /** The id as the user's code sees it. */
  readonly id: number
  readonly isRequest: boolean
  /** The key of a record that has one, as a text. */
  readonly key?: string
  /** Whether the record is a tombstone or has a malformed value. */
  readonly isBroken?: true
  /** The topic or HTTP route, with the key and the value. */
  readonly text: string
  readonly host: string
  readonly time: number
  /** The index of its invocation in the history. */
  readonly operation: number
  /** The record's partition and offset. It is null for a request, and if no client learned the offset. */
  readonly record: PartitionOffset | null
}

/** Returns the steps in which the trial sends the records that the finding names. */
export function sentStorySteps(run: UserRun): StoryStep[] {
  const { finding, inputs = [] } = run
  const ids = followedIds(finding, run.causes?.[0]?.cause)
  const records = ids.length > 0 ? [] : namedRecords(run)
  // The finding may name a copy that a retry has appended, which has the same contents.
  const keyOf = ({ partition, offset }: PartitionOffset): string =>
    `${partition} ${run.timeline.partitions[partition]?.records[offset] ?? offset}`
  const isAt = ({ record }: SentInput): boolean =>
    records.some(({ partition, offset }) => partition === record?.partition && offset === record.offset)
  const isCopied = ({ record }: SentInput): boolean => record !== null && records.map(keyOf).includes(keyOf(record))
  // The step of a read shows the contents.
  const { polls } = clientActivity(run.timeline, run.trace)
  const isRead = (record: PartitionOffset | null): boolean =>
    record !== null && polls.some(poll => containsRecord(poll, record) && !isHarness(poll.event.host))
  const isNamed = ids.length > 0 ? ({ id }: SentInput) => ids.includes(String(id)) : inputs.some(isAt) ? isAt : isCopied
  // The plan may have a placeholder where the record has a value.
  const destination = ({ record, text }: SentInput): string => {
    const stored = record && run.timeline.partitions[record.partition]?.records[record.offset]
    if (isRead(record)) return `${record!.partition}.`
    return stored ? `${record.partition}: \`${short(stored)}\`.` : short(text)
  }
  return inputs
    .filter(input => !input.isRequest && isNamed(input))
    .slice(0, mostInputs(finding))
    .map(input => {
      const { id, host, time, operation } = input
      const text = `${host} sends record ${id} to ${destination(input)}`
      return { ...untimedStep({ code: 'sent' }, text), host, time, operation }
    })
}
