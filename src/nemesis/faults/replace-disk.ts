/**
 * A broker comes back with an empty disk. Voters usually keep theirs: see `replace-voter`. A ZooKeeper server forgets
 * the writes
 * and the epoch that it has acknowledged, and votes again at once, so it loses its disk only when all others have both.
 */
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { defineFault, ONE_LOSS } from './define-fault.ts'
import { refuse } from './injection.ts'

/**
 * `evenOfVoter`: a voter then forgets its log and its vote, which the quorum need not survive. No seed generates it.
 */
const fields = { target: targetSchema, evenOfVoter: z.optional(z.literal(true)), durationUs: count }

export const replaceDisk = defineFault('replace-disk', fields, {
  family: 'disk',
  needs: ['process'],
  summary:
    'a broker, or a ZooKeeper server whose writes all others have, comes back with an empty disk; in generated plans never a quorum voter',
  describe: (_, { target, restart }) => `${target} crashes, gets an empty disk ${restart}`,

  schedule: 'general',
  weight: 2,
  draw: sources => ({ target: sources.broker(), durationUs: sources.outageUs() }),

  inject(context, { target, evenOfVoter }) {
    const host = context.runningHost(target)
    const { ensemble } = context.view
    // All controllers, not only the current voters: a removed voter is added again later.
    if (context.view.controllers.includes(host) && !evenOfVoter) refuse('a quorum voter keeps its disk')
    if (ensemble.hosts.includes(host) && !ensemble.isRedundant(host) && !context.survival.isBeyond)
      refuse('beyond the survivability budget')
    context.requireBudget([host])
    context.survival.replaced(host)
    const machine = context.world.process(host)
    machine.crashProcess()
    machine.replaceDisk()
    return { hosts: [host], heal: () => context.revive(host) }
  },
  cost: () => ONE_LOSS,
})
