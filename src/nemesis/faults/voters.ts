/**
 * Changes of the voters of the metadata quorum (KIP-853).
 *
 * They need three voters at least, because the voters that are left need a majority. With two voters, a new disk would
 * stop the quorum permanently: the new directory is no voter, and no voter can be removed without a majority.
 *
 * A voter with a new disk is removed from the voters and added again. Committed metadata may have been on the old disk
 * and one other disk only, so the next disk may be lost only after this voter has caught up. Until then it is not
 * added, and `canChangeVoters` is false.
 */
import { count } from '../../base/schema.ts'
import { targetSchema, type Target } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse, type InjectionContext } from './injection.ts'

const fields = { target: targetSchema, durationUs: count }

export const removeVoter = defineFault('remove-voter', fields, {
  family: 'membership',
  needs: ['disks', 'admin'],
  summary: 'a voter of the metadata quorum is removed, and added again later (KIP-853)',
  describe: (_, { target, lasting }) => `${target} is removed from the voters of the metadata quorum ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.controller(), durationUs: sources.outageUs() }),

  inject(context, { target, durationUs }) {
    const { world } = context
    const host = expendableVoter(context, target)
    world.admin.changeVoters([{ how: 'remove', host, directoryId: world.disks(host)[0]!.id }])
    /** Adds the voter again. While a change of the voters is in progress, tries again after each `durationUs`. */
    const addAgain = (): void => {
      if (!world.admin.canChangeVoters) return world.schedule(durationUs, addAgain)
      world.admin.changeVoters([{ how: 'add', host, directoryId: world.disks(host)[0]!.id }])
    }
    return { hosts: [host], heal: addAgain }
  },
  cost: () => HARMLESS,
})

export const replaceVoter = defineFault('replace-voter', fields, {
  family: 'membership',
  needs: ['process', 'disks', 'admin'],
  summary:
    'a voter of the metadata quorum gets an empty disk, is removed, and added again with its new directory (KIP-853)',
  describe: (_, { target, restart }) =>
    `${target} gets an empty disk, is removed from the voters and added again, ${restart}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.controller(), durationUs: sources.outageUs() }),

  inject(context, { target }) {
    const { world, view } = context
    const host = expendableVoter(context, target)
    // The disk of a controller that is also a broker holds replicas, too. Their records may be on no other disk.
    if (view.brokers.includes(host)) refuse('a broker keeps its disk')
    context.requireRunning(host)
    const machine = world.process(host)
    const formerId = world.disks(host)[0]!.id
    machine.crashProcess()
    machine.replaceDisk()
    world.admin.changeVoters([
      { how: 'remove', host, directoryId: formerId },
      { how: 'add', host, directoryId: world.disks(host)[0]!.id },
    ])
    return { hosts: [host], heal: () => context.revive(host) }
  },
  /** No committed metadata are lost: the other voters have them. */
  cost: () => HARMLESS,
})

function expendableVoter(context: InjectionContext<'admin'>, target: Target): string {
  const { world, view } = context
  const host = context.find(target)
  if (host === undefined || !view.voters.has(host)) return refuse('no such voter now')
  if (view.voters.size < 3) refuse('too few voters to do without one')
  if (!world.admin.canChangeVoters) refuse('the voters are configured, or being changed')
  return host
}
