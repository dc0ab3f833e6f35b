/** The context of users' scripts: clients, a database, time, and the stop signal. */
import { copyValue } from '../../../src/base/copy-value.ts'
import type { Future } from '../../../src/base/task.ts'
import { msToUs } from '../../../src/base/time.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import {
  type AdminConfig,
  type ConsumerConfig,
  DEFAULT_ADMIN_CONFIG,
  DEFAULT_CONSUMER_CONFIG,
  DEFAULT_PRODUCER_CONFIG,
  DEFAULT_SHARE_CONSUMER_CONFIG,
  type ProducerConfig,
  type ShareConsumerConfig,
} from '../../../src/config/client.ts'
import { clientConfigProblem, givenOnly, producerConfigOf } from '../../../src/config/client-problems.ts'
import type { TopicSpec } from '../../../src/config/workload.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Json } from '../../../src/history/operation.ts'
import { AsyncAdmin } from './async-admin.ts'
import { AsyncConsumer, type ConsumerWatch } from './async-consumer.ts'
import { AsyncProducer } from './async-producer.ts'
import { AsyncShareConsumer } from './async-share-consumer.ts'
import { checkGroup, checkTime } from './check-arguments.ts'
import type { OpenOperation } from '../../contract.ts'
import type { ClientPoints } from '../../injection/client-points.ts'
import type { DatabaseTransaction } from '../../clients/databases/external-database.ts'
import type { SqlTransaction } from '../../clients/databases/sql-database.ts'
import type { ClientSettings, TimeoutName } from './client-settings.ts'
import { sqlDatabaseIn } from './finished-trial.ts'
import { noteError } from '../operations/errors-without-faults.ts'
import type { ScriptActivity } from './script-activity.ts'
import { TopicChanges } from './topic-changes.ts'
import { UserCalls } from './user-calls.ts'
import { noteClockRead } from '../../injection/point-survey.ts'
import type { UserContext } from '../user-state.ts'

/**
 * The argument of a user's script. Each process calls the script once: a crash ends the call, a restart calls it
 * again.
 */
export interface ScriptContext {
  /** The name of the client in reports and for the nemesis: its key in `clients`, or `n1`, `n2` and so on. */
  readonly name: string
  /** Host name of the script's machine, such as `client-2`. */
  readonly host: string
  /** 0 for the first process on this machine, then 1, 2, ... */
  readonly incarnation: number
  readonly topics: readonly TopicSpec[]
  /**
   * True when the script must return: all faults have healed, the producers are done, and the script's consumers have
   * read everything or have had enough time for it.
   */
  readonly isStopping: boolean
  /** Clients with timeouts that fit the cluster of the plan; pass only the settings that you change. */
  consumer(config?: Partial<ConsumerConfig>): AsyncConsumer
  /** A member of a share group, which is a queue: members get single records instead of partitions. */
  shareConsumer(config: Partial<ShareConsumerConfig> & { readonly groupId: string }): AsyncShareConsumer
  producer(config?: Partial<ProducerConfig>): AsyncProducer
  admin(config?: Partial<AdminConfig>): AsyncAdmin
  /**
   * One atomic, durable transaction of a database that outlives this process. Rejects with the error that `work`
   * throws.
   */
  transaction<T>(work: (tx: DatabaseTransaction) => T): Promise<T>
  /**
   * One transaction of an SQLite database that outlives this process; the workload's `schema` creates its tables.
   * Rejects with the error of a statement or of `work`, and rolls back.
   */
  sql<T>(work: (tx: SqlTransaction) => T): Promise<T>
  /** Virtual milliseconds, on this machine's clock. */
  sleep(ms: number): Promise<void>
  /** Milliseconds since the epoch by this machine's wall clock, which may be skewed. */
  wallClock(): number
  /**
   * Adds the invocation of an operation to the history, for `checkers` and `check`. Call it before the work begins, and
   * complete the result when the work has ended. `f` names the operation, and `value` is its argument, or null.
   */
  record(f: string, value: Json): OpenOperation
}

