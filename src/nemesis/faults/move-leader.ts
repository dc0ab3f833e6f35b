/**
 * An administrator makes an in-sync replica the preferred leader and has it elected. No server stops and no timeout
 * has to expire, so leadership can leave a broker and return while a request of that broker is still in flight.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { partitionName } from '../../base/names/partition-name.ts'
import { targetSchema, partitionOf } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'

/**
 * `scope`: the partition that the role of `target` refers to, or all partitions that have it in their ISR,
 * either of the `topic` of `target` or of `all` topics.
 * `controller`, in ZooKeeper mode: the administrator deletes /controller, and any broker may be elected.
 */
const fields = { target: targetSchema, scope: z.enum(['partition', 'all', 'controller', 'topic']) }

export const moveLeader = defineFault('move-leader', fields, {
  family: 'config',
  needs: ['admin'],
  summary: 'an administrator makes an in-sync replica the preferred leader, and has it elected; or deletes /controller',
  describe({ scope, target: chosen }, { target }) {
    if (scope === 'controller') return 'an administrator deletes /controller, so that the brokers elect a controller'
    const topic = ('topic' in chosen && chosen.topic) || 'a topic'
    const where = { partition: '', topic: ` of all partitions of ${topic}`, all: ' wherever it is in sync' }[scope]
    return `an administrator has ${target} elected as leader${where}`
  },

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), scope: fc.constantFrom('partition', 'all') }),

  inject(context, { target, scope }) {
    const { world, view } = context
    const host = context.hostOf(target)
    const controller = view.activeController ?? refuse('no controller is active')
    if (scope === 'controller') {
      if (view.ensemble.hosts.length === 0) refuse('only ZooKeeper mode has /controller')
      world.admin.deleteControllerZnode()
      return { hosts: [controller], recordedName: `the controller, from ${controller}` }
    }
    const own = partitionOf(target, view)
    const partitions =
      scope === 'partition' ? [own] : view.partitions().filter(({ topic }) => scope === 'all' || topic === own.topic)
    const moves = partitions.flatMap(({ topic, partition }) => {
      if (view.leaderOf(topic, partition) === host || !view.isrOf(topic, partition).includes(host)) return []
      const others = view.replicasOf(topic, partition).filter(replica => replica !== host)
      return [{ topic, partition, replicas: [host, ...others] }]
    })
    if (moves.length === 0) refuse('it is not an in-sync follower')
    world.admin.moveLeaders(controller, moves)
    const names = moves.map(({ topic, partition }) => partitionName(topic, partition))
    return { hosts: [host], recordedName: `${names.join(', ')} to ${host}` }
  },
  cost: () => HARMLESS,
})
