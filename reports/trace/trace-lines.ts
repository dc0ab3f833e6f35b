/**
 * Writes a trace as JSON Lines, one event on each line. Observations are complete. Long message bodies are shortened: a
 * trace is for reading, not for replay.
 */
import type { Observation } from '../../src/simulator/api/observation.ts'
import { apiName } from '../../src/kafka/protocol/api-keys.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { shortened } from '../../src/base/text/shortened.ts'

/**
 * Longest message body in characters, after FoundationDB's limit for trace events. A body with very many fields is
 * longer.
 */
const LONGEST_BODY = 495

/** Limits for the elements of an array and the characters of a text, tried one after another. */
const LIMITS = [
  { elements: 100, characters: 400 },
  { elements: 8, characters: 100 },
  { elements: 2, characters: 40 },
  { elements: 1, characters: 20 },
] as const

/** Bytes appear as their length and first bytes, bigints as text. */
function plain(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value)
  // The protocol's int64 is a double here, which rounds the largest one up.
  if (value === 2 ** 63) return String(2n ** 63n - 1n)
  if (value instanceof Uint8Array) return `<${value.length} bytes ${Buffer.from(value.subarray(0, 8)).toString('hex')}>`
  return value
}

const observationText = (event: Observation): string => JSON.stringify(event, (_, value: unknown) => plain(value))

interface BodyOptions {
  readonly longest?: number
  /** Gives the value to show for the bytes of a field. */
  readonly bytesAs?: (bytes: Uint8Array, field: string) => unknown
}

/**
 * JSON of a message body. If it is long, arrays keep only their first elements, followed by a text with the number of
 * the others, and texts only their first characters.
 */
export function bodyText(body: unknown, { longest = LONGEST_BODY, bytesAs = plain }: BodyOptions = {}): string {
  let text = ''
  for (const { elements, characters } of LIMITS) {
    const json = JSON.stringify(body, (field, given: unknown) => {
      const value = given instanceof Uint8Array ? bytesAs(given, field) : given
      if (Array.isArray(value) && value.length > elements)
        return [...value.slice(0, elements), `… ${value.length - elements} more`]
      const shown = plain(value)
      return typeof shown === 'string' ? shortened(shown, characters) : shown
    }) as string | undefined
    text = json ?? ''
    if (text.length <= longest) break
  }
  return text
}

export function* traceLines(trace: ColumnarTrace): Generator<string> {
  // A message is written when it is sent and when it arrives. Its text is kept in between.
  const underWay = new Map<unknown, string>()
  for (const event of trace) {
    if (event.type === 'frame') {
      const { frame, ...rest } = event
      const body = underWay.get(frame.body) ?? bodyText(frame.body)
      if (event.kind === 'sent') underWay.set(frame.body, body)
      else if (event.kind !== 'held') underWay.delete(frame.body)
      yield JSON.stringify({
        ...rest,
        api: apiName(frame.apiKey),
        version: frame.apiVersion,
        response: frame.isResponse,
        correlationId: frame.correlationId,
        body,
      })
    } else if (event.type === 'observation') yield JSON.stringify({ ...event, event: observationText(event.event) })
    else yield JSON.stringify(event)
  }
}
