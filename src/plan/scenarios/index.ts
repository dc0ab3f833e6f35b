/**
 * Lists all scenarios (`scenario.ts`). Each one builds on those before it, and faults are numbered in this order, so
 * reordering the list changes the plan of a seed.
 */
import { drawClientFaults } from './client-faults.ts'
import { drawAbsence } from './cluster/absence.ts'
import { drawAdministration } from './cluster/administration.ts'
import { drawClientCalls } from './cluster/client-calls.ts'
import { drawBadRequests, drawCoincidences } from './cluster/coincidences.ts'
import { drawExpiry } from './cluster/expiry.ts'
import { drawForcedPaths } from './cluster/forced-paths.ts'
import { drawInternalLogs } from './cluster/internal-logs.ts'
import { drawOverdue } from './cluster/overdue.ts'
import { drawQuotas } from './cluster/quotas.ts'
import { drawRoleChanges } from './cluster/role-changes.ts'
import { drawRolling } from './cluster/rolling.ts'
import { drawServerErrors } from './cluster/server-errors.ts'
import { drawRestartDuringStall, drawSlowCommittedReads, drawUnsentRecords } from './cluster/stalls.ts'
import { drawBacklog } from './groups/backlog.ts'
import { drawGrowth } from './groups/growth.ts'
import { drawImport } from './groups/import.ts'
import { drawDeathInWork, drawLoneStall, drawRestartBeforeFailover, drawStallInWork } from './groups/member-faults.ts'
import { drawMembers } from './groups/members.ts'
import { drawRecreation } from './groups/recreation.ts'
import { drawShareFailover } from './groups/share-failover.ts'
import { drawCore } from './quorum/core.ts'
import { drawQuorum } from './quorum/quorum.ts'
import { drawCleaner } from './replication/cleaner.ts'
import { drawConfig } from './replication/config.ts'
import { drawDeparture } from './replication/departure.ts'
import { drawEndWatchers } from './replication/end-watchers.ts'
import { drawExposure } from './replication/exposure.ts'
import { drawInterruptedRestart } from './replication/interrupted-restart.ts'
import { drawLateMessages } from './replication/late-messages.ts'
import { drawLogDirs } from './replication/log-dirs.ts'
import { drawMoves } from './replication/moves.ts'
import { drawRepeatedReassignments } from './replication/reassignments.ts'
import { drawSleepingReader } from './replication/sleeping-reader.ts'
import { addedClientsOf, type Scenario, type ScenarioBounds } from './scenario.ts'
import { MAX_FAULTS } from './schedule.ts'
import { drawDependencies } from './dependencies.ts'
import { drawDeploys } from './deploys.ts'
import { drawServices } from './services.ts'
import { drawCachedController, drawGroups, drawRecovery, drawTransactions, drawUnusualSettings } from './settings.ts'
import { drawFailingWork } from './transactions/failing-work.ts'
import { drawHasty } from './transactions/hasty.ts'
import { SIDE_APPLICATIONS } from './transactions/side-transactions.ts'
import { drawTakeover } from './transactions/takeover.ts'
import { drawTransactionPrelude } from './transactions/transaction-prelude.ts'
import { drawLaggingOffsets, drawRepeatedMarkers, drawSlowCompletion } from './transactions/transaction-steps.ts'
import { drawDamagedServer } from './zookeeper/damaged-server.ts'
import { drawChain, drawEnsembleCounts } from './zookeeper/zookeeper.ts'

type Condition = (bounds: ScenarioBounds) => boolean

const workloadIn =
  (...names: readonly string[]): Condition =>
  ({ basis }) =>
    names.includes(basis.workload)

const isRebalance = workloadIn('rebalance')
const isShareQueue = workloadIn('share-queue')
const hasPlainClients = workloadIn('produce-consume', 'user-actions', 'idempotent', 'transactions')
const isPipeline = workloadIn(
  'copy-exactly-once',
  'copy-idempotent',
  'outbox',
  'outbox-commit-after',
  'outbox-commit-before',
  'rebalance',
)
/** These workloads run `transact` operations, and their final read returns only committed records. */
const isTransactional = workloadIn('transactions', 'bank', 'copy-exactly-once', 'compacted-table')
/** False if the user has asked for a number of operations. */
const mayAddOperations: Condition = ({ basis }) => basis.options.operations === 0
/** Excludes the low fault rate, for scenarios that would exceed its limit or use up most of it. */
const hasRoom: Condition = ({ schedule }) => schedule.maxFaults > MAX_FAULTS.low
const isRateNotLow: Condition = ({ basis }) => basis.options.faultRate !== 'low'
const takesTransactions: Condition = bounds =>
  isRateNotLow(bounds) && isTransactional(bounds) && mayAddOperations(bounds)

