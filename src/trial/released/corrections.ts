/**
 * Rules that were wrong in a release and have been corrected since. A replay of a released token or plan file names
 * them when its anomaly is gone. A change to the cluster, a fault or a checker that can end an anomaly belongs here.
 */
import { findWorkload } from '../../../workloads/index.ts'
import type { BuggifySite } from '../../config/buggify.ts'
import { DEFAULT_SERVER_CONFIG } from '../../config/cluster.ts'
import type { ClientSpec } from '../../config/workload.ts'
import type { Plan } from '../../plan/plan.ts'
import { type Release, RELEASES } from './releases.ts'

interface Correction {
  /** The anomaly that the wrong rule showed; absent: any. */
  readonly anomaly?: string
  /** Whether the rule can act in a run of the plan; absent: in every run. */
  readonly concerns?: (plan: Plan) => boolean
  /** It can make the experiment of an `r1-`, `r2-` or `c1-` token pass. Those hold neither a plan nor a release. */
  readonly concernsExperiments?: boolean
  /** The rule as it is now. */
  readonly rule: string
}

export type Corrections = Readonly<Record<Release, readonly Correction[]>>

const isUsers = ({ workload, served }: Plan): boolean => served === undefined && findWorkload(workload) === undefined
const isRetention = (config: string): boolean => config.startsWith('retention.')

const hasFault =
  (kind: string) =>
  ({ faults }: Plan): boolean =>
    faults.some(({ action }) => action.kind === kind)

const hasFix =
  (fix: Plan['mends'][number]) =>
  ({ mends, lateFixes = [] }: Plan): boolean =>
    mends.includes(fix) || lateFixes.some(({ id }) => id === fix)

const hasSite =
  (site: BuggifySite) =>
  ({ buggify = [] }: Plan): boolean =>
    buggify.includes(site)

function isTransactional(client: ClientSpec): boolean {
  const config = client.kind === 'app' ? client.producer : client.config
  return 'transactionalId' in config && typeof config.transactionalId === 'string'
}

