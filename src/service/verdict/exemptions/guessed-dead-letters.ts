/**
 * Checks dead letters when the definition has no `sinks`, so that the dead-letter sinks were guessed. Such a sink
 * excuses a missing result only if the record can be recovered from it. An alert that merely mentions the id leaves the
 * trial unknown.
 */
import { count } from '../../../base/words.ts'
import { type Sinks, withoutCredentials } from '../../definition/sinks.ts'
import type { ObservedStep } from '../../observation/observation.ts'
import { cellsOf, ITEM_SEPARATOR } from '../../observation/rows.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

/** Matches an identifier such as `order-1000002`, a path, or a list of these, but no sentence. */
const isIdentifiers = (text: string): boolean => text.split(ITEM_SEPARATOR).every(item => /^[\w.:/@#-]+$/.test(item))

/** A service may parse a value and serialize it again with other white space. */
const withoutWhitespace = (text: string): string => text.replace(/\s/g, '')

/**
 * Whether the step can be recovered from the side effect, because it holds the id as a field of its own, the step's
 * value, or the record's topic, partition and offset.
 */
function identifiesStep(effect: SideEffect, { id, record, request }: ObservedStep): boolean {
  const fields = [...cellsOf(effect).values()]
  const withId = fields.filter(text => idsIn(text).has(id))
  // If no field shows the id, it was found in encoded bytes, a header, or a key that stands for it.
  if (withId.length === 0 || withId.some(isIdentifiers)) return true
  const value = record?.value ?? request?.body ?? ''
  const ofInput = [...cellsOf({ sink: '', text: '', fields: { value } }).values()]
  const hasValue = withId.some(
    text => ofInput.includes(text) || (value !== '' && withoutWhitespace(text).includes(withoutWhitespace(value))),
  )
  const coordinates = record && [record.topic, String(record.partition), String(record.offset)]
  return hasValue || coordinates?.every(part => fields.includes(part)) === true
}

/** Whether all dead letters of the step only have its id inside a sentence, as a log message does. */
export function isOnlyMentioned(step: CheckedStep, sinks: Sinks): boolean {
  const { deadLetters, deadLetterEffects, results, intermediate } = step
  const substitutes = [...results, ...intermediate].filter(([sink]) => deadLetters.includes(sinks.endpointOf(sink)))
  return ![...deadLetterEffects, ...substitutes].some(([, all]) => all.some(effect => identifiesStep(effect, step)))
}

/** Returns why the trial is unknown if a step without a result is only mentioned in a guessed dead-letter sink. */
export function whyGuessedSinkIsUnsafe({ definition, steps, sinks }: CheckedRun, { lateDeadLetters }: IdExemptions) {
  if (sinks.areDeclared || definition.allowed.includes('never-handled')) return undefined
  const mentioned = steps.filter(
    step => step.outcome === 'dead-lettered' && (lateDeadLetters?.[step.id]?.isMention ?? isOnlyMentioned(step, sinks)),
  )
  const [first] = mentioned
  if (first === undefined) return undefined
  const sink = withoutCredentials(first.deadLetters[0]!)
  return (
    `${count(mentioned.length, 'record')}, such as ${first.id}, got no result, and ${sink} only mentions the id in a ` +
    `sentence. If it holds alerts, add \`sinks: { ${sinks.line(sink, { role: 'bookkeeping' })} }\`. ` +
    `If you can recover a record from it, add \`sinks: { ${sinks.line(sink, { role: 'dead-letter' })} }\``
  )
}
