/**
 * Workloads defined by users. Reference producers write to the topics, the user's `async` scripts consume them on
 * machines that crash and restart, and the user's check examines the result. The final drain and the checkers of the
 * history do not depend on the scripts, so that a failure of the cluster is not reported as a failure of a script.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { GuaranteeId } from '../../checkers/guarantees.ts'
import type { Task } from '../../src/base/task.ts'
import { secretsFromEnvironment } from '../../src/base/secrets/environment.ts'
import { addSecret, declareHarmless, noteCode, noteSecretsOf } from '../../src/base/secrets/secrets.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import type { ProducerConfig } from '../../src/config/client.ts'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../../src/config/workload.ts'
import { type GivenSettings, limitReplicas } from '../../src/config/given-settings.ts'
import { givenOnly } from '../../src/config/client-problems.ts'
import { runClient } from '../clients/client-script.ts'
import { SqlDatabase } from '../clients/databases/sql-database.ts'
import type { UserCode, Workload } from '../contract.ts'
import { surveyClients } from '../injection/survey-clients.ts'
import { type BrokerConfig, serverConfigOf } from './scripts/broker-config.ts'
import { checkDefinition, checkGenerator } from './scripts/definition-problems.ts'
import type { UserCheck } from './scripts/finished-trial.ts'
import {
  drainForUser,
  drawSends,
  feederHosts,
  feederLabels,
  feederSpec,
  topicOnCluster,
  type UserTopic,
  userTopicSpec,
} from './fed-topics.ts'
import { type ClusterDefinition, givenClusterOf } from './given-cluster.ts'
import type { NemesisContext } from './nemesis-context.ts'
import { codeOfDefinition } from './definition-code.ts'
import { runScript, type Script, type ScriptSurroundings } from './scripts/run-script.ts'
import type { PipelineChecker } from './scripts/pipeline-checker.ts'
import { callingFile, folderOfFile } from './scripts/user-place.ts'
import { clientHost, consumerSpec, inTimeOrder } from '../draft-parts.ts'
import {
  type HistoryChecker,
  type NamedChecker,
  operationCheckers,
  needsClientEnds,
  trialCheckers,
} from './scripts/history-checkers.ts'
import { withoutRecorded } from './scripts/run-checkers.ts'
import { runUserCheck, runUserCheckers } from './scripts/user-check.ts'
import type { ArbitraryOf, Generated, RecordData, RecordHeaders } from './input/record-parts.ts'
import { workloadInput, workloadPayload } from './input/workload-records.ts'
import { isError } from '../../src/base/runtime/built-ins.ts'
import {
  clientNames,
  type GeneratedClients,
  generatedClients,
  type GeneratorDefinition,
  hasGenerator,
  type Invocation,
} from './operations/definition.ts'
import { drawOperations } from './operations/generate.ts'
import { clientScript } from './operations/client-script.ts'
import { needsCleanElections } from './required-settings.ts'
import { withRecheck } from './scripts/recheck.ts'
import { refuserFor } from '../../src/definition/refusal.ts'
import type { ScriptWorkload } from '../kinds.ts'
import { type UserContext, UserState } from './user-state.ts'
import { recordScripts } from './record-user.ts'
import { suiteReferences, type SuiteReferences } from './suite-references.ts'
import { scriptVerdict } from './user-result.ts'
import type { RunSettings } from '../run-state.ts'
import type { ScriptRecord } from './user-record.ts'
import type { ExpectedFailure } from '../../src/config/expected-failure.ts'

/** The argument of `defineWorkload`. */
export interface WorkloadDefinition {
  /** The name for `trial run NAME`, and in tokens. */
  readonly name: string
  /**
   * The property that the workload checks, in one line for `trial run` and `trial list workloads`.
   * @default 'a workload of your own'
   */
  readonly describes?: string
  /**
   * The topics that reference producers fill. With `[]` there are no reference producers.
   * @default [{ name: 'events' }]
   */
  readonly topics?: readonly UserTopic[]
  /**
   * Topics that only your clients write.
   * @default []
   */
  readonly writes?: readonly UserTopic[]
  /**
   * Settings of all brokers, as in `server.properties`: `{ 'offsets.retention.minutes': '0.05' }`. Trials last only a
   * few virtual seconds, so minutes and hours may be fractions.
   */
  readonly brokerConfig?: BrokerConfig
  /**
   * The files of your own cluster: properties, compose files, Strimzi resources, or the output of
   * `kafka-topics --describe`. Every trial then has its servers, replication, elections and topics, and reference
   * producers have its `acks`. Timeouts stay shortened.
   * @default a generated cluster
   */
  readonly cluster?: readonly string[] | ClusterDefinition
  /**
   * Number of reference producers that write to the topics.
   * @default 2
   */
  readonly producers?: number
  /** Settings of these producers that every trial keeps. */
  readonly producerConfig?: Partial<ProducerConfig>
  /**
   * Smallest and largest number of records that the reference producers send in a trial.
   * @default [20, 120]
   */
  readonly records?: readonly [number, number]
  /**
   * The value of the record of send `id`: an arbitrary, or a function that returns a text or an arbitrary. The function
   * must depend on its arguments only.
   * @default JSON with both arguments
   */
  readonly value?: ArbitraryOf<RecordData> | ((id: number, key: string | null) => string | ArbitraryOf<RecordData>)
  /**
   * The key of a record, as `key` of a service's feed.
   * @default one of `k0` to `k20`, or null
   */
  readonly key?: Generated<RecordData>
  /** The headers of a record, as `headers` of a service's feed. */
  readonly headers?: RecordHeaders | Generated<RecordHeaders>
  /** Your clients: each runs as a process on a machine of its own. */
  readonly clients: Readonly<Record<string, Script>>
  /**
   * Injects and heals faults in virtual time, in place of the random faults. It gets a `NemesisContext`. Faults that
   * it leaves are healed before the final reads.
   * @default random faults
   */
  readonly nemesis?: ((nemesis: NemesisContext) => Promise<void>) | undefined
  /** SQL statements that create the tables of `context.sql`, an SQLite database that outlives the clients. */
  readonly schema?: string
  /**
   * Checks the finished trial, in addition to `checkers`. It gets a `JudgedTrial`, and may be async. It fails the trial
   * by a failed assertion, by returning false, or by yielding `UserFinding`s.
   */
  readonly check?: UserCheck
  /**
   * True: `check` asserts only a narrow property on purpose, so it is not tested with damaged copies of a trial.
   * @default false
   */
  readonly narrowCheck?: boolean
  /**
   * Guarantees of the cluster that `check` and `checkers` rely on. By default, trials get only settings that give them.
   * If other settings let Kafka break one, a finding about those `records` is no failure, and others are unknown.
   * @default ['read-stays']
   */
  readonly requires?: readonly GuaranteeId[]
  /**
   * Checkers of the operations that `context.record` added: names of `trial check`, names with options, and checker
   * objects. `kafka-log` checks the reference producers and the final reads. It is left out only if the list has
   * nothing but other names of the kind `history` in `trial list checkers`, which get the history of the whole trial.
   * @default ['kafka-log']
   */
  readonly checkers?: readonly (string | NamedChecker | PipelineChecker | HistoryChecker)[]
  /**
   * Anomalies that this workload accepts.
   * @default []
   */
  readonly allowed?: readonly string[]
  /**
   * Failures that you accept for now. Each is listed, and does not change the exit code. A failure prints its entry.
   * @default []
   */
  readonly expectedFailures?: readonly ExpectedFailure[]
  /** Variables whose values are no secrets, and so are not masked. */
  readonly harmless?: readonly string[]
}

