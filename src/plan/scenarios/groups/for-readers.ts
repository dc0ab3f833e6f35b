/**
 * Draws the additions (`additions.ts`) that are aimed at readers and group members, each for the workloads it fits.
 * Their faults depend on each other, and do not count against the plan's limit.
 */
import type { Random } from 'fast-check'
import type { ClientSpec } from '../../../config/workload.ts'
import type { AdditionBounds, Additions } from '../../additions.ts'
import type { PlanBasis } from '../../plan-basis.ts'
import { drawBacklog } from './backlog.ts'
import { drawEndWatchers } from '../replication/end-watchers.ts'
import {
  type ChangedClients,
  drawDeathInWork,
  drawLoneStall,
  drawRestartBeforeFailover,
  drawStallInWork,
} from './member-faults.ts'
import { drawMembers } from './members.ts'
import { drawShareFailover } from './share-failover.ts'
import { drawSleepingReader } from '../replication/sleeping-reader.ts'
import type { Extension } from '../extension.ts'

/** What the clients of a plan are and do. */
type Work = Extension & { readonly clients: readonly ClientSpec[] }

const WITH_PLAIN_CLIENTS = ['produce-consume', 'user-actions', 'idempotent', 'transactions']
const PIPELINES = [
  'copy-exactly-once',
  'copy-idempotent',
  'outbox',
  'outbox-commit-after',
  'outbox-commit-before',
  'rebalance',
]
/** Percentage of plans in which a subscription changes, in pipelines other than `rebalance`. */
const CHANGING_SHARE = 12

export function drawForReaders(added: Additions, basis: PlanBasis, work: Work): Work {
  const { workload, shape, options } = basis
  if (workload === 'share-queue') {
    const { clients = work.clients } = added.addUnlimited('share-failover', (bounds, random) =>
      drawShareFailover({ ...bounds, clients: work.clients }, random),
    )
    return { ...work, clients }
  }
  if (PIPELINES.includes(workload)) return changeMembers(added, basis, work)
  if (!WITH_PLAIN_CLIENTS.includes(workload)) return work
  const asleep = added.addInstead('sleeping-reader', (bounds, random) =>
    drawSleepingReader({ ...bounds, operations: work.operations }, options.operations === 0, random),
  )
  if (asleep.operations !== undefined) return { ...work, operations: asleep.operations }
  const clients = [...work.clients, ...work.addedClients]
  const { operations, addedClients } = added.addUnlimited('end-watchers', (bounds, random) =>
    drawEndWatchers({ ...bounds, clients, operations: work.operations }, shape.clientTimeouts, random),
  )
  return { ...work, operations, addedClients: [...work.addedClients, ...addedClients] }
}

function changeMembers(added: Additions, { workload, options }: PlanBasis, work: Work): Work {
  let { clients, operations } = work
  const change = (
    stream: string,
    draw: (bounds: AdditionBounds, random: Random) => ChangedClients,
    how: 'addUnlimited' | 'addInstead' = 'addUnlimited',
  ): void => {
    const changed = added[how](stream, (bounds, random) => draw({ ...bounds, clients, operations }, random))
    clients = changed.clients ?? clients
    operations = changed.operations ?? operations
  }
  if (workload !== 'rebalance') change('members', (bounds, random) => drawMembers(bounds, random, CHANGING_SHARE))
  // Bursts would exceed a requested number of operations.
  if (options.operations === 0) change('backlog', drawBacklog)
  change('death-in-work', drawDeathInWork)
  change('stall-in-work', drawStallInWork)
  change('restart-before-failover', drawRestartBeforeFailover)
  change('lone-stall', drawLoneStall, 'addInstead')
  return { ...work, clients, operations }
}