/** Observes the script's calls and provides the stop signal. */
export interface ScriptSupervisor {
  readonly isStopping: boolean
  /** Undefined in a run that does not use injection points. */
  readonly points: ClientPoints | undefined
  /** Creates the promises of the script's clients. */
  readonly edge: UserContext['edge'] & { sleep(future: Future<void>, env: Env): Promise<void> }
  /** Called when the script creates a client, or begins a transaction of the database. */
  acts(): void
  /** Called when the script sends a record to this topic. */
  writes(topic: string): void
  watchShared(groupId: string): ConsumerWatch
  watch(config: ConsumerConfig, consumer: Parameters<ScriptActivity['reader']>[2]): ConsumerWatch
}

const CALLS = new WeakMap<ScriptContext, UserCalls>()

/** The calls of a context are no field of it, because users get the context. */
export const callsOf = (context: ScriptContext): UserCalls => CALLS.get(context)!

/** @param folder the lines of the script's calls are named by paths that begin there */
export function scriptContext(
  name: string,
  context: UserContext,
  supervisor: ScriptSupervisor,
  folder: string,
): ScriptContext {
  const { env, spec, topics, runState } = context
  const changes = new TopicChanges(context)
  const timeouts = spec.config
  const clientId = spec.host
  const calls = new UserCalls(supervisor.points?.env ?? env, supervisor.edge, folder)
  const { membership, delivery } = timesFor(timeouts.requestTimeoutMs ?? DEFAULT_PRODUCER_CONFIG.requestTimeoutMs)
  const usual: Timeouts = { ...timeouts, ...membership, ...delivery }
  const own = <C extends object>(client: string, given: C | undefined): C => {
    const config = usable(supervisor, client, given)
    noteTimeouts(runState.clientSettings, config, usual)
    return config
  }
  const script: ScriptContext = {
    name,
    host: spec.host,
    incarnation: env.incarnation,
    // A copy: scripts may sort or change it, and the topics belong to the plan.
    topics: structuredClone(topics),
    get isStopping() {
      return supervisor.isStopping
    },
    consumer(given) {
      const config = {
        ...DEFAULT_CONSUMER_CONFIG,
        clientId,
        ...membership,
        ...timeouts,
        ...own('consumer', given),
      }
      return new AsyncConsumer(calls, config, changes, consumer => supervisor.watch(config, consumer))
    },
    shareConsumer(given) {
      const config = { ...DEFAULT_SHARE_CONSUMER_CONFIG, clientId, ...timeouts, ...own('share consumer', given) }
      checkGroup(given?.groupId)
      return new AsyncShareConsumer(calls, config, supervisor.watchShared(config.groupId))
    },
    producer(given) {
      const defaults = { ...DEFAULT_PRODUCER_CONFIG, clientId, ...timeouts, ...delivery }
      const config = producerConfigOf(defaults, own('producer', given))
      if (config.transactionalId !== null) runState.scriptActivity.transactionalIds.add(config.transactionalId)
      return new AsyncProducer(calls, config, topic => supervisor.writes(topic), runState.scriptActivity)
    },
    admin(given) {
      const config = { ...DEFAULT_ADMIN_CONFIG, clientId, ...timeouts, ...own('admin', given) }
      // A call about a deleted topic is retried for all of this time, which the plan does not cover.
      runState.clientSettings.setsTimeout('default.api.timeout.ms', config.defaultApiTimeoutMs, 0)
      return new AsyncAdmin(calls, config, changes)
    },
    ...databasesOf(context, supervisor, calls),
    sleep(ms) {
      checkTime('sleep', ms)
      return supervisor.edge.sleep(env.sleep(msToUs(ms)), env)
    },
    wallClock() {
      noteClockRead(runState)
      return env.wallClock()
    },
    record: (f, value) => recordOperation(context, calls, f, value),
  }
  CALLS.set(script, calls)
  return script
}