/** False for users' programs and for the profiles of `trial guarantees`, whose settings must not be varied. */
const testsCluster: Condition = bounds =>
  bounds.basis.options.profile === 'any' &&
  [hasPlainClients, isPipeline, isTransactional, isShareQueue, workloadIn('offsets')].some(fits => fits(bounds))

/** The faults of a scenario that has replaced the general schedule must run undisturbed. */
const takesMoreFaults: Condition = bounds =>
  testsCluster(bounds) &&
  hasRoom(bounds) &&
  bounds.others.length > 0 &&
  bounds.schedule.faults.every(fault => bounds.others.includes(fault))
/** So must a prelude. */
const takesRarePaths: Condition = bounds =>
  takesMoreFaults(bounds) && [...bounds.earlier.values()].every(({ prelude }) => prelude === undefined)
const takesRareCalls: Condition = bounds => takesRarePaths(bounds) && mayAddOperations(bounds)

const takesAdmins: Condition = bounds =>
  mayAddOperations(bounds) && (hasPlainClients(bounds) || isPipeline(bounds) || workloadIn('compacted-table')(bounds))

/** The workloads and services of users have no name here (`PlanBasis.workload`). */
const isOwnWorkload: Condition = bounds => workloadIn('')(bounds) && bounds.basis.draft.services === undefined

const allClients = (bounds: ScenarioBounds) => ({ clients: [...bounds.clients, ...addedClientsOf(bounds)] })

const zookeeperChain = (place: 'alone' | 'amid'): Scenario => ({
  stream: `zookeeper-${place}`,
  only: 'zookeeper',
  draw: (bounds, random) => drawChain(bounds, random, place, takesAdmins(bounds)),
  faults: place === 'alone' ? 'alone' : 'unlimited',
  // Services have faults of their own.
  when: bounds => hasRoom(bounds) && bounds.services.length === 0,
  sees: allClients,
})

