/** Formats the values of operations compactly for the HTML report. */
import type { Json } from '../../src/history/operation.ts'
import { showScalar } from '../../src/history/scalar-text.ts'

/** Longest text of a value in characters. */
const LONGEST = 300

/**
 * Formats micro-operations as `orders-0 ← 17`, `orders-0@3 = 17` or `orders-0: 3=17 4=18`, and null as an empty string.
 */
export function valueText(value: Json): string {
  if (value === null) return ''
  return cut(Array.isArray(value) ? joined(value as readonly Json[], ', ', microPieces) : piecesOf(value))
}

/** Formats the result of `leader-epochs`, which has `[offset, epoch of the record before, epoch]` for each partition. */
export function epochsText(value: Json): string {
  const changes = Object.entries(Object(value) as Record<string, Json>).map(([partition, list]) => {
    const epochs = [list].flat().map(entry => `epoch ${Object(entry)[2]} from offset ${Object(entry)[0]}`)
    return `${partition}: ${epochs.join(', ')}`
  })
  return cut([changes.join('; ')])
}

/** Consumes only as many pieces as are shown, because a value may have millions of elements. */
export function cut(pieces: Iterable<string>): string {
  let text = ''
  for (const piece of pieces) {
    text += piece
    if (text.length > LONGEST) return `${text.slice(0, LONGEST)}…`
  }
  return text
}

function* microPieces(micro: Json): Generator<string> {
  if (!Array.isArray(micro)) return yield* piecesOf(micro)
  const [f, place, value] = micro as readonly Json[]
  if (f === 'poll') {
    if (typeof place === 'object' && place !== null) yield* polledPieces(place as PolledRecords)
  } else if (f !== 'send' || (typeof place !== 'string' && typeof place !== 'number'))
    yield* joined(micro as readonly Json[], ' ', piecesOf)
  else if (Array.isArray(value)) {
    const [offset, record] = value as readonly Json[]
    yield `${scalarText(place)}${offset === null ? '' : `@${String(offset)}`} = `
    yield* piecesOf(record ?? null)
  } else {
    yield scalarText(place)
    if (value !== undefined) yield* [' ← ', ...piecesOf(value)]
  }
}

interface PolledRecords {
  readonly [partition: string]: readonly (readonly [offset: number, value: Json])[]
}

function* polledPieces(records: PolledRecords): Generator<string> {
  yield* joined(Object.entries(records), '; ', function* ([partition, list]) {
    yield `${showScalar(partition)}: `
    yield* joined(list, ' ', function* ([offset, value]) {
      yield `${offset}=`
      yield* piecesOf(value)
    })
  })
}

/** Formats lists and maps with minimal punctuation, as in `[1 2]` and `{from 3, to 4}`. */
function* piecesOf(value: Json): Generator<string> {
  if (typeof value !== 'object' || value === null) yield scalarText(value)
  else if (Array.isArray(value)) {
    yield '['
    yield* joined(value as readonly Json[], ' ', piecesOf)
    yield ']'
  } else {
    yield '{'
    yield* joined(Object.entries(value), ', ', function* ([name, field]) {
      yield `${showScalar(name)} `
      yield* piecesOf(field as Json)
    })
    yield '}'
  }
}

function* joined<T>(items: Iterable<T>, separator: string, pieces: (item: T) => Iterable<string>): Generator<string> {
  let isFirst = true
  for (const item of items) {
    if (!isFirst) yield separator
    isFirst = false
    yield* pieces(item)
  }
}

const scalarText = (value: Json): string => (typeof value === 'string' ? showScalar(value) : JSON.stringify(value))
