/**
 * A stray client sends requests that are invalid, stale or misdirected, and that Kafka must therefore refuse. Many are
 * copies of requests that it sees while the fault lasts, with one flaw. The monitor `refusals` checks the responses.
 */
import fc from 'fast-check'
import { count, text } from '../../base/schema.ts'
import { ApiKey, apiName } from '../../kafka/protocol/api-keys.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { apiKeysSchema } from './hold-message.ts'
import { refuse } from './injection.ts'

/** `target`: the broker that it asks for the id of `topic`. */
const fields = { target: targetSchema, topic: text, apiKeys: apiKeysSchema, durationUs: count }

const NAMED_APIS = 3

export const badRequests = defineFault('bad-requests', fields, {
  family: 'config',
  needs: ['strays'],
  summary: 'a stray client sends invalid, stale and misdirected requests, which Kafka must refuse',
  describe: ({ apiKeys }, { lasting }) => {
    const apis = apiKeys.length > NAMED_APIS ? `${apiKeys.length} APIs` : apiKeys.map(apiName).join(' and ')
    return `a stray client sends bad requests for ${apis} ${lasting}`
  },

  schedule: 'apart',
  weight: 1,
  draw: sources => ({
    target: sources.broker(),
    topic: fc.constant(sources.bounds.topics[0]!.name),
    apiKeys: fc.subarray<number>(Object.values(ApiKey), { minLength: 25, maxLength: 35 }),
    durationUs: sources.outageUs(),
  }),

  inject(context, { target, topic, apiKeys }) {
    if (context.view.ensemble.hosts.length > 0) refuse('its requests are those of Kafka 4.3')
    const heal = context.world.strays.sendBadRequests(apiKeys, context.hostOf(target), topic)
    return { hosts: [], heal }
  },
  cost: () => HARMLESS,
})
