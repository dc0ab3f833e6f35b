/** Describes a request of the user's code, and what the server did with it. */
import { count } from '../../src/base/words.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { offsets, shownWithin } from '../trace/words/phrases.ts'
import { isRepeated, producerText } from '../story/leader-appends.ts'
import { changesNothing, rowsChanged } from '../story/service-queries.ts'
import { isOfSession, type UserRequest } from './effects.ts'
import { type BrokerAction, isMistakenForDuplicate } from './sends.ts'
import { rowsIn } from './values.ts'

const LONGEST = 140
const LONGEST_RECORD = 80
const UUID = /\b([\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}\b/gi

/** The first part of a UUID is enough to recognize it. */
const short = (text: string, longest = LONGEST): string =>
  shownWithin(text.replace(/\s+/g, ' ').trim().replace(UUID, '$1…'), longest)

function recordsText(records: readonly string[], value: string | undefined): string {
  const own = records.find(text => value !== undefined && hasName(text, value)) ?? records[0] ?? ''
  const text = `\`${short(own, LONGEST_RECORD)}\``
  return records.length > 1 ? `${text} and ${count(records.length - 1, 'more record')}` : text
}

/**
 * Returns the words after the name of the process, such as `runs DELETE FROM jobs, which changes 1 row`.
 * @param value the value that links the request to the chain, which a long text would hide
 */
export function requestText(request: UserRequest, value: string | undefined): string {
  const { send, attempt, given, got } = request
  if (send !== undefined) return `sends ${recordsText(send.records, value)} to ${send.target}`
  const shown = (text: string): string => {
    const isHidden = value !== undefined && hasName(text, value) && !short(text).includes(short(value))
    return `${short(text)}${isHidden ? ` (with ${short(value)})` : ''}`
  }
  if (request.kind === 'call') {
    const call = `calls ${attempt!.template} ${shown(given)}`
    return attempt!.result === undefined || request.error !== undefined
      ? `${call}, but gets ${request.error ?? 'no response'}`
      : `${call} → ${shown(got)}`
  }
  const statement = `runs \`${shown(given)}\``
  if (request.error !== undefined) return `${statement}, but gets the error ${short(request.error)}`
  if (request.ended === undefined) return `${statement}, but gets no response`
  if (given.toUpperCase().startsWith(got) && isOfSession(request)) return statement
  const changed =
    attempt?.query && request.writes.length > 0 ? (rowsChanged(attempt.query) ?? insertedRows(got)) : undefined
  const hasRows = got.includes('{')
  const rows = rowsText(got, value)
  const result = changed === undefined || hasRows ? ` → ${shown(rows)}` : `, which changes ${count(changed, 'row')}`
  // The outcome of the transaction decides whether the write counts.
  const isUndone = attempt?.outcome !== undefined && attempt.isWrite && changed !== 0 && !changesNothing(attempt.query!)
  return `${statement}${result}${isUndone ? `, but ${attempt.outcome}` : ''}`
}

/** Of many long rows, only that with the value matters. */
function rowsText(response: string, value: string | undefined): string {
  const rows = rowsIn(response)
  const own = rows.find(row => value !== undefined && hasName(row, value))
  return own !== undefined && rows.length > 1 && response.length > LONGEST
    ? `${rows.length} rows, among them ${own}`
    : response.replace(/^SELECT 0$/, 'no row').replace(/^SELECT [1-3] (?=\{)/, '')
}

const insertedRows = (response: string): number | undefined =>
  response.startsWith('INSERT ') ? Number(response.split(' ')[2]) : undefined

const TRANSACTIONS: Partial<Record<BrokerAction['fate'], string>> = {
  aborted: ', in a transaction that is aborted',
  open: ', in a transaction that is never committed',
}

/** Returns a sentence about what the leader did with a send that it has accepted. */
export function brokerText(request: UserRequest, timeline: Timeline): string {
  const { event, records, fate } = request.send!.action!
  const [first, last] = [records[0]!, records.at(-1)!]
  const it = request.send!.records.length > 1 ? 'them' : 'it'
  const where = offsets(first.offset, last.offset)
  // The sequence numbers show why an idempotent producer has not prevented a second copy.
  const producer = isRepeated(first, timeline) ? producerText(first) : ''
  if (fate !== 'duplicate') return `${event.host} appends ${it} at ${where}${producer}${TRANSACTIONS[fate] ?? ''}`
  const other = isMistakenForDuplicate(request) ? `, which has \`${short(first.text, LONGEST_RECORD)}\`` : ''
  const earlier = `${where}${producerText(first)}${other}`
  return `${event.host} does not append ${it}, but takes ${it} for a duplicate of ${earlier}`
}
