/**
 * A process is killed, or its machine loses power. A killed process leaves the page cache intact; after a power
 * failure each file lacks a suffix of its unsynced writes.
 */
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { defineFault, ONE_CRASH, ONE_LOSS } from './define-fault.ts'

/** `emptiesDisk`: only with `machine`, for storage in memory or a pod that moves. No seed generates it. */
const fields = {
  machine: z.boolean(),
  target: targetSchema,
  emptiesDisk: z.optional(z.literal(true)),
  durationUs: count,
}

export const crash = defineFault('crash', fields, {
  family: 'crash',
  needs: ['process'],
  summary:
    'a process is killed (page cache kept) or a machine loses power (each file loses a suffix of its unsynced writes)',
  describe: ({ machine, emptiesDisk }, { target, lasting, restart }) =>
    machine
      ? `a power failure stops ${target} ${lasting}, and ${emptiesDisk ? 'its ephemeral disk is' : 'unsynced writes are'} lost`
      : `${target} crashes ${restart}`,

  schedule: 'general',
  weight: 4,
  draw: sources => ({
    machine: sources.powerFailure(),
    target: sources.server('any-client'),
    durationUs: sources.outageUs(),
  }),

  inject(context, { machine, target, emptiesDisk }) {
    const host = context.runningHost(target)
    if (machine) context.refuseLoneVoter([host])
    context.requireBudget([host])
    context.markUnclean(host)
    if (machine) context.world.process(host).crashMachine()
    else context.world.process(host).crashProcess()
    if (machine && emptiesDisk) context.world.process(host).replaceDisk()
    return { hosts: [host], heal: () => context.revive(host) }
  },
  cost: ({ machine }) => (machine ? ONE_LOSS : ONE_CRASH),
})
