/** Validates and applies `filtered`, with which a feed names the records that its service ignores on purpose. */
import { shownValue } from '../../../base/text/shown-value.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ObservedStep } from '../../verdict/observation/observation.ts'
import { messageOf } from '../../hosting/registry/codec.ts'
import type { FedTopicDefinition } from './definition.ts'
import { jsonIn } from './responses.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'
import type { Refuse } from '../../../definition/refusal.ts'
import { FILTER_EXAMPLE } from '../../../definition/input-schemas.ts'

export function checkFiltered(feed: FedTopicDefinition, refuse: Refuse): void {
  const { name, filtered = [] } = feed
  if (typeof filtered === 'function') return
  const what = `has filtered: ${shownValue(filtered)} for topic '${name}'`
  const samples = loadedSamplesOf(feed)?.samples
  if (samples === undefined && filtered.length > 0) refuse(`${what}, which has no samples`, `write ${FILTER_EXAMPLE}`)
  const last = samples?.at(-1)?.number ?? 0
  if (!filtered.every(sample => Number.isInteger(sample) && sample >= 1 && sample <= last))
    refuse(what, `positions of samples, from 1 to ${last}`)
}

/** @throws TrialError('config') if the user's function throws */
export function isFiltered({ name, filtered = [] }: FedTopicDefinition, step: ObservedStep): boolean {
  const { id, sample, record, key = null, headers = {}, checks } = step
  if (typeof filtered !== 'function') return sample !== undefined && filtered.includes(sample)
  // The function need not expect the broken records that a trial adds.
  if (record === undefined || checks !== 'all') return false
  const text = record.value?.replace(`${id} in `, '') ?? null
  try {
    return Boolean(filtered({ key, value: text === null ? null : (jsonIn(text) ?? text), headers }))
  } catch (error) {
    const message = `\`filtered\` of topic '${name}' has thrown for record ${id}: ${messageOf(error)}`
    throw new TrialError('config', message, 'let it return true or false for each record of the feed')
  }
}
