/**
 * A process is killed, or its machine loses power. A killed process leaves the page cache intact; after a power
 * failure each file lacks a suffix of its unsynced writes.
 */
import { isCount, isFlag } from '../../base/value-checks.ts'
import { isTarget } from '../target.ts'
import { defineFault, ONE_CRASH, ONE_LOSS } from './define-fault.ts'

const fields = { machine: isFlag, target: isTarget, durationUs: isCount }

export const crash = defineFault('crash', fields, {
  family: 'crash',
  needs: ['process'],
  summary:
    'a process is killed (page cache kept) or a machine loses power (each file loses a suffix of its unsynced writes)',
  describe: ({ machine }, { target, lasting, restart }) =>
    machine
      ? `a power failure stops ${target} ${lasting}, and unsynced writes are lost`
      : `${target} crashes ${restart}`,

  schedule: 'general',
  weight: 4,
  draw: sources => ({
    machine: sources.powerFailure(),
    target: sources.server('any-client'),
    durationUs: sources.outageUs(),
  }),

  inject(context, { machine, target }) {
    const host = context.runningHost(target)
    if (machine) context.refuseLoneVoter([host])
    context.requireBudget([host])
    context.markUnclean(host)
    if (machine) context.world.process(host).crashMachine()
    else context.world.process(host).crashProcess()
    return { hosts: [host], heal: () => context.revive(host) }
  },
  cost: ({ machine }) => (machine ? ONE_LOSS : ONE_CRASH),
})
