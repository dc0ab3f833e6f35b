/** An administrator moves a replica to another log directory of its broker (KIP-113), and does not check the result. */
import { count } from '../../base/schema.ts'
import { pick } from '../draw-fields.ts'
import { targetSchema, partitionOf } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { slotOf } from './log-directories.ts'
import { refuse } from './injection.ts'

/** `pick`: a drawn number that selects one of the other log directories. */
const fields = { target: targetSchema, pick: count }

export const moveReplica = defineFault('move-replica', fields, {
  family: 'config',
  needs: ['disks', 'admin'],
  summary: 'an administrator moves a replica to another log directory of its broker (KIP-113)',
  describe: (_, { target, affected = `a replica on ${target} to another log directory` }) =>
    `an administrator moves ${affected}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick }),

  inject(context, { target, pick: chosen }) {
    const { world, view } = context
    const host = context.hostOf(target)
    const disks = world.disks(host)
    if (disks.length < 2) refuse('it has no second log directory')
    const { topic, partition } = partitionOf(target, view)
    const from = slotOf(disks, topic, partition)
    if (from < 0) refuse(`it has no replica of ${topic}-${partition}`)
    const to = (from + 1 + (chosen % (disks.length - 1))) % disks.length
    world.admin.moveReplica(host, topic, partition, disks[to]!.id)
    return {
      hosts: [host],
      name: `${topic}-${partition} on ${host} to log directory ${to + 1}`,
      // The same as `name` in older words, because texts in histories never change (recorded-text.ts).
      recordedName: `${topic}-${partition} of ${host}, to log directory ${to + 1}`,
    }
  },
  cost: () => HARMLESS,
})
