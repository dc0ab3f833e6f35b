/** The file of a run folder from which `trial trace` prints. The trace itself lacks the ends of long messages. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { type DescribedEvent, describedEvents } from '../../../reports/trace/words/described-events.ts'
import type { TracedRun } from '../failure-report.ts'

export const EVENTS_FILE = 'events.jsonl.gz'
const HEADER = JSON.stringify({ format: 1 })
const NEWLINE = 10

export function* eventLines({ trace, result }: Pick<TracedRun, 'trace' | 'result'>): Generator<string> {
  yield HEADER
  for (const event of describedEvents(trace, result.faults, true)) yield JSON.stringify(event)
}

/** @returns undefined if the file is missing, damaged or of another format, so that the run has to be repeated */
export function storedEvents(folder: string): DescribedEvent[] | undefined {
  try {
    // All lines together may exceed the longest string of Node.
    const bytes = gunzipSync(readFileSync(join(folder, EVENTS_FILE)))
    if (bytes.toString('utf8', 0, HEADER.length + 1) !== `${HEADER}\n`) return undefined
    const events: DescribedEvent[] = []
    let start = HEADER.length + 1
    for (let end = bytes.indexOf(NEWLINE, start); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      events.push(JSON.parse(bytes.toString('utf8', start, end)) as DescribedEvent)
      start = end + 1
    }
    return events
  } catch {
    return undefined
  }
}
