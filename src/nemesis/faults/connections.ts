/** Connections of a host that are reset, or that lead nowhere without either end noticing. */
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

/**
 * `lateUs`: all messages on their way arrive, with this delay. If it is absent, messages may be late, and one message
 * and all that follow it may be lost. `peers`: only the connections to these hosts.
 */
const breakFields = {
  target: targetSchema,
  lateUs: z.optional(count),
  peers: z.optional(z.enum(['brokers', 'zookeeper'])),
}

const PEER_WORDS = { brokers: ' to brokers', zookeeper: ' to ZooKeeper' } as const

export const breakConnections = defineFault('break', breakFields, {
  family: 'network',
  needs: ['network'],
  summary: 'the connections of a host are reset; messages on their way may still arrive, late',
  describe: ({ lateUs, peers }, { target }) =>
    `connections of ${target}${peers === undefined ? '' : PEER_WORDS[peers]} are reset` +
    (lateUs === undefined ? '' : `, and messages on their way arrive ${duration(lateUs)} late`),

  schedule: 'general',
  weight: 2,
  draw: sources => ({ target: sources.server('any-client') }),

  inject(context, { target, lateUs, peers }) {
    const host = context.hostOf(target)
    for (const other of peers === undefined ? context.othersThan(host) : context.peers(peers))
      context.world.network.breakConnections(host, other, lateUs)
    return { hosts: [host] }
  },
  cost: () => HARMLESS,
})

const halfOpenFields = { target: targetSchema }

/** Connections that are dead although both ends take them for open, as after a firewall has lost its state. */
export const halfOpen = defineFault('half-open', halfOpenFields, {
  family: 'network',
  needs: ['network'],
  summary: 'the connections of a host stop delivering messages, and neither end notices',
  describe: (_, { target }) => `connections of ${target} stop delivering messages, and neither end notices`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.server('any-client') }),

  inject(context, { target }) {
    const host = context.hostOf(target)
    for (const other of context.othersThan(host)) context.world.network.loseConnections(host, other)
    return { hosts: [host] }
  },
  cost: () => HARMLESS,
})
