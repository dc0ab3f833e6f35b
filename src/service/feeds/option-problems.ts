/**
 * Validates the `FeedOptions` of a service's definition (see options.ts), such as `ordered` and `limits`. It rejects
 * values that are malformed or would test nothing.
 */
import { shownValue as shown } from '../../base/shown-value.ts'
import { BROKEN_KINDS } from '../../config/feeding.ts'
import { isCount, type Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { routeNames } from '../requests/http-messages.ts'
import { FIRST_ID } from '../side-effects.ts'
import { checkFields } from '../definition/unknown-fields.ts'
import type { FedTopicDefinition } from './definition.ts'
import { bytesOf } from '../../../workloads/user/input/stored-data.ts'
import { hasMagicByte, orderedFeedsOf, orderedRoutesOf, type WithFeeds } from './options.ts'
import { samplePart } from '../../../workloads/user/input/record-parts.ts'
import { USUAL_DAMAGE } from '../../../checkers/exemptions.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'

export const OPTION_FIELDS = ['ordered', 'brokenRecords', 'lateTopics', 'backlog', 'limits', 'conditions']
const MAX_BACKLOG = 10_000
const MAX_WAIT_MS = 3_600_000
/** How many keys are generated to see whether any repeats: about as many as a trial has records. */
const TRIED_KEYS = 60

/** This calls the feeds' functions, so `checkRecords` must have validated them first. */
export function checkFeedOptions(definition: WithFeeds, refuse: Refuse): void {
  const { feeds, ordered = false, brokenRecords = false, lateTopics = [], backlog = 0, limits = {} } = definition
  const names = feeds.map(({ name }) => name)
  // The routes of entities are only known once their steps are generated.
  const routes = [...routeNames(definition.requests ?? []), ...(definition.entities ? orderedRoutesOf(definition) : [])]
  const known = [...names, ...routes]
  if (!isFlagOrSome(ordered, known))
    refuse(`has ordered: ${shown(ordered)}`, `true, or a list of its feeds and routes: ${known.join(', ')}`)
  if (ordered === true && feeds.length === 0)
    refuse('has `ordered: true`, which is about feeds', `name its routes: ordered: ['${routes[0] ?? 'POST /PATH'}']`)
  if (orderedFeedsOf(definition).length > 0 && !orderedFeedsOf(definition).some(repeatsKeys))
    refuse(
      'is `ordered`, but no two records of a feed have the same key',
      'let `key` use the default key, which repeats, and put the id into the value: key: (id, key) => key',
    )
  if (!isFlagOrSome(brokenRecords, BROKEN_KINDS))
    refuse(`has brokenRecords: ${shown(brokenRecords)}`, `true, or a list of: ${BROKEN_KINDS.join(', ')}`)
  if (Array.isArray(brokenRecords) && brokenRecords.includes('magic-byte') && !feeds.some(hasMagicByte))
    refuse("has 'magic-byte' in `brokenRecords`, but no feed with a schema of the registry", 'give a feed its `schema`')
  const hint = `a list of feeds, or of new topics such as { name: 'late', like: '${names[0] ?? 'FEED'}' }`
  if (!Array.isArray(lateTopics)) refuse(`has lateTopics: ${shown(lateTopics)}`, hint)
  for (const late of lateTopics) {
    if (typeof late !== 'string') checkFields(late, ['name', 'like'], ' in `lateTopics`', refuse)
    if (!names.includes(typeof late === 'string' ? late : late.like))
      refuse(`has the late topic ${shown(late)}, which names no feed`, hint)
  }
  if (!isCount(backlog, 0, MAX_BACKLOG))
    refuse(`has backlog: ${shown(backlog)}`, `a number of records, up to ${MAX_BACKLOG}`)
  checkFields(limits, ['waitMs', 'crashes', ...Object.keys(USUAL_DAMAGE)], ' in `limits`', refuse)
  const { waitMs = 1, ...amounts } = limits
  if (
    !isCount(waitMs, 1, MAX_WAIT_MS) ||
    Object.values(amounts).some((one = 0) => one !== Infinity && !isCount(one, 0, Number.MAX_SAFE_INTEGER))
  )
    refuse(`has limits: ${shown(limits)}`, 'whole numbers, such as { waitMs: 10_000, crashes: 0 }')
}

const isFlagOrSome = (value: unknown, known: readonly string[]): boolean =>
  typeof value === 'boolean' || (Array.isArray(value) && value.length > 0 && value.every(one => known.includes(one)))

export function repeatsKeys(feed: FedTopicDefinition): boolean {
  const { key } = feed
  if ((loadedSamplesOf(feed)?.steps.length ?? 0) > 1) return true
  if (key === undefined) return true
  const keys = Array.from({ length: TRIED_KEYS }, (_, n) => samplePart(key, FIRST_ID + n, 'k1')).filter(
    one => one !== null,
  )
  return new Set(keys.map(one => Buffer.from(bytesOf(one)).toString('hex'))).size < keys.length
}
