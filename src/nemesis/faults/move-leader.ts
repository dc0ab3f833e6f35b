/**
 * An administrator makes an in-sync replica the preferred leader and has it elected. No server stops and no timeout
 * has to expire, so leadership can leave a broker and return while a request of that broker is still in flight.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { partitionName } from '../../base/names/partition-name.ts'
import { text } from '../../base/schema.ts'
import { fitsPoint } from '../../config/injection-point.ts'
import type { ClusterView, LeaderMove } from '../ports.ts'
import { targetSchema, partitionOf } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'

/**
 * `scope`: the partition that the role of `target` refers to, or all partitions that have it in their ISR.
 * `away`: each partition of `topic` that `target` leads goes to an in-sync follower. A `*` stands for a generated part.
 * `controller`, in ZooKeeper mode: the administrator deletes /controller, and any broker may be elected.
 */
const fields = {
  target: targetSchema,
  scope: z.enum(['partition', 'all', 'controller', 'away']),
  topic: z.optional(text),
}

function movesAway(host: string, pattern: string, view: ClusterView): readonly LeaderMove[] {
  const led = view
    .partitions()
    .filter(({ topic, partition }) => view.leaderOf(topic, partition) === host && fitsPoint(topic, pattern))
  if (led.length === 0) refuse('it leads no such partition')
  return led.flatMap(({ topic, partition }) => {
    const successor = view.isrOf(topic, partition).find(replica => replica !== host)
    return successor === undefined ? [] : moveTo(successor, { topic, partition }, view)
  })
}

function moveTo(host: string, { topic, partition }: Omit<LeaderMove, 'replicas'>, view: ClusterView): LeaderMove {
  return { topic, partition, replicas: [host, ...view.replicasOf(topic, partition).filter(other => other !== host)] }
}

export const moveLeader = defineFault('move-leader', fields, {
  family: 'config',
  needs: ['admin'],
  summary: 'an administrator makes an in-sync replica the preferred leader, and has it elected; or deletes /controller',
  describe({ scope, topic = '*' }, { target }) {
    if (scope === 'controller') return 'an administrator deletes /controller, so that the brokers elect a controller'
    if (scope === 'away') return `an administrator has a follower elected wherever ${target} leads ${topic}`
    return `an administrator has ${target} elected as leader${scope === 'all' ? ' wherever it is in sync' : ''}`
  },

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), scope: fc.constantFrom('partition', 'all') }),

  inject(context, { target, scope, topic: pattern = '*' }) {
    const { world, view } = context
    const host = context.hostOf(target)
    const controller = view.activeController ?? refuse('no controller is active')
    if (scope === 'controller') {
      if (view.ensemble.hosts.length === 0) refuse('only ZooKeeper mode has /controller')
      world.admin.deleteControllerZnode()
      return { hosts: [controller], recordedName: `the controller, from ${controller}` }
    }
    const isFollower = ({ topic, partition }: Omit<LeaderMove, 'replicas'>): boolean =>
      view.leaderOf(topic, partition) !== host && view.isrOf(topic, partition).includes(host)
    const moves =
      scope === 'away'
        ? movesAway(host, pattern, view)
        : (scope === 'all' ? view.partitions() : [partitionOf(target, view)])
            .filter(isFollower)
            .map(one => moveTo(host, one, view))
    if (moves.length === 0) refuse(scope === 'away' ? 'it has no in-sync follower' : 'it is not an in-sync follower')
    world.admin.moveLeaders(controller, moves)
    const names = moves.map(({ topic, partition }) => partitionName(topic, partition))
    return { hosts: [host], recordedName: `${names.join(', ')} ${scope === 'away' ? 'from' : 'to'} ${host}` }
  },
  cost: () => HARMLESS,
})
