/** Validates and applies `filtered` and `deadLettered`, with which a feed names the records that need no result. */
import { shownValue } from '../../../base/text/shown-value.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ObservedStep } from '../../verdict/observation/observation.ts'
import { messageOf } from '../../hosting/registry/codec.ts'
import type { FedTopicDefinition } from './definition.ts'
import { jsonIn } from './responses.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'
import type { Refuse } from '../../../definition/refusal.ts'
import { SELECTOR_EXAMPLE } from '../../../definition/input-schemas.ts'

const FIELDS = ['filtered', 'deadLettered'] as const

/** Whether the records of a feed take different paths through the service, because some of them need no result. */
export const selectsRecords = (feed: FedTopicDefinition | undefined): boolean =>
  FIELDS.some(field => feed?.[field] !== undefined)

export function checkFiltered(feed: FedTopicDefinition, refuse: Refuse): void {
  for (const field of FIELDS) {
    const selector = feed[field] ?? []
    if (typeof selector === 'function') continue
    const what = `has ${field}: ${shownValue(selector)} for topic '${feed.name}'`
    const samples = loadedSamplesOf(feed)?.samples
    if (samples === undefined && selector.length > 0)
      refuse(`${what}, which has no samples`, `write ${field}: ${SELECTOR_EXAMPLE}`)
    const last = samples?.at(-1)?.number ?? 0
    if (!selector.every(sample => Number.isInteger(sample) && sample >= 1 && sample <= last))
      refuse(what, `positions of samples, from 1 to ${last}`)
  }
}

/** @throws TrialError('config') if the user's function throws */
export function selectionOf(
  feed: FedTopicDefinition | undefined,
  step: ObservedStep,
): Pick<ObservedStep, 'mayBeFiltered' | 'needsDeadLetter'> {
  if (feed === undefined) return {}
  if (!isSelected(feed, 'deadLettered', step)) return isSelected(feed, 'filtered', step) ? { mayBeFiltered: true } : {}
  // A variant may have changed the very field for which the service rejects the sample.
  return step.isVaried ? { mayBeFiltered: true } : { mayBeFiltered: true, needsDeadLetter: true }
}

function isSelected(feed: FedTopicDefinition, field: (typeof FIELDS)[number], step: ObservedStep): boolean {
  const selector = feed[field] ?? []
  const { id, sample, record, key = null, headers = {}, checks } = step
  if (typeof selector !== 'function') return sample !== undefined && selector.includes(sample)
  // The function need not expect the broken records that a trial adds.
  if (record === undefined || checks !== 'all') return false
  const text = record.value ?? null
  try {
    return Boolean(selector({ key, value: text === null ? null : (jsonIn(text) ?? text), headers }))
  } catch (error) {
    const message = `\`${field}\` of topic '${feed.name}' has thrown for record ${id}: ${messageOf(error)}`
    throw new TrialError('config', message, 'let it return true or false for each record of the feed')
  }
}
