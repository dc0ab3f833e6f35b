/**
 * Summarizes where a run diverges from its reference run, which has the same input and no faults. Long statements are
 * shortened here, because the story shows them in full.
 */
import { shownWithin } from '../trace/words/phrases.ts'
import { type ResultDifference, resultOf, tokensOf } from '../story/compare-runs.ts'
import type { FirstDifference } from '../story/first-difference.ts'
import { verbOf } from '../story/service-queries.ts'
import { isSameProcess } from '../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, type ServiceLog, soleInputOf } from '../story/attempt-log.ts'
import { sinksWritten } from '../story/row-match.ts'

const LONGEST = 140
const MAX_VALUES = 4
const REFERENCE = 'a serial run without faults'

export const quoted = (text: string): string => `\`${shownWithin(text.replace(/\s+/g, ' '), LONGEST)}\``

/** Returns a phrase such as `the UPDATE of table stock (main.js:11)`. */
export function nameOfWrite(write: ServiceAttempt): string {
  const { kind, detail, query, event } = write
  const sinks = sinksWritten(write)
  const ofStatement =
    query && (sinks.length > 1 ? `write to ${sinks.join(' and ')}` : `${verbOf(query.data)} of ${sinks[0]}`)
  return `the ${ofStatement ?? `${kind} ${detail}`}${event.source ? ` (${event.source})` : ''}`
}

/** Formats a result for a sentence, and removes PostgreSQL's command tag `SELECT 1` before a single row. */
export function shownResult(attempt: ServiceAttempt): string {
  const result = resultOf(attempt).replace(/^SELECT 1 /, '')
  return result === 'SELECT 0' ? 'no row' : attempt.result === undefined || attempt.error ? result : quoted(result)
}

export function differenceText(difference: FirstDifference, log: ServiceLog): string {
  const { reason } = difference
  const start = deliveryText(difference, log) + (reason ? reasonText(reason) : '')
  return start + effectText(difference, log) + earlierText(difference)
}

function deliveryText({ input, delivery }: FirstDifference, { deliveries }: ServiceLog): string {
  if (delivery?.previousDelivery !== undefined) return `When ${input.name} came again, `
  const repeated = deliveries.find(
    ({ start, previousDelivery }) => start === delivery?.start && previousDelivery,
  )?.input
  return `For ${input.name}${repeated ? `, which came in one batch with the redelivered ${repeated.name}` : ''}, `
}

function reasonText({ attempt, reference, racingWrite }: ResultDifference): string {
  const what = attempt.query ? quoted(attempt.contents[0]!) : `the ${attempt.kind} ${attempt.detail}`
  const got = `${what} ${attempt.result === undefined || attempt.error ? 'got' : 'returned'} ${shownResult(attempt)}.`
  if (reference === undefined) return `${got} Then `
  const write = racingWrite?.own ?? racingWrite?.reference
  const whose = write && soleInputOf(write)
  const of =
    whose && (attempt.deliveries.some(({ input }) => input.id === whose.id) ? ' for this record' : ` for ${whose.name}`)
  const because =
    write &&
    `, because ${nameOfWrite(write)}${of ?? ''} ${racingWrite!.isVisible ? 'has not run' : 'is committed'} by then`
  return `${got} In ${REFERENCE} it returns ${shownResult(reference)}${because ?? ''}. Then `
}

/** The writes of a run that are of the same kind as the one that differs, and for the same record. */
export const writesLike = ({ write, input: { id } }: FirstDifference, { attempts }: ServiceLog): ServiceAttempt[] =>
  attempts.filter(
    one =>
      one.isWrite &&
      one.writeKind === write.writeKind &&
      (one.ids.includes(id) || one.deliveries.some(({ input }) => input.id === id)),
  )

/** Finds an attempt at the missing write that had no effect, if the run has one. */
export const ineffectiveWrite = (difference: FirstDifference, log: ServiceLog): ServiceAttempt | undefined =>
  difference.kind === 'missing' ? writesLike(difference, log).findLast(one => !mayHaveWritten(one)) : undefined

