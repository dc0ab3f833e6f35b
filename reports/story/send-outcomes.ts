/**
 * Adds to the story what became of a send() with an indefinite error, such as a timeout. The producer cannot know
 * whether the record was stored, but the brokers' logs show it.
 */
import { failedCallText } from '../trace/words/user-calls.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { isSameBatch } from '../trace/timeline/same-batch.ts'
import type { BatchCell, Timeline } from '../trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'

export function withSendOutcomes(steps: readonly StoryStep[], timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  return steps.flatMap((step): StoryStep[] => {
    if (step.code !== 'event' || step.event === null) return [step]
    const { code, fields, text } = timeline.events[step.event]!
    if (code !== 'call-ended' || fields.error === null || fields.definite) return [step]
    const failure = failedCallText(fields.call, fields.error)
    const stored = storedBy(step.event, timeline, trace)
    if (stored === undefined) return [step]
    const { partition, host, batch } = stored
    const place = `offset ${batch.firstOffset} of ${partition}`
    const replicas = Object.values(timeline.partitions[partition]!.replicas)
    const isKept = replicas.some(({ batches }) => batches.some(one => one.gone === null && isSameBatch(one, batch)))
    if (isKept)
      return [{ ...step, text: step.text.replace(text, () => `${failure}, although its record is stored at ${place}`) }]
    const { gone } = batch
    if (gone === null || (gone.how !== 'truncated' && gone.how !== 'lost')) return [step]
    const event = timeline.events.findIndex(
      one => one.time === gone.time && one.host === host && one.kind === 'truncated' && one.about.includes(partition),
    )
    const why = event < 0 ? `loses ${place}` : timeline.events[event]!.text
    return [
      { ...step, text: step.text.replace(text, () => failure) },
      {
        code: 'record-lost',
        text: `${host} ${why}: the record of this send() was at offset ${batch.firstOffset}, and is lost.`,
        time: gone.time,
        event: event < 0 ? null : event,
        operation: null,
        source: null,
        isAdded: true,
      },
    ]
  })
}

interface Stored {
  readonly partition: string
  /** The leader that appended the record. */
  readonly host: string
  readonly batch: BatchCell
}

/** Returns undefined if the event is not the end of a send(), or if its record was never appended. */
function storedBy(event: number, { events, partitions }: Timeline, trace: ColumnarTrace): Stored | undefined {
  const { row, host, time } = events[event]!
  const ended = trace.at(row)
  if (ended.type !== 'observation' || ended.event.kind !== 'call-ended' || ended.event.call !== 'send') return undefined
  const { id } = ended.event
  for (const begun of events) {
    if (begun.kind !== 'call' || begun.host !== host || begun.time > time) continue
    const traced = trace.at(begun.row)
    if (traced.type !== 'observation' || traced.event.kind !== 'call-begun' || traced.event.id !== id) continue
    const { given } = traced.event
    for (const [partition, { replicas, contents }] of Object.entries(partitions)) {
      const record = recordSentTo(partition, given)
      if (record === undefined) continue
      const holds = ({ crc }: BatchCell): boolean =>
        contents[crc]?.some(text => text !== null && withoutQuotes(text) === record) === true
      for (const [writer, { batches }] of Object.entries(replicas)) {
        const batch = batches.find(one => one.isFirstCopy && one.from >= begun.time && one.from <= time && holds(one))
        if (batch !== undefined) return { partition, host: writer, batch }
      }
    }
  }
  return undefined
}

/** Returns the record that was passed to send(), without quotes, or undefined if it was sent elsewhere. */
export function recordSentTo(partition: string, given: string): string | undefined {
  const topic = partition.slice(0, partition.lastIndexOf('-'))
  const target = [topic, partition].find(name => given.startsWith(`${name}, `))
  return target === undefined ? undefined : withoutQuotes(given.slice(target.length + 2))
}

/** Arguments of calls are traced with quotes around strings, and the records in logs without. */
export const withoutQuotes = (text: string): string => text.replaceAll("'", '')
