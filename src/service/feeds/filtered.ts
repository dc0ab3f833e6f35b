/** Validates and applies `filtered`, with which a feed names the records that its service ignores on purpose. */
import { isCount, type Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue } from '../../base/shown-value.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ObservedStep } from '../observation/observation.ts'
import { messageOf } from '../registry/codec.ts'
import type { FedTopicDefinition } from './definition.ts'
import { jsonIn } from './responses.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'

const PREDICATE = "filtered: ({ value }) => value.type === 'ping'"

export function checkFiltered(feed: FedTopicDefinition, refuse: Refuse): void {
  const { name, filtered = [] } = feed
  if (typeof filtered === 'function') return
  const what = `has filtered: ${shownValue(filtered)} for topic '${name}'`
  if (!Array.isArray(filtered))
    refuse(what, `name the ignored records by their samples, as in filtered: [2, 5], or as in ${PREDICATE}`)
  const samples = loadedSamplesOf(feed)?.samples
  if (samples === undefined && filtered.length > 0) refuse(`${what}, which has no samples`, `write ${PREDICATE}`)
  const last = samples?.at(-1)?.number ?? 0
  if (!filtered.every(sample => isCount(sample, 1, last))) refuse(what, `positions of samples, from 1 to ${last}`)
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
