/** The followers get nothing from a broker, while its clients and the controller still reach it. */
import * as z from 'zod/mini'
import { count, text } from '../../base/schema.ts'
import { BROKER_PORT } from '../../config/cluster.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'

const fields = {
  target: targetSchema,
  /** Controllers that are also brokers stay in touch, so the leader can still shrink its ISR. */
  onlyFetches: z.optional(z.literal(true)),
  /** The host of the only broker that is affected. */
  follower: z.optional(text),
  durationUs: count,
}

const REPLICATION = { apiKeys: [ApiKey.Fetch], isResponse: true, port: BROKER_PORT, isOnAllConnections: true } as const

export const stallReplication = defineFault('stall-replication', fields, {
  family: 'partition',
  needs: ['network'],
  summary: 'messages from one broker to all other brokers are held up, so its followers fall behind',
  describe: ({ onlyFetches, follower }, { target, lasting }) =>
    onlyFetches
      ? follower === undefined
        ? `the followers of ${target} get no records ${lasting}`
        : `${follower} gets no records from ${target} ${lasting}`
      : `messages from ${target} to ${follower ?? 'the other brokers'} are held up ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), durationUs: sources.outageUs() }),

  inject(context, { target, onlyFetches, follower }) {
    const { network } = context.world
    const host = context.hostOf(target)
    const brokers = context.peers('brokers')
    const others = brokers.filter(other => other !== host && other === (follower ?? other))
    if (!brokers.includes(host) || others.length === 0) refuse('no broker with followers')
    if (onlyFetches) return { hosts: [host], heal: network.holdNext({ from: [host], to: others, ...REPLICATION }) }
    for (const other of others) network.block(host, other)
    return { hosts: [host], involved: others, heal: () => others.forEach(other => network.unblock(host, other)) }
  },
  cost: () => HARMLESS,
})
