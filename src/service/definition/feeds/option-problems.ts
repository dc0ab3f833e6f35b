/**
 * Validates the `FeedOptions` of a service's definition (see options.ts), such as `ordered` and `limits`. It rejects
 * values that name nothing or would test nothing.
 */
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import { routeNames } from '../../hosting/requests/http-messages.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { FedTopicDefinition } from './definition.ts'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import { hasMagicByte, orderedFeedsOf, orderedRoutesOf, type WithFeeds } from './options.ts'
import { samplePart } from '../../../../workloads/user/input/record-parts.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'
import type { Refuse } from '../../../definition/refusal.ts'

/** How many keys are generated to see whether any repeats: about as many as a trial has records. */
const TRIED_KEYS = 60

/** This calls the feeds' functions, so `checkRecords` must have validated them first. */
export function checkFeedOptions(definition: WithFeeds, refuse: Refuse): void {
  const { feeds, ordered = false, brokenRecords = false, lateTopics = [] } = definition
  const names = feeds.map(({ name }) => name)
  // The routes of entities are only known once their steps are generated.
  const routes = [...routeNames(definition.requests ?? []), ...(definition.entities ? orderedRoutesOf(definition) : [])]
  const known = [...names, ...routes]
  const namesSome = Array.isArray(ordered) && ordered.length > 0 && ordered.every(name => known.includes(name))
  if (typeof ordered !== 'boolean' && !namesSome)
    refuse(`has ordered: ${shown(ordered)}`, `true, or a list of its feeds and routes: ${known.join(', ')}`)
  if (ordered === true && feeds.length === 0)
    refuse('has `ordered: true`, which is about feeds', `name its routes: ordered: ['${routes[0] ?? 'POST /PATH'}']`)
  if (orderedFeedsOf(definition).length > 0 && !orderedFeedsOf(definition).some(repeatsKeys))
    refuse(
      'is `ordered`, but no two records of a feed have the same key',
      'let `key` use the default key, which repeats, and put the id into the value: key: (id, key) => key',
    )
  if (Array.isArray(brokenRecords) && brokenRecords.includes('magic-byte') && !feeds.some(hasMagicByte))
    refuse("has 'magic-byte' in `brokenRecords`, but no feed with a schema of the registry", 'give a feed its `schema`')
  const hint = `a list of feeds, or of new topics such as { name: 'late', like: '${names[0] ?? 'FEED'}' }`
  for (const late of lateTopics)
    if (!names.includes(typeof late === 'string' ? late : late.like))
      refuse(`has the late topic ${shown(late)}, which names no feed`, hint)
}

export function repeatsKeys(feed: FedTopicDefinition): boolean {
  const { key } = feed
  if ((loadedSamplesOf(feed)?.steps.length ?? 0) > 1) return true
  if (key === undefined) return true
  const keys = Array.from({ length: TRIED_KEYS }, (_, n) => samplePart(key, FIRST_ID + n, 'k1')).filter(
    one => one !== null,
  )
  return new Set(keys.map(one => Buffer.from(bytesOf(one)).toString('hex'))).size < keys.length
}