/**
 * Defines a workload of your own, for `workloads` in `trial.config.ts` or for `runTrials`.
 * @throws TrialError('config') for a definition that cannot be used
 * @example
 * ```ts
 * import { defineWorkload } from 'kafka-trial'
 *
 * export const billing = defineWorkload({
 *   name: 'billing',
 *   topics: [{ name: 'orders' }],
 *   clients: {
 *     async billing(context) {
 *       const consumer = context.consumer({ groupId: 'billing' })
 *       consumer.subscribe(['orders'])
 *       await consumer.run({
 *         eachMessage: ({ partition, message }) =>
 *           context.transaction(tx => tx.put(`orders-${partition}/${message.offset}`, 'billed')),
 *       })
 *     },
 *   },
 *   *check({ log, database }) {
 *     for (const [partition, records] of Object.entries(log))
 *       for (const { offset, value, record } of records)
 *         if (!database.has(`${partition}/${offset}`))
 *           yield { anomaly: 'never-billed', title: `${value} was never billed.`, records: [record] }
 *   },
 * })
 * ```
 */
export function defineWorkload<Op extends Invocation, const Final extends Invocation = Op>(
  options: WorkloadDefinition | GeneratorDefinition<Op, Final>,
): Workload {
  const definition = withAllClients(options)
  const warnings = checkDefinition(definition)
  const { name } = definition
  const checksOperations = operationCheckers(definition.checkers).length > 0
  const file = callingFile()
  const surroundings = { feeders: feedersOf(definition), folder: folderOfFile(file), checksOperations }
  declareHarmless(definition.harmless ?? [], surroundings.folder)
  const code = codeOfDefinition(file)
  noteCode(code)
  const secrets = secretsFromEnvironment(definition, code)
  for (const secret of secrets) addSecret(secret)
  noteSecretsOf(name, secrets)
  const given = givenOf(definition, surroundings.folder)
  // Workers on other machines compare definitions, and so also what the files of the cluster say.
  const withCluster = { ...definition, described: given.cluster }
  const userCode = { folder: surroundings.folder, hosts: hostLabelsOf(definition), firstId: 0 }
  let baselineErrors: SuiteReferences['baselineErrors']
  const workload: ScriptWorkload<ScriptTypes> = {
    kind: 'script',
    name,
    definition: given.cluster === undefined ? definition : withCluster,
    describes: definition.describes ?? 'a workload of your own',
    given: warnings.length === 0 ? given : { ...given, warnings: [...warnings, ...(given.warnings ?? [])] },
    draw: shape => draw(definition, shape),
    input: workloadInput(definition, generatedClientsOf(definition)),
    client: context =>
      context.operations.some(({ f }) => f === 'run')
        ? runOwnScript(definition, context, surroundings)
        : runClient(context, workloadPayload(definition, context.operations)),
    drain: context =>
      drainForUser(
        context,
        workloadPayload(definition, context.operations),
        context.runState.scriptActivity.transactionalIds,
      ),
    checkers: trialCheckers(definition.checkers),
    ...(checksOperations && { kafkaHistory: withoutRecorded }),
    allowed: definition.allowed ?? [],
    expectedFailures: definition.expectedFailures ?? [],
    needsCleanElections: needsCleanElections(definition.requires),
    injectionPoints: runs => surveyClients(runs, Object.keys(definition.clients).length),
    userCode: withRecheck(userCode, definition),
    createState: settings => new UserState(settings, userCode.hosts),
    record: recordScripts,
    runUserCheck: async (trial, runState, testsCheck) =>
      runUserCheckers(definition, trial, await runUserCheck(definition, trial, runState, testsCheck)),
    recordsClientEnds: needsClientEnds(definition.checkers),
    compare: (trial, runs) =>
      suiteReferences(
        trial,
        runs,
        async () => (baselineErrors ??= [...(await runs.baseline(0)).errorsWithoutFaults.values()]),
      ),
    check: (trial, references) => scriptVerdict({ definition, folder: surroundings.folder }, trial, references),
  }
  return workload
}

