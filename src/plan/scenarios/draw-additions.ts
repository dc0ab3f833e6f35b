/**
 * Draws all additions to a plan (`additions.ts`), in the order in which their faults are numbered. The faults of
 * `addUnlimited` do not count against the plan's limit of faults.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { BuggifySite } from '../../config/buggify.ts'
import type { ClientSpec, PlanOperation } from '../../config/workload.ts'
import { Additions, type Surroundings } from '../additions.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { drawAbsence } from './cluster/absence.ts'
import { drawCachedController } from './quorum/cached-controller.ts'
import { drawCleaner } from './replication/cleaner.ts'
import { drawConfig } from './replication/config.ts'
import { drawCore } from './quorum/core.ts'
import { drawDeparture } from './replication/departure.ts'
import { drawExpiry } from './cluster/expiry.ts'
import { drawExposure } from './replication/exposure.ts'
import { drawFailingWork } from './transactions/failing-work.ts'
import { drawForReaders } from './groups/for-readers.ts'
import { drawGroups } from './groups/groups.ts'
import { drawGrowth } from './groups/growth.ts'
import { drawHasty } from './transactions/hasty.ts'
import { drawImport } from './groups/import.ts'
import { drawInternalLogs } from './cluster/internal-logs.ts'
import { drawInterruptedRestart } from './replication/interrupted-restart.ts'
import { drawLateMessages } from './replication/late-messages.ts'
import { drawLogDirs } from './replication/log-dirs.ts'
import { drawMembers } from './groups/members.ts'
import { drawMoves } from './replication/moves.ts'
import { drawOverdue } from './cluster/overdue.ts'
import { drawQuorum } from './quorum/quorum.ts'
import { drawQuotas } from './cluster/quotas.ts'
import { drawRepeatedReassignments } from './replication/reassignments.ts'
import { drawRecovery } from './replication/recovery.ts'
import { drawRecreation } from './groups/recreation.ts'
import { drawRoleChanges } from './cluster/role-changes.ts'
import { drawRolling } from './cluster/rolling.ts'
import { MAX_FAULTS, maxOutageUs, type Schedule, spareReplicas } from './schedule.ts'
import { drawServices } from './services.ts'
import {
  drawLongStall,
  drawRestartDuringStall,
  drawSlowCommittedReads,
  drawSlowThreads,
  drawUnsentRecords,
} from './cluster/stalls.ts'
import { drawTakeover } from './transactions/takeover.ts'
import { addTransactionSituations } from './transactions/transaction-situations.ts'
import { drawTransactions } from './transactions/transactions.ts'
import type { Extension } from './extension.ts'
import type { Prelude } from './prelude.ts'

export interface DrawnAdditions extends Required<Omit<Extension, 'wordsOfFaults'>> {
  /** All faults of the plan, also those of its schedule. */
  readonly faults: readonly Fault[]
  /** The clients and operations of the workload, changed by the additions. */
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  /** Additional time that the cluster needs to settle. */
  readonly settleMs: number
  /** Additional length of the phase with faults. */
  readonly longerUs: Micros
  readonly tearsWrites: boolean
  /** Rare choices that the faults need. */
  readonly buggify: readonly BuggifySite[]
  /** Each comes before those that are listed before it. */
  readonly preludes: readonly Prelude[]
}