/** By the last release that had the wrong rule. */
const CORRECTIONS: Corrections = {
  '8fd9719': [
    {
      anomaly: 'no-progress',
      rule: 'a client of your own that has read everything is ended inside its next poll, also in an endless loop',
    },
    { anomaly: 'invented-value', rule: 'records that your own producers send count as sent' },
  ],
  '06176e3': [
    {
      // The consumers of the workloads that ship all have a listener. A user's check may give the harm any name.
      concerns: isUsers,
      rule:
        "a script's KIP-848 consumer without a listener drops lost partitions at once, " +
        'and commits nothing for them',
    },
    {
      concerns: ({ cluster, topics }) =>
        cluster.server.logIndexSizeMaxBytes < DEFAULT_SERVER_CONFIG.logIndexSizeMaxBytes ||
        topics.some(({ configs }) => 'segment.index.bytes' in configs),
      rule: "an index that fills up in the middle of a follower's append fails that append",
    },
    {
      concerns: isUsers,
      rule: 'the time for recovery counts the timeouts that your own clients set',
    },
    {
      concerns: isUsers,
      rule: "a service's timers, sockets and TypeScript behave as with Node and tsc; short sleeps are exact",
    },
    {
      anomaly: 'missed-truncation',
      concerns: ({ topics }) => topics.some(({ configs }) => Object.keys(configs).some(isRetention)),
      rule: 'the leader epoch of an offset that retention removed before the final read is not known',
    },
    {
      anomaly: 'coordinator-state-mismatch',
      concerns: ({ workload }) => workload === 'offsets',
      rule: 'a group whose only commit was aborted is no part of the state that coordinators must agree on',
    },
    {
      anomaly: 'handled-twice',
      concerns: isUsers,
      rule: 'a refused call is no side effect, nor is the same PUT, DELETE or idempotency key again',
    },
    {
      concerns: ({ clients }) => clients.some(({ kind }) => kind === 'share'),
      rule: 'a group coordinator commits a record before each request to initialize the state of a share group',
    },
  ],
  f946f5e9: [
    {
      concerns: ({ operations }) => operations.some(({ client }) => client === 'postgres'),
      rule: 'PostgreSQL serves 32 sessions at once instead of six, and its own failure is no finding',
    },
    {
      concerns: ({ operations }) => operations.some(({ client }) => /^(?:postgres|mysql|mongodb|redis)$/.test(client)),
      rule: 'a database ends the session of a client whose last packet was lost in a power failure',
    },
    {
      concerns: isUsers,
      rule: 'a statement of SQL is a write or a commit by what it does, also after WITH or a comment',
    },
    {
      concerns: ({ operations }) => operations.some(({ client }) => client === 'mongodb'),
      rule: 'in MongoDB, a replacement with upsert has the change event `replace`, with the whole document',
    },
    {
      concerns: ({ operations }) => operations.some(({ client }) => client === 'mysql'),
      rule: 'MySQL and MariaDB know time zones by their names',
    },
    {
      anomaly: 'broker-assertion',
      concerns: ({ cluster }) => cluster.servers.some(({ roles }) => roles.includes('zookeeper')),
      rule: 'a group coordinator that restarts in the same leader epoch does not repeat its member ids',
    },
    {
      anomaly: 'nonlinearizable',
      concerns: ({ workload }) => workload === 'offsets',
      rule: 'a known issue that made a fetch stale also explains a later fetch that contradicts it',
    },
    {
      concerns: ({ topics }) => topics.some(({ configs }) => 'flush.messages' in configs),
      rule: 'records that `flush.messages` has flushed survive a power failure',
    },
  ],
  ccbae3c2: [
    {
      anomaly: 'aborted-read',
      concerns: ({ cluster, clients }) => cluster.server.transactionVersion < 2 && clients.some(isTransactional),
      rule: 'KAFKA-17754 also explains a late EndTxn whose decision is replicated after the client has sent its own',
    },
    {
      anomaly: 'no-progress',
      concerns: hasFault('alter-config'),
      rule: 'the administrator restores the setting of a topic if a late copy of an earlier request has undone it',
    },
    ...['request-breaks-rule', 'replica-breaks-rule', 'group-breaks-rule', 'missed-timeout', 'ignored-setting'].map(
      anomaly => ({
        anomaly,
        concerns: hasFault('disk-slow'),
        rule: 'a server may wait for a slow fsync that outlasts its fault',
      }),
    ),
    { concerns: isUsers, rule: 'a global that a service replaces, such as fetch, is replaced in all its modules' },
    ...['skipped-record', 'poll-skip', 'position-skips'].map(anomaly => ({
      anomaly,
      concerns: ({ workload }: Plan) => workload === 'client-library',
      concernsExperiments: true,
      rule: 'a consumer passes over transaction markers, and with read_committed over aborted records',
    })),
    ...['never-handled', 'wrong-state', 'handled-twice'].map(anomaly => ({
      anomaly,
      concerns: ({ workload }: Plan) => findWorkload(workload) === undefined,
      rule: 'a topic that only gets records after a fault leaves the trial unknown until `sinks` gives it a role',
    })),
    {
      anomaly: 'handled-twice',
      concerns: ({ workload }) => findWorkload(workload) === undefined,
      concernsExperiments: true,
      rule: 'a topic that a service reads may have a record twice, unless `sinks` lists it',
    },
    ...['vanished-read', 'inconsistent-offsets', 'duplicate'].map(anomaly => ({
      anomaly,
      concerns: ({ topics }: Plan) => topics.some(({ configs }) => Object.keys(configs).some(isRetention)),
      rule: 'diverged-below-log-start also explains records that end at the log start and return after a crash',
    })),
    {
      concerns: plan => hasFault('clock-step')(plan) && plan.clients.some(isTransactional),
      rule: "transaction-timeout-by-wall-clock also explains a stall after the coordinator's own clock steps back",
    },
    {
      concerns: plan =>
        plan.cluster.metadata !== 'zookeeper' && ['restart', 'rolling-restart'].some(kind => hasFault(kind)(plan)),
      rule: 'the restart of a broker that has not registered again counts as a crash in the survivability budget',
    },
  ],
  efab4926: [],
  '80e967c2': [
    {
      concerns: isUsers,
      rule: 'a client of your own that closes a group member or restarts is not stopped before it has tried again',
    },
    {
      anomaly: 'never-commits',
      concernsExperiments: true,
      rule: 'a service that commits without faults is not reported as one that never commits',
    },
    {
      concerns: plan => isUsers(plan) && plan.faults.some(({ action }) => 'machine' in action && action.machine),
      rule: 'what a service writes to a file with O_SYNC or O_DSYNC survives a power failure',
    },
    ...['never-handled', 'wrong-state', 'handled-twice'].map(anomaly => ({
      anomaly,
      concerns: ({ served }: Plan) => served !== undefined,
      concernsExperiments: true,
      rule: 'the topics of a foreign-key join in Kafka Streams are internal, so they are neither fed nor results',
    })),
  ],
  c31f6158: [
    {
      anomaly: 'handled-twice',
      concerns: ({ workload }) => findWorkload(workload) === undefined,
      concernsExperiments: true,
      rule: 'a topic with at-least-once delivery also accepts an equal copy that holds no id',
    },
    {
      anomaly: 'never-handled',
      concerns: ({ workload }) => findWorkload(workload) === undefined,
      concernsExperiments: true,
      rule: 'a record that a filtered feed ignores is not lost because a timer writes during an equal one',
    },
    {
      anomaly: 'never-handled',
      concerns: ({ workload }) => findWorkload(workload) === undefined,
      concernsExperiments: true,
      rule: 'a record whose results hold no id is not lost because a reference run has handled it late',
    },
    {
      anomaly: 'nonlinearizable',
      concerns: ({ workload, cluster }) =>
        workload === 'offsets' && cluster.server.offsetsRetentionMs < DEFAULT_SERVER_CONFIG.offsetsRetentionMs,
      rule: 'a known issue that made an offset seem expired also explains a later fetch that finds it',
    },
    {
      anomaly: 'two-owners',
      // The cleaner leaves the active segment alone, so the offsets topic must roll within the trial.
      concerns: ({ cluster: { metadata, server } }) =>
        metadata !== 'zookeeper' &&
        (server.logRollMs < DEFAULT_SERVER_CONFIG.logRollMs ||
          server.offsetsTopicSegmentBytes !== DEFAULT_SERVER_CONFIG.offsetsTopicSegmentBytes),
      rule: 'a coordinator may load two owners after the compacted offsets topic has lost committed records',
    },
    ...['aborted-read', 'poll-skip', 'int-poll-skip'].map(anomaly => ({
      anomaly,
      concerns: ({ clients }: Plan) => clients.some(isTransactional),
      rule: 'a known issue can explain the read of an aborted record that a read_uncommitted consumer had got earlier',
    })),
    {
      concerns: hasFix('elr-cleared-without-leader'),
      rule: 'the fix of elr-cleared-without-leader clears the ELR as soon as a new leader can commit without it',
    },
    {
      anomaly: 'too-many-deliveries',
      concerns: hasFix('lost-deliveries-count'),
      rule: 'the fix of lost-deliveries-count gives up the delivery limit for records that no member has released',
    },
    {
      anomaly: 'client-error',
      concerns: plan => isUsers(plan) && (plan.faults.length > 0 || plan.nemesis !== undefined),
      rule: 'each fault allows a client of your own five restarts after errors of Kafka',
    },
  ],
  '701697b0': [
    {
      anomaly: 'undelivered-record',
      concerns: ({ operations }) => operations.some(({ f }) => f === 'delete-records'),
      rule: 'a share group need not deliver a deleted record that comes back after a crash',
    },
    {
      concerns: isUsers,
      rule: 'as in Node, a closed socket can connect again, cloned dates are equal, and invalid arguments throw',
    },
    {
      concerns: ({ operations }) => operations.some(({ client }) => client === 'postgres'),
      rule: 'in PostgreSQL, a single statement runs first, and keeps its locks while its commit waits for the disk',
    },
    {
      anomaly: 'nonlinearizable',
      concerns: isUsers,
      rule: 'keys come from invocations alone, and a result that the model does not use is ignored',
    },
    ...[
      'nonlinearizable',
      'unexpected-element',
      'lost-element',
      'unexpected-message',
      'lost-message',
      'duplicate-id',
    ].map(anomaly => ({
      anomaly,
      concerns: isUsers,
      rule: 'a result of the wrong type is a mistake in the definition, or with faults a wrong-result-type',
    })),
    {
      anomaly: 'ignored-setting',
      concerns: ({ clients }) => clients.some(isTransactional),
      rule: 'the log cleaner also waits for an open transaction that its replica has copied as a follower',
    },
    {
      anomaly: 'client-error',
      rule: 'a member of a classic group looks for a coordinator that it has lost while its listener ran',
    },
    ...['replica-breaks-rule', 'position-skips'].map(anomaly => ({
      anomaly,
      concerns: ({ topics }: Plan) => topics.length > 1,
      rule: 'a consumer fetches topics whose ids it does not know under their own names',
    })),
    { concerns: hasSite('slow-rebalance'), rule: 'a member that is stuck before SyncGroup sends no heartbeats' },
    { concerns: hasSite('share-state-retries'), rule: 'a broker asks the share coordinator five times' },
    { concerns: hasSite('full-buffer'), rule: 'the buffer of a producer is full only while batches hold memory' },
  ],
  '1fadaabb': [],
}

/**
 * The rules, corrected since `release`, that may have ended an anomaly of the plan.
 * @param mayHaveShown false for anomalies that the release is known not to have shown
 */
export function correctedRules(
  release: Release,
  plan: Plan,
  mayHaveShown: (anomaly: string) => boolean,
  corrections = CORRECTIONS,
): readonly string[] {
  const rules = RELEASES.slice(RELEASES.findIndex(({ commit }) => commit === release))
    .flatMap(({ commit }) => corrections[commit])
    .filter(({ anomaly, concerns }) => (anomaly === undefined || mayHaveShown(anomaly)) && concerns?.(plan) !== false)
    .map(({ rule }) => rule)
  return [...new Set(rules)]
}

/** The notes for a token of real processes whose experiment no longer shows this anomaly. */
export const correctionNotes = (anomaly: string): readonly string[] =>
  RELEASES.flatMap(({ commit, version }) =>
    CORRECTIONS[commit]
      .filter(one => one.concernsExperiments === true && one.anomaly === anomaly)
      .map(({ rule }) => `note: corrected after version ${version}: ${rule}`),
  )