interface ScriptTypes {
  readonly settings: RunSettings
  readonly state: UserState
  readonly record: ScriptRecord
  readonly references: SuiteReferences
}

/** Lists the clients of a generator among `clients`, so that they get machines and faults as the others do. */
function withAllClients(options: object): WorkloadDefinition {
  if (!hasGenerator(options)) return options as WorkloadDefinition
  checkGenerator(options, refuserFor('workload', options.name))
  const own = clientNames(options).map(name => [name, options.client])
  return { ...options, topics: options.topics ?? [], clients: { ...Object.fromEntries(own), ...options.clients } }
}

function generatedClientsOf(definition: WorkloadDefinition): GeneratedClients | undefined {
  if (!hasGenerator(definition)) return undefined
  const hostOf = (name: string) =>
    clientHost(feedersOf(definition).length + Object.keys(definition.clients).indexOf(name))
  const hosts = new Map(clientNames(definition).map(name => [name, hostOf(name)]))
  return generatedClients(definition, `workload '${definition.name}'`, hosts)
}

function givenOf(definition: WorkloadDefinition, folder: string): GivenSettings {
  const server = serverConfigOf(definition.brokerConfig)
  const producer = givenOnly(definition.producerConfig ?? {})
  const topics = topicsOf(definition)
  const refuse = refuserFor('workload', definition.name)
  const { cluster, warnings } = givenClusterOf(definition.cluster, folder, { topics, server, producer }, refuse)
  return {
    ...(cluster && { cluster, warnings }),
    server: { ...cluster?.server, ...server },
    topics: topics.map(topic => topicOnCluster(topic, cluster)),
    clients: Object.fromEntries(feedersOf(definition).map(host => [host, { ...cluster?.producer, ...producer }])),
  }
}