export function drawAdditions(basis: PlanBasis, schedule: Schedule, clocksFail: boolean): DrawnAdditions {
  const { seed, pinned } = basis
  const added = new Additions(seed, surroundingsOf(basis, clocksFail), schedule.faults, schedule.maxFaults)
  added.addUnlimited('quorum', drawQuorum)
  added.addUnlimited('rolling', drawRolling)
  added.add('recovery', (_, random) => drawRecovery(random))
  added.add('transactions', (_, random) => drawTransactions(random, pinned.transactionVersion))
  added.add('cleaner', drawCleaner)
  added.add('configs', drawConfig)
  added.add('groups', ({ coordinators }, random) => drawGroups(random, coordinators.groups.length > 0))
  added.add('log-dirs', drawLogDirs)
  added.addUnlimited('core', drawCore)
  added.add('departure', drawDeparture)
  const { settleMs } = added.add('quotas', drawQuotas)
  if (schedule.isAimed) added.add('exposure', drawExposure)
  added.addUnlimited('moves', drawMoves)
  added.add('former-life', drawLateMessages)
  added.add('overdue', drawOverdue)
  added.addUnlimited('takeover', drawTakeover)
  const { clients } = added.add('hasty', drawHasty)
  const failing = added.add('failing-work', drawFailingWork)
  const { operations } = added.add('reassignments', (bounds, random) =>
    drawRepeatedReassignments({ ...bounds, operations: failing.operations }, random),
  )
  added.addUnlimited('absence', drawAbsence)
  added.addUnlimited('cached-controller', drawCachedController)
  // One of these situations alone may have more faults than the low rate allows.
  if (schedule.maxFaults > MAX_FAULTS.low) openWindows(added)
  const aimedAt = drawForReaders(added, basis, { ...changeGroup(added, basis.workload, operations), clients })
  // Whether offsets may expire depends on the subscriptions drawn so far.
  const changed = { ...addExpiry(added, basis.workload, aimedAt), clients: aimedAt.clients }
  // These two additions come late, because they postpone the faults that were drawn before them.
  const roles = added.addUnlimited('role-changes', (bounds, random) => {
    const all = { operations: changed.operations, clients: [...changed.clients, ...changed.addedClients] }
    return drawRoleChanges({ ...bounds, ...all }, { basis, schedule }, random)
  })
  const addedClients = [...changed.addedClients, ...roles.addedClients]
  const side = addTransactionSituations(added, basis, { ...roles, clients: [...changed.clients, ...addedClients] })
  const { others, faults: aimed = [] } = added.addUnlimited('services', drawServices)
  const faults = [...others, ...aimed]
  return {
    faults,
    words: added.describe(faults),
    server: added.server,
    clients: changed.clients,
    operations: side.operations,
    addedTopics: [...changed.addedTopics, ...side.addedTopics],
    addedClients: [...addedClients, ...side.addedClients],
    settleMs: settleMs + (roles.settleMs ?? 0),
    longerUs: added.longerUs,
    tearsWrites: added.tearsWrites,
    buggify: [...added.buggify, ...side.buggify],
    preludes: [roles.prelude, side.prelude].filter(prelude => prelude !== undefined),
  }
}

/** Additions for the groups of the `rebalance` and `share-queue` workloads. */
function changeGroup(added: Additions, workload: string, drawn: readonly PlanOperation[]): Extension {
  if (workload === 'share-queue')
    return added.add('growth', (bounds, random) => drawGrowth({ ...bounds, operations: drawn }, random))
  if (workload !== 'rebalance') return { operations: drawn, addedTopics: [], addedClients: [] }
  const { operations } = added.add('members', (bounds, random) => drawMembers({ ...bounds, operations: drawn }, random))
  const first = added.add('recreation', (bounds, random) => drawRecreation({ ...bounds, operations }, random))
  const second = added.add('import', (bounds, random) =>
    drawImport(
      { ...bounds, operations: first.operations, clients: [...bounds.clients, ...first.addedClients] },
      random,
    ),
  )
  return {
    operations: second.operations,
    addedTopics: [...first.addedTopics, ...second.addedTopics],
    addedClients: [...first.addedClients, ...second.addedClients],
  }
}

/** Lets state expire, in the plan as `earlier` has extended it. */
function addExpiry(added: Additions, workload: string, earlier: Extension): Extension {
  added.add('internal-logs', (bounds, random) => drawInternalLogs(workload, bounds, random))
  const { operations, addedClients } = added.addUnlimited('expiry', (bounds, random) =>
    drawExpiry(workload, { ...bounds, operations: earlier.operations }, random),
  )
  return { ...earlier, operations, addedClients: [...earlier.addedClients, ...addedClients] }
}

/** Situations in which something happens between two steps of a server. */
function openWindows(added: Additions): void {
  added.addUnlimited('long-stall', drawLongStall)
  added.addUnlimited('slow-threads', drawSlowThreads)
  added.addUnlimited('slow-committed-reads', drawSlowCommittedReads)
  added.addUnlimited('restart-during-stall', drawRestartDuringStall)
  added.addUnlimited('unsent-records', drawUnsentRecords)
  added.addUnlimited('interrupted-restart', drawInterruptedRestart)
}

function surroundingsOf(basis: PlanBasis, clocksFail: boolean): Surroundings {
  const { options, pinned, features, cluster, shape, draft, coordinators } = basis
  return {
    families: pinned.families ?? options.families,
    chaosUs: shape.chaosUs,
    isChaosFixed: options.chaosMs > 0,
    maxOutageUs: maxOutageUs(basis.cluster.server),
    machineCrashes: features.machineCrashes,
    clocksFail,
    cluster,
    servers: cluster.servers,
    server: cluster.server,
    spare: spareReplicas(basis),
    topics: draft.topics,
    clients: draft.clients,
    operations: draft.operations,
    coordinators,
    services: draft.services ?? [],
    database: draft.database,
    hasSqlite: draft.hasSqlite ?? false,
    partitions: [
      ...draft.topics.flatMap(({ name, partitions }) =>
        Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
      ),
      ...coordinators.groups,
      ...coordinators.transactions,
    ],
    requestTimeoutMs: shape.clientTimeouts.requestTimeoutMs,
    deliveryTimeoutUs: shape.clientTimeouts.deliveryTimeoutMs * US_PER_MS,
  }
}