/** Whether the attempt precedes the redelivery that lacks the write. Its failure then does not explain the loss. */
export const isBeforeRedelivery = (attempt: ServiceAttempt, { delivery }: FirstDifference): boolean =>
  delivery?.previousDelivery !== undefined && attempt.index < delivery.start.index

/** Describes a write that failed in an earlier delivery, and that the last delivery lacks for no visible reason. */
function notRepeatedText(
  failed: ServiceAttempt,
  { write, delivery }: FirstDifference,
  { attempts }: ServiceLog,
): string {
  const isSilent =
    isSameProcess(failed, delivery!.start) && !attempts.some(({ deliveries }) => deliveries.includes(delivery!))
  const hint = isSilent
    ? ' The same process got the record both times, and made no request for it the second time.'
    : ''
  const outcome = failed.error === undefined ? 'had no effect' : `got ${failed.error}`
  return `${nameOfWrite(write)} was not repeated, although the earlier attempt ${outcome}.${hint}`
}

function effectText(difference: FirstDifference, log: ServiceLog): string {
  const { kind, write, counterpart, reason, overwritten } = difference
  const there = reason?.reference === undefined ? `in ${REFERENCE}` : 'there'
  const [name, other] = [nameOfWrite(write), overwritten && (soleInputOf(overwritten)?.name ?? 'another record')]
  const ineffective = ineffectiveWrite(difference, log)
  if (ineffective && !isBeforeRedelivery(ineffective, difference)) return `${name} had no effect, unlike ${there}.`
  if (ineffective && reason === undefined) return notRepeatedText(ineffective, difference, log)
  // A request that a fault dropped leaves no event. We say that the service chose to skip the write only if it had
  // received a different result before.
  if (kind === 'missing' && reason === undefined) return `${name} is missing. The service makes it ${there}.`
  if (kind === 'missing') return `the service left out ${name}, which it makes ${there}.`
  if (kind === 'late') return `${name} came after the write for ${other}, and replaced it. It comes first ${there}.`
  if (counterpart === undefined) return `the service made ${name}, which it does not make ${there}.`
  const [own, usual] = changedValues(write, counterpart)
  if (kind === 'changed') {
    const origin = reason ? '' : ' No response that the service got for this record differs.'
    return `${name} had ${own}, and not ${usual} as ${there}.${origin}`
  }
  const values = own === '' ? '' : `, now with ${own} instead of ${usual}`
  return `the service made ${name} a second time${values}${other ? `, after ${other} had changed the row` : ''}.`
}

/** Returns the values in which two executions of a statement differ, or both statements if they differ too much. */
function changedValues(write: ServiceAttempt, other: ServiceAttempt): readonly [string, string] {
  const texts = [write, other].map(({ contents }) => contents.join(', '))
  const [own = [], usual = []] = texts.map(tokensOf)
  const indices = [...own.keys()].filter(at => own[at] !== usual[at])
  if (own.length !== usual.length || indices.length > MAX_VALUES) return [quoted(texts[0]!), quoted(texts[1]!)]
  return [indices.map(at => quoted(own[at]!)).join(', '), indices.map(at => quoted(usual[at]!)).join(', ')]
}

/**
 * Mentions a write that only an earlier delivery made. If two deliveries take different branches, both leave writes.
 */
function earlierText({ input, delivery, comparison, write, reason }: FirstDifference): string {
  const writes = comparison.attemptsFor(input.id).filter(one => one.isWrite && one.index < (delivery?.start.index ?? 0))
  const isRepeated = ({ signature }: ServiceAttempt): boolean =>
    signature === write.signature ||
    comparison.attemptsFor(input.id).some(one => one.signature === signature && one.deliveries.includes(delivery!))
  const earlier = writes.findLast(one => mayHaveWritten(one) && !isRepeated(one) && one !== reason?.racingWrite?.own)
  return earlier && delivery?.previousDelivery ? ` An earlier delivery of it had made ${nameOfWrite(earlier)}.` : ''
}