const feedersOf = ({ topics, producers = 2 }: WorkloadDefinition): string[] =>
  feederHosts(topics?.length === 0 ? 0 : producers)

/** Each script has one host, so its name is enough. */
function hostLabelsOf(definition: WorkloadDefinition): UserCode['hosts'] {
  const feeders = feedersOf(definition).length
  const scripts = Object.keys(definition.clients).map(
    (program, index) => [clientHost(feeders + index), { label: program, program }] as const,
  )
  return { ...feederLabels(feeders), ...Object.fromEntries(scripts) }
}

const DEFAULT_TOPICS: readonly UserTopic[] = [{ name: 'events' }]
/** Faults aim at partitions, so a workload without any topic gets this one, which stays empty. */
const UNUSED_TOPIC: UserTopic = { name: 'unused', partitions: 1 }

/** As in Kafka, a topic that gives no number of partitions or replicas gets the default of the brokers. */
function topicsOf(definition: WorkloadDefinition): readonly UserTopic[] {
  const { topics = DEFAULT_TOPICS, writes = [], brokerConfig, cluster } = definition
  const all = topics.length + writes.length === 0 ? [UNUSED_TOPIC] : [...topics, ...writes]
  // `topicOnCluster` fills these in, because the files may declare the topic.
  if (cluster !== undefined) return all
  const { numPartitions: partitions, defaultReplicationFactor: replicationFactor } = serverConfigOf(brokerConfig)
  const defaults = { ...(partitions && { partitions }), ...(replicationFactor && { replicationFactor }) }
  return all.map(topic => ({ ...defaults, ...givenOnly(topic) }))
}

function draw(definition: WorkloadDefinition, shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  const { topics: fed = DEFAULT_TOPICS, brokerConfig } = definition
  const feeders = feedersOf(definition)
  const scripts = Object.keys(definition.clients).map((script, index) => ({
    script,
    spec: consumerSpec(shape, clientHost(feeders.length + index)),
  }))
  const generated = generatedClientsOf(definition)
  const starts = scripts.map(({ script, spec }): OperationDraft => ({
    at: 0,
    client: spec.host,
    f: 'run',
    script,
    ...(generated?.hosts.has(script) && { recovers: true }),
  }))
  let input = drawSends(shape, feeders, fed, definition.records ?? [20, 120])
  if (generated !== undefined) input = fc.tuple(input, drawOperations(generated, shape)).map(all => all.flat())
  return input.map(sends => ({
    topics: topicsOf(definition).map(topic => userTopicSpec(shape, topic)),
    clients: [
      ...feeders.map(host => feederSpec(shape, host, definition.producerConfig)),
      ...scripts.map(({ spec }) => spec),
    ],
    operations: inTimeOrder([...starts, ...sends]),
    ...(brokerConfig === undefined
      ? {}
      : { server: limitReplicas(serverConfigOf(brokerConfig, shape.server), shape.brokers.length) }),
  }))
}

function* runOwnScript(
  definition: WorkloadDefinition,
  context: UserContext,
  surroundings: ScriptSurroundings,
): Task<void> {
  const run = context.operations.find(operation => operation.f === 'run')!
  const clients = generatedClientsOf(definition)
  const isGenerated = hasGenerator(definition) && clients?.hosts.has(run.script)
  const script = isGenerated ? clientScript(definition, clients!, context) : definition.clients[run.script]
  if (script === undefined)
    throw new TrialError(
      'config',
      `workload '${definition.name}' has no client '${run.script}'`,
      'the plan was made with another version of the workload',
    )
  openSql(definition, context.runState)
  yield* runScript(run.script, script, context, surroundings)
}

/** Creates the SQL database when the first client starts. @throws TrialError('config') when the schema has an error */
function openSql({ name, schema }: WorkloadDefinition, runState: UserState): void {
  if (schema === undefined || runState.sqlDatabase !== undefined) return
  try {
    runState.sqlDatabase = new SqlDatabase(schema)
  } catch (error) {
    const what = isError(error) ? error.message : String(error)
    throw new TrialError('config', `the schema of workload '${name}' has an error: ${what}`, 'it is SQL of SQLite')
  }
}
