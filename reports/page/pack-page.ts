/** Packs what the script of the page needs, as `packed.ts` describes it. */
import { gzipSync } from 'node:zlib'
import { codeOf } from '../../src/base/text/plain-text.ts'
import type { ShownEvent } from '../trace/timeline/timeline.ts'
import { Latencies } from '../history/latencies.ts'
import { type HostLabels, labelled } from '../host-labels.ts'
import { withHeldRequests } from './held-requests.ts'
import { BODIES_PER_LINE, pack } from './packed.ts'
import type { PageContents, PageData, PageLists } from './page-data.ts'
import type { PackedRun } from './render-page.ts'
import { thinRun } from './thin-run.ts'
import { weighMessages } from './weigh-messages.ts'

/** The text of the message that was sent at a row of the trace. */
export type BodyOf = (row: number, isOfStep: boolean) => string

/** A run with more messages than this has only the bodies of those that matter. */
const MAX_BODIES = 20_000

export const listsOf = ({ input, user, operations, timeline }: PageData): PageLists => ({
  input,
  log: user?.log,
  rows: user?.rows,
  calls: user?.calls,
  latencies: () => new Latencies(operations, timeline?.faults),
})

export function packPage(page: PageData, bodyOf: BodyOf, labels?: HostLabels): PackedRun {
  if (page.timeline === null) return { data: packed({ ...page, messageWeights: [] }), bodies: '', lists: {} }
  const { story } = page
  const { timeline, details } = withHeldRequests(page.timeline, page.details ?? [])
  // Events weigh 0 to 2, and events of the story 3. `weighMessages` gives the messages that led to an event its weight.
  const eventWeights = Uint8Array.from(timeline.events, ({ weight }) => weight)
  for (const { event } of story) if (event !== null) eventWeights[event] = 3
  const allWeights = weighMessages(timeline, eventWeights)
  for (const message of details.flatMap(({ messages }) => messages)) allWeights[message] = 3
  const run = thinRun({ timeline, story, details, weights: allWeights })
  const { omittedMessages, weights } = run
  const { row, length } = run.timeline.messages
  const least = length > MAX_BODIES ? 2 : 0
  const contents: PageContents = {
    ...page,
    timeline: run.timeline,
    story: run.story,
    ...(page.details && { details: run.details ?? [] }),
    omittedMessages,
    messageWeights: weights,
  }
  return {
    data: packed(
      labelled({ ...contents, timeline: { ...run.timeline, events: run.timeline.events.map(shownPart) } }, labels),
    ),
    lists: labelled(listsOf(page), labels),
    bodies: packedBodies(length, index => (weights[index]! >= least ? bodyOf(row[index]!, weights[index] === 3) : '')),
  }
}

/** Drops the event's `fields`, which may hold whole records. */
function shownPart({ time, host, kind, weight, text, label, about, row, message, source }: ShownEvent): ShownEvent {
  return { time, host, kind, weight, text, label, about, row, message, source }
}

function packedBodies(length: number, bodyAt: (index: number) => string): string {
  const lines: string[] = []
  for (let from = 0; from < length; from += BODIES_PER_LINE) {
    const count = Math.min(BODIES_PER_LINE, length - from)
    const bodies = Array.from({ length: count }, (_, place) => bodyAt(from + place))
    lines.push(bodies.every(body => body === '') ? '' : packed(bodies))
  }
  return lines.join('\n')
}

/**
 * These characters are invisible in HTML, and some reorder the text around them. JSON escapes other control characters.
 */
const INVISIBLE = /[\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g

function packed(value: unknown): string {
  // The additional backslash keeps the code of the character as text.
  const json = JSON.stringify(pack(value)).replace(INVISIBLE, character => `\\${codeOf(character)}`)
  const zipped = gzipSync(json, { level: 9 })
  // Byte 9 of the gzip header names the operating system. Overwrite it, so that a run gives the same bytes everywhere.
  zipped[9] = 255
  return zipped.toString('base64')
}
