/**
 * Adds to the story what became of a send() with an indefinite error, such as a timeout. The producer cannot know
 * whether the record was stored, but the brokers' logs show it.
 */
import { failedCallText } from '../trace/words/user-calls.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { isSameBatch } from '../trace/timeline/same-batch.ts'
import type { BatchCell, Timeline } from '../trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'

/**
 * Rewrites the step of each such send(). If a leader appended the record and then lost it, a step for the loss follows.
 */
export function withSendOutcomes(steps: readonly StoryStep[], timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  return steps.flatMap((step): StoryStep[] => {
    if (step.code !== 'event' || step.event === null) return [step]
    const { code, fields, text } = timeline.events[step.event]!
    if (code !== 'call-ended' || fields.error === null || fields.definite) return [step]
    const failure = failedCallText(fields.call, fields.error)
    const stored = findStored(step.event, timeline, trace)
    if (stored === undefined) return [step]
    const { partition, host, batch } = stored
    const offsetText = `offset ${batch.firstOffset} of ${partition}`
    const replicas = Object.values(timeline.partitions[partition]!.replicas)
    const isKept = replicas.some(({ batches }) => batches.some(copy => copy.gone === null && isSameBatch(copy, batch)))
    if (isKept)
      // A function as the replacement keeps a `$` in the text from being read as a pattern.
      return [
        { ...step, text: step.text.replace(text, () => `${failure}, although its record is stored at ${offsetText}`) },
      ]
    const { gone } = batch
    if (gone === null || (gone.how !== 'truncated' && gone.how !== 'lost')) return [step]
    const index = timeline.events.findIndex(
      event =>
        event.time === gone.time &&
        event.host === host &&
        event.kind === 'truncated' &&
        event.about.includes(partition),
    )
    const removal = index < 0 ? `loses ${offsetText}` : timeline.events[index]!.text
    return [
      { ...step, text: step.text.replace(text, () => failure) },
      {
        code: 'record-lost',
        text: `${host} ${removal}: the record of this send() was at offset ${batch.firstOffset}, and is lost.`,
        time: gone.time,
        event: index < 0 ? null : index,
        operation: null,
        source: null,
        isAdded: true,
      },
    ]
  })
}

interface StoredSend {
  readonly partition: string
  /** The leader that appended the record. */
  readonly host: string
  readonly batch: BatchCell
}

/** Returns undefined if the event is not the end of a send(), or if its record was never appended. */
function findStored(event: number, { events, partitions }: Timeline, trace: ColumnarTrace): StoredSend | undefined {
  const { row, host, time } = events[event]!
  const ended = trace.at(row)
  if (ended.type !== 'observation' || ended.event.kind !== 'call-ended' || ended.event.call !== 'send') return undefined
  const { id } = ended.event
  for (const begun of events) {
    if (begun.kind !== 'call' || begun.host !== host || begun.time > time) continue
    const traced = trace.at(begun.row)
    if (traced.type !== 'observation' || traced.event.kind !== 'call-begun' || traced.event.id !== id) continue
    const { given: sendArguments } = traced.event
    for (const [partition, { replicas, contents }] of Object.entries(partitions)) {
      const record = recordSentTo(partition, sendArguments)
      if (record === undefined) continue
      const hasRecord = ({ crc }: BatchCell): boolean =>
        contents[crc]?.some(text => text !== null && withoutQuotes(text) === record) === true
      for (const [leader, { batches }] of Object.entries(replicas)) {
        const batch = batches.find(
          copy => copy.isFirstCopy && copy.from >= begun.time && copy.from <= time && hasRecord(copy),
        )
        if (batch !== undefined) return { partition, host: leader, batch }
      }
    }
  }
  return undefined
}

/**
 * Returns the record in the traced arguments of send(), or undefined if it was sent to another topic or partition. For
 * example, `mails, 'k1': 'v7'` gives `k1: v7` for the partition `mails-0`.
 */
export function recordSentTo(partition: string, sendArguments: string): string | undefined {
  const topic = partition.slice(0, partition.lastIndexOf('-'))
  const target = [topic, partition].find(name => sendArguments.startsWith(`${name}, `))
  return target === undefined ? undefined : withoutQuotes(sendArguments.slice(target.length + 2))
}

/** Arguments of calls are traced with quotes around strings, and the records in logs without. */
export const withoutQuotes = (text: string): string => text.replaceAll("'", '')
