/**
 * One request or response is held up, and with it what follows on its connection. Unlike a clog, this leaves the hosts
 * in touch over their other connections, so the cluster can move on before the message arrives.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { ApiKey, apiName } from '../../kafka/protocol/api-keys.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

export const apiKeysSchema = z.readonly(z.array(count, 'a list of API keys').check(z.minLength(1)))

/**
 * The fault holds the next message with an API key in `apiKeys`: from `target` to a host in `peers` if `isSender`, and
 * otherwise from such a host to `target`.
 */
const fields = {
  target: targetSchema,
  isSender: z.boolean(),
  peers: z.enum(['brokers', 'controllers', 'clients', 'zookeeper']),
  apiKeys: apiKeysSchema,
  isResponse: z.boolean(),
  durationUs: count,
}

const PEER_WORDS = {
  brokers: 'a broker',
  controllers: 'a controller',
  clients: 'a client',
  zookeeper: 'a ZooKeeper server',
} as const

export const holdMessage = defineFault('hold-message', fields, {
  family: 'network',
  needs: ['network'],
  summary: 'one request or response is held up, with what follows on its connection; other connections go on',
  describe: ({ isSender, peers, apiKeys, isResponse }, { target, lasting }) => {
    const message = `${apiKeys.map(apiName).join(' or ')} ${isResponse ? 'response' : 'request'}`
    const way = isSender ? `to ${PEER_WORDS[peers]} from ${target}` : `from ${PEER_WORDS[peers]} to ${target}`
    return `the next ${message} ${way} is held up ${lasting}`
  },

  schedule: 'apart',
  weight: 1,
  draw: sources => ({
    target: sources.broker(),
    isSender: fc.boolean(),
    peers: fc.constant('brokers'),
    apiKeys: fc.constant([ApiKey.Fetch]),
    isResponse: fc.boolean(),
    durationUs: sources.outageUs(),
  }),

  inject(context, { target, isSender, peers, apiKeys, isResponse }) {
    const { world } = context
    const host = context.hostOf(target)
    const others = context.peers(peers)
    const [from, to] = isSender ? [[host], others] : [others, [host]]
    return { hosts: [host], heal: world.network.holdNext({ from, to, apiKeys, isResponse }) }
  },
  cost: () => HARMLESS,
})