function databasesOf(
  { env, runState }: UserContext,
  supervisor: ScriptSupervisor,
  calls: UserCalls,
): Pick<ScriptContext, 'transaction' | 'sql'> {
  const { database } = runState
  const commit = <T>(begin: () => Future<T>): Future<T> => supervisor.points?.transaction(begin) ?? begin()
  return {
    transaction(work) {
      supervisor.acts()
      // `failure` finds no error: what the work returns is no result of a client, even if it has a field `error`.
      const call = { name: 'transaction', failure: () => ({}) }
      return calls.promise(call, () => commit(() => database.transaction(env, work, () => calls.currentLine())))
    },
    sql(work) {
      supervisor.acts()
      const call = { name: 'sql', failure: () => ({}) }
      return calls.promise(call, () => {
        const sql = sqlDatabaseIn(runState)
        return commit(() => sql.transaction(env, work, () => calls.currentLine()))
      })
    },
  }
}

/** @throws TrialError('config') for a configuration that Kafka's clients reject */
function usable<C extends object>(supervisor: ScriptSupervisor, client: string, given: C | undefined): C {
  supervisor.acts()
  const config = givenOnly(given ?? ({} as C))
  const problem = clientConfigProblem(config)
  if (problem !== undefined)
    throw new TrialError(
      'config',
      `the configuration of a ${client} cannot be used: ${problem}`,
      "names are Kafka's, camel-cased; ranges are those of its clients",
    )
  return config
}

const TIMEOUTS = {
  transactionTimeoutMs: 'transaction.timeout.ms',
  sessionTimeoutMs: 'session.timeout.ms',
  maxPollIntervalMs: 'max.poll.interval.ms',
  deliveryTimeoutMs: 'delivery.timeout.ms',
  requestTimeoutMs: 'request.timeout.ms',
} as const satisfies Record<string, TimeoutName>

type Timeouts = { readonly [Field in keyof typeof TIMEOUTS]?: number }

function noteTimeouts(settings: ClientSettings, given: Timeouts, usual: Timeouts): void {
  for (const field of Object.keys(TIMEOUTS) as (keyof Timeouts)[])
    settings.setsTimeout(TIMEOUTS[field], given[field] ?? 0, usual[field] ?? 0)
}

export interface OpenUserOperation extends OpenOperation {
  readonly index: number
  /** @param thrown what the user's function has thrown */
  info(error: string, thrown?: unknown): void
}

/** The history keeps a result as it was, whatever the script does with the object later. */
export function recordOperation(
  { recorder, runState, spec }: UserContext,
  calls: UserCalls,
  f: string,
  value: Json,
): OpenUserOperation {
  runState.scriptActivity.acts(spec.host)
  const open = recorder.invoke(f, copyValue(value))
  const index = open.index!
  runState.recordedInvocations.add(index)
  const operation = calls.operation(open, index, f)
  const hasSucceeded = runState.recordedFunctions
  if (!hasSucceeded.has(f)) hasSucceeded.set(f, false)
  return {
    index,
    ok(result) {
      operation.ok(copyValue(result))
      hasSucceeded.set(f, true)
    },
    fail: error => operation.fail(error),
    info(error, thrown) {
      operation.info(error)
      noteError(runState, calls, f, error, thrown)
    },
  }
}

/** Timeouts of consumers and producers with which groups and transactions recover before the trial is over. */
function timesFor(requestTimeoutMs: number): {
  readonly membership: Partial<ConsumerConfig>
  readonly delivery: Partial<ProducerConfig>
} {
  const deliveryTimeoutMs = 6 * requestTimeoutMs
  return {
    membership: {
      sessionTimeoutMs: 2 * requestTimeoutMs,
      heartbeatIntervalMs: Math.max(1, Math.round(requestTimeoutMs / 5)),
      maxPollIntervalMs: 6 * requestTimeoutMs,
    },
    delivery: {
      deliveryTimeoutMs,
      maxBlockMs: deliveryTimeoutMs,
      transactionTimeoutMs: 3 * requestTimeoutMs,
    },
  }
}