export const SCENARIOS: readonly Scenario[] = [
  { stream: 'quorum', draw: drawQuorum, faults: 'unlimited', only: 'kraft' },
  { stream: 'ensemble', draw: drawEnsembleCounts, only: 'zookeeper' },
  { stream: 'rolling', draw: drawRolling, faults: 'unlimited' },
  { stream: 'recovery', draw: drawRecovery },
  { stream: 'transactions', draw: drawTransactions },
  { stream: 'cleaner', draw: drawCleaner },
  { stream: 'configs', draw: drawConfig },
  { stream: 'groups', draw: drawGroups },
  { stream: 'log-dirs', draw: drawLogDirs },
  { stream: 'core', draw: drawCore, faults: 'unlimited' },
  { stream: 'departure', draw: drawDeparture },
  { stream: 'quotas', draw: drawQuotas },
  { stream: 'exposure', draw: drawExposure, when: ({ schedule }) => schedule.isAimed },
  { stream: 'moves', draw: drawMoves, faults: 'unlimited' },
  { stream: 'former-life', draw: drawLateMessages },
  { stream: 'overdue', draw: drawOverdue },
  { stream: 'takeover', draw: drawTakeover, faults: 'unlimited' },
  { stream: 'hasty', draw: drawHasty },
  { stream: 'failing-work', draw: drawFailingWork },
  { stream: 'reassignments', draw: drawRepeatedReassignments },
  { stream: 'absence', draw: drawAbsence, faults: 'unlimited' },
  { stream: 'cached-controller', draw: drawCachedController, faults: 'unlimited' },

  // These scenarios interrupt a server between two of its internal steps.
  { stream: 'slow-committed-reads', draw: drawSlowCommittedReads, faults: 'unlimited', when: hasRoom },
  { stream: 'restart-during-stall', draw: drawRestartDuringStall, faults: 'unlimited', when: hasRoom },
  { stream: 'unsent-records', draw: drawUnsentRecords, faults: 'unlimited', when: hasRoom },
  {
    stream: 'interrupted-restart',
    draw: drawInterruptedRestart,
    faults: 'unlimited',
    when: hasRoom,
    sees: ({ basis }) => ({ operations: basis.draft.operations }),
  },

  // These scenarios target groups and consumers.
  { stream: 'growth', draw: drawGrowth, when: isShareQueue },
  { stream: 'share-failover', draw: drawShareFailover, faults: 'unlimited', when: isShareQueue },
  { stream: 'members', draw: drawMembers, when: isPipeline },
  { stream: 'recreation', draw: drawRecreation, when: isRebalance },
  {
    stream: 'import',
    draw: drawImport,
    when: isRebalance,
    // The import job copies the settings of a client, and must not inherit the short timeouts of `hasty`.
    sees: bounds => ({ clients: [...bounds.basis.draft.clients, ...addedClientsOf(bounds)] }),
  },
  {
    stream: 'backlog',
    draw: drawBacklog,
    faults: 'unlimited',
    when: bounds => isPipeline(bounds) && mayAddOperations(bounds),
  },
  { stream: 'death-in-work', draw: drawDeathInWork, faults: 'unlimited', when: isPipeline },
  { stream: 'stall-in-work', draw: drawStallInWork, faults: 'unlimited', when: isPipeline },
  { stream: 'restart-before-failover', draw: drawRestartBeforeFailover, faults: 'unlimited', when: isPipeline },
  { stream: 'lone-stall', draw: drawLoneStall, faults: 'alone', when: isPipeline },
  {
    stream: 'sleeping-reader',
    draw: (bounds, random) => drawSleepingReader(bounds, mayAddOperations(bounds), random),
    faults: 'alone',
    when: hasPlainClients,
  },
  {
    stream: 'end-watchers',
    draw: (bounds, random) => drawEndWatchers(bounds, bounds.basis.shape.clientTimeouts, random),
    faults: 'unlimited',
    when: bounds => hasPlainClients(bounds) && bounds.earlier.get('sleeping-reader')?.operations === undefined,
    sees: allClients,
  },

  // Whether offsets may expire depends on the subscriptions that earlier scenarios have generated.
  { stream: 'internal-logs', draw: (bounds, random) => drawInternalLogs(bounds.basis.workload, bounds, random) },
  {
    stream: 'expiry',
    draw: (bounds, random) => drawExpiry(bounds.basis.workload, bounds, random),
    faults: 'unlimited',
    sees: ({ basis }) => ({ clients: basis.draft.clients }),
  },

  zookeeperChain('alone'),
  zookeeperChain('amid'),
  { stream: 'damaged-server', draw: drawDamagedServer, faults: 'unlimited', only: 'zookeeper', when: hasRoom },

  {
    stream: 'coincidences',
    draw: (bounds, random) => drawCoincidences(bounds, random, testsCluster(bounds) ? 40 : 10),
    faults: 'unlimited',
    when: hasRoom,
  },

  // These are listed late, because their preludes (prelude.ts) only postpone faults that are already generated.
  { stream: 'role-changes', draw: drawRoleChanges, faults: 'unlimited', sees: allClients },
  { stream: 'slow-completion', draw: drawSlowCompletion, faults: 'unlimited', when: isRateNotLow },
  { stream: 'repeated-markers', draw: drawRepeatedMarkers, faults: 'unlimited', when: isRateNotLow },
  { stream: 'lagging-offsets', draw: drawLaggingOffsets, faults: 'unlimited', when: takesTransactions },
  ...SIDE_APPLICATIONS.map((side): Scenario => ({
    ...side,
    faults: 'unlimited',
    when: takesTransactions,
    sees: allClients,
  })),
  { stream: 'transaction-prelude', draw: drawTransactionPrelude, faults: 'unlimited', when: takesTransactions },
  {
    stream: 'bad-requests',
    draw: drawBadRequests,
    faults: 'unlimited',
    only: 'kraft',
    when: bounds => hasRoom(bounds) && testsCluster(bounds),
  },
  { stream: 'unusual-settings', draw: drawUnusualSettings, when: testsCluster },
  { stream: 'client-calls', draw: drawClientCalls, when: takesRareCalls },
  { stream: 'administration', draw: drawAdministration, faults: 'unlimited', when: takesRareCalls },
  { stream: 'forced-paths', draw: drawForcedPaths, when: takesRarePaths },
  {
    stream: 'server-errors',
    draw: (bounds, random) => drawServerErrors(bounds, random, takesTransactions(bounds)),
    faults: 'unlimited',
    only: 'kraft',
    when: takesMoreFaults,
    sees: allClients,
  },

  { stream: 'client-faults', draw: drawClientFaults, faults: 'unlimited', when: isOwnWorkload },
  { stream: 'services', draw: drawServices, faults: 'unlimited' },
  { stream: 'deploys', draw: drawDeploys, faults: 'unlimited' },
  { stream: 'dependencies', draw: drawDependencies, faults: 'unlimited' },
]
