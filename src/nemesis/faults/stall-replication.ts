/** The followers get nothing from a broker, while its clients and the controller still reach it. */
import { isCount } from '../../base/value-checks.ts'
import { isTarget } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'

const fields = { target: isTarget, durationUs: isCount }

export const stallReplication = defineFault('stall-replication', fields, {
  family: 'partition',
  needs: ['network'],
  summary: 'messages from one broker to all other brokers are held up, so its followers fall behind',
  describe: (_, { target, lasting }) => `messages from ${target} to the other brokers are held up ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), durationUs: sources.outageUs() }),

  inject(context, { target }) {
    const { network } = context.world
    const host = context.hostOf(target)
    const brokers = context.peers('brokers')
    if (!brokers.includes(host) || brokers.length === 1) refuse('no broker with followers')
    const others = brokers.filter(other => other !== host)
    for (const other of others) network.block(host, other)
    return { hosts: [host], involved: others, heal: () => others.forEach(other => network.unblock(host, other)) }
  },
  cost: () => HARMLESS,
})
