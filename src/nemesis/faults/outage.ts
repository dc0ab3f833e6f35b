/** All servers of a rack, or of the cluster, go down at the same moment. */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { pick } from '../draw-fields.ts'
import { listed } from '../../base/text/words.ts'
import { defineFault } from './define-fault.ts'
import { refuse, type InjectionContext } from './injection.ts'

const fields = { scope: z.enum(['rack', 'all']), pick: count, machine: z.boolean(), durationUs: count }

export const outage = defineFault('outage', fields, {
  family: 'crash',
  needs: ['process'],
  summary: 'a rack, or every server, goes down at the same moment; processes only, or power',
  describe: ({ scope, machine }, { affected = scope === 'all' ? 'every server' : 'all servers of a rack', lasting }) =>
    machine
      ? `a power failure stops ${affected} ${lasting}, and unsynced writes are lost`
      : `a crash stops ${affected} ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({
    scope: fc.constantFrom('rack', 'all'),
    pick,
    machine: sources.powerFailure(),
    durationUs: sources.outageUs(),
  }),

  inject(context, { scope, pick: chosen, machine }) {
    const { world } = context
    const among = scope === 'all' ? world.hosts : hostsOfRack(context, chosen)
    const hosts = among.filter(host => context.stopProblem(host) === undefined)
    if (hosts.length === 0) refuse('no such target now')
    if (machine) context.refuseLoneVoter(hosts)
    context.requireBudget(hosts)
    for (const host of hosts) {
      context.markUnclean(host)
      if (machine) world.process(host).crashMachine()
      else world.process(host).crashProcess()
    }
    return { hosts, name: listed(hosts), heal: () => hosts.forEach(host => context.revive(host)) }
  },
  cost: ({ machine }) => ({ losesData: machine, uncleanStops: 'all' }),
})

function hostsOfRack({ world }: InjectionContext<never>, chosen: number): readonly string[] {
  const racks = [...new Set(world.hosts.map(host => world.rackOf(host)))]
  const rack = racks[chosen % Math.max(1, racks.length)]
  return world.hosts.filter(host => world.rackOf(host) === rack)
}
