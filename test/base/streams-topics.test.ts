/** Tests which topics count as internal topics of a Kafka Streams application. */
import { expect, it } from 'vitest'
import { isChangelog, isStreamsTopic } from '../../src/base/names/streams-topics.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { inputTopics } from '../../src/trial/process/learned-feeds.ts'

const INTERNAL = [
  'shop-totals-changelog',
  'shop-KSTREAM-AGGREGATE-STATE-STORE-0000000002-repartition',
  'shop-buyers-subscription-registration-topic',
  'shop-buyers-subscription-response-topic',
  'shop-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic',
  'shop-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic',
]
const OF_USERS = ['price-changelog', 'shop-changelog', 'shopping-cart-changelog', 'shop-orders-topic']
const ALL = [...INTERNAL, ...OF_USERS]

it('an internal topic has the application id and one of the endings of Kafka Streams', () => {
  expect(ALL.filter(topic => isStreamsTopic(topic, ['audit', 'shop']))).toEqual(INTERNAL)
  expect(ALL.filter(topic => isStreamsTopic(topic, ['audit']))).toEqual([])
  expect(ALL.filter(topic => isChangelog(topic, ['shop']))).toEqual(['shop-totals-changelog'])
})

it("feeds a user's own changelog, but no topic of a foreign-key join", () => {
  expect(inputTopics({ ...noRequestedTopics(), reads: new Set(ALL), groups: new Set(['shop']) })).toEqual(OF_USERS)
})
