/**
 * Implements `defineService`, which turns the definition of a user's service into a workload. A runtime runs the
 * service unchanged, reference producers fill the topics that it reads, and the verdict checks its side effects.
 */
import { givenOf } from './given-settings.ts'
import { FILLER_HOST } from './loaded-feeds.ts'
import { resolve } from 'node:path'
import type { GivenSettings } from '../../../config/given-settings.ts'
import { isPlainObject } from '../../../base/kinds.ts'
import { copyOptions } from './copy-options.ts'
import type { RecordedEvents, UserCode, Workload } from '../../../../workloads/contract.ts'
import { feederLabels } from '../../../../workloads/user/fed-topics.ts'
import { callingFile, folderOfFile } from '../../../../workloads/user/scripts/user-place.ts'
import { installedFor, readableCodecs } from '../traffic/client-libraries.ts'
import { checkedOptions, checkServiceDefinition } from '../../definition/definition-problems.ts'
import type { ServiceOptions } from '../../definition/definition.ts'
import { withLateFeeds } from '../../definition/feeds/options.ts'
import { withSamples } from '../../definition/feeds/samples/sampled-input.ts'
import { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import { mergeWrittenFeeds } from '../../definition/feeds/written-feeds.ts'
import { CALLER_HOST } from '../requests/sent-requests.ts'
import { commandRuntime } from '../process/command-runtime.ts'
import { withEnvFiles } from '../process/launch.ts'
import { Setup } from './setup.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { commandWorkload } from './command-workload.ts'
import { drainServices } from './drain-services.ts'
import { POSTGRES_HOST, PostgresHost } from '../../databases/postgres-host.ts'
import { StoreHost } from '../../databases/store-host.ts'
import { STORES, storesOf } from '../../definition/stores.ts'
import { type Program, programsOf } from '../../definition/programs.ts'
import { SqliteStart } from '../../databases/sqlite-start.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { restartsAfter } from './supervisor.ts'
import type { ServiceRuntime } from '../runtime.ts'
import { inProcessNode } from '../node/in-process-node.ts'
import type { ServiceDatabases } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { SqlRow } from '../../../../workloads/clients/databases/sql-database.ts'
import { reloadable } from '../../../base/runtime/reload.ts'
import { serviceInput } from '../../definition/input/service-input.ts'
import { runUserCheck } from '../../../../workloads/user/scripts/user-check.ts'
import { observeRun } from '../../verdict/observation/observe-run.ts'
import { projectSecrets, withEnvironment, withMaskedSinks } from '../secrets/project-secrets.ts'
import { factsOf } from './service-facts.ts'
import { expireInput } from './expire-input.ts'
import { withCommandVariants, withVariants } from './variant-workloads.ts'
import { drawService, FEEDERS } from './draw-service.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { resolveService } from '../../definition/resolve-service.ts'
import { clientsOf } from '../operations/definition.ts'
import { withOperations } from '../operations/with-operations.ts'
import { DEFAULT_TIME_ZONE } from '../../../simulator/api/node/time-zone.ts'
import { overwritingSteps } from '../../definition/variants/overwrites.ts'
import type { EntryWorkload, ServiceMembers, ServiceWorkload, SimulatedService } from '../../../../workloads/kinds.ts'
import { runHost } from '../run-host.ts'
import type { SimulatedReferences } from '../../references/simulated-references.ts'
import { ServiceState, type ServiceTypes } from '../service-state.ts'
import { recordService } from '../record-service.ts'
import { withStoredCalls } from '../process/secrets/missing-values.ts'
import { checkService } from '../../verdict/check-service.ts'
import { compareService } from '../../references/compare-service.ts'

/**
 * Defines a trial of your own service, for `workloads` in `trial.config.ts` or for `runTrials`.
 * @throws TrialError('config') for a definition that cannot be used
 * @example
 * ```ts
 * import { defineConfig, defineService } from 'kafka-trial'
 *
 * export default defineConfig({
 *   workloads: [
 *     defineService({
 *       name: 'billing',
 *       entry: './src/main.ts',
 *       feeds: [{ name: 'orders', value: id => JSON.stringify({ orderId: id }) }],
 *       postgres: { migrations: './migrations' },
 *     }),
 *   ],
 * })
 * ```
 */
export function defineService(options: ServiceOptions): Workload {
  return definedIn(callingFile(), isPlainObject(options) ? copyOptions(options) : options)
}

function definedIn(file: string, options: ServiceOptions): Workload {
  const workload = reloadable(() => serviceIn(folderOfFile(file), options, file))
  DEFINED_SERVICES.set(workload, { file, options })
  return workload
}

/** The file and the options of each service that a user has defined. */
export const DEFINED_SERVICES = new WeakMap<Workload, { readonly file: string; readonly options: ServiceOptions }>()

/**
 * @param folder the folder to which the paths of the definition are relative
 * @param file the file with the definition, if it has one
 */
export function serviceIn(
  folder: string,
  options: ServiceOptions,
  file?: string,
  origin: Pick<ResolvedService, 'isWithoutConfig' | 'isDraft'> = {},
): ServiceWorkload {
  const sampled = withSamples(checkedOptions(options), folder)
  const given = withLateFeeds({ ...sampled, feeds: sampled.feeds ?? [] })
  const schemas = checkServiceDefinition(given, folder)
  const withMasks = withMaskedSinks(withEnvironment(given, options, file), folder)
  const { definition, warnings } = mergeWrittenFeeds({ ...resolveService(withMasks), ...origin })
  const { masks } = projectSecrets(definition, folder)
  const hide = (name: string): string => masks.hideInName(name)
  const simulated = withEnvFiles(definition, folder)
  const programs = programsOf(definition.command === undefined ? simulated : definition, FEEDERS)
  const postgres = definition.postgres && new PostgresHost(definition.postgres, simulated, folder)
  const stores = StoreHost.allOf(simulated, folder)
  const databases = [...(postgres === undefined ? [] : [postgres]), ...stores]
  const sqlite = SqliteStart.of(simulated, folder)
  const setup = Setup.of(definition, folder, databases)
  const settings = givenOf(definition, folder, warnings)
  const parts = { folder, settings, schemas, programs, postgres, stores, databases, sqlite, setup, hide }
  if (definition.command === undefined)
    return withVariants(definition, schemas, (own, references) => simulatedService(own, parts, references))
  const runtime = commandRuntime(definition, folder)
  const common = { schemas, folder, programs, setup, cluster: settings.cluster }
  return withCommandVariants(definition, varied =>
    commandWorkload(
      {
        ...common,
        definition: varied?.definition ?? definition,
        varied,
        databases: shape => databases.map(one => one.draft(shape)),
      },
      runtime,
      learned => serviceMembers(learned, runtime, parts),
    ),
  )
}

/** What is made once for all trials of a definition. */
export interface Parts {
  readonly settings: GivenSettings
  readonly folder: string
  readonly schemas: TopicSchemas
  readonly programs: readonly Program[]
  readonly postgres: PostgresHost | undefined
  readonly stores: readonly StoreHost[]
  readonly databases: readonly (PostgresHost | StoreHost)[]
  readonly sqlite: SqliteStart | undefined
  readonly setup: Setup | undefined
  /** Masks the secrets of the project in the name of an injection point. */
  readonly hide: (name: string) => string
}

function serviceMembers(
  definition: ResolvedService,
  runtime: ServiceRuntime,
  parts: Parts,
  references?: SimulatedReferences,
): ServiceMembers<ServiceTypes> {
  const { folder, schemas, programs, postgres, stores, databases, setup, hide } = parts
  const { name } = definition
  const service = { definition, schemas, folder }
  const entries = entriesOf(parts)
  const codecs = readableCodecs([...entries.values()])
  const installed = new Map([...entries].map(([program, entry]) => [program, installedFor(entry)]))
  const hosts = hostLabelsOf(programs)
  return {
    name,
    describes: definition.describes ?? 'a service of your own',
    given: parts.settings,
    draw: shape => drawService(service, programs, databases, shape).map(drawn => ({ ...drawn, codecs })),
    input: serviceInput(service),
    ...(setup && { setup }),
    prepare: (...given) => (setup === undefined ? migrate(parts, ...given) : setup.prepare(...given)),
    storeFailure: () => stores.find(({ failure }) => failure !== undefined)?.failure,
    ended() {
      runtime.ended()
      // The in-process runtime has run the migrations, even for a service with a `command`.
      if (runtime !== inProcessNode) inProcessNode.ended()
      StoreHost.throwFailures(stores)
      postgres?.throwFailure()
    },
    client: context => runHost(definition, runtime, parts, context, references),
    drain(context) {
      const surroundings = TrialFeeds.of(definition, schemas, context.operations, context.runState)
      surroundings.throwFailure()
      leaveRows(postgres, context.runState)
      return drainServices(context, definition, surroundings)
    },
    checkers: ['kafka-log'],
    allowed: definition.allowed,
    expectedFailures: definition.expectedFailures ?? [],
    timeZone: programs[0]?.definition.env?.['TZ'] ?? DEFAULT_TIME_ZONE,
    serviceDefinition: definition,
    userCode: { folder, hosts, firstId: FIRST_ID },
    ...(postgres === undefined ? {} : { database: POSTGRES_HOST }),
    stores: storesOf(definition),
    differences: operations => stores.flatMap(store => store.differences(operations)),
    restartsAfter: end => restartsAfter(programs, end),
    createState: given => new ServiceState(given, hosts),
    record: (ended, runState) => recordService(ended, runState, { hide, installed }),
    runUserCheck(trial, runState, testsCheck) {
      const { database, sqlDatabase } = runState
      const data = { database, sqlDatabase, databases: databasesIn(runState), requests: trial.input.requests }
      return withStoredCalls(runState, calls => runUserCheck(definition, trial, { ...data, calls }, testsCheck))
    },
    facts: factsOf(service, programs, databases, parts.settings.cluster),
    expireInput,
    outageMs: definition.outageMs,
    check: (trial, compared) => checkService(service, trial, compared),
  }
}

/** By the name of each program, the path of its `entry`. */
const entriesOf = ({ programs, folder }: Parts): ReadonlyMap<string, string> =>
  new Map(programs.flatMap(({ name, definition: { entry } }) => (entry ? [[name, resolve(folder, entry)]] : [])))

function simulatedService(
  definition: ResolvedService,
  parts: Parts,
  references: SimulatedReferences,
): SimulatedService<ServiceTypes> {
  const { folder, schemas, programs, hide } = parts
  const service = { definition, schemas, folder }
  const checksOf = (checked: ResolvedService): Pick<EntryWorkload<ServiceTypes>, 'compare' | 'check'> => ({
    compare: (trial, runs, stateCheck) =>
      compareService({ ...service, definition: checked }, trial, { runs, references }, stateCheck),
    check: (trial, compared) => checkService({ definition: checked, folder }, trial, compared),
  })
  const workload: EntryWorkload<ServiceTypes> = {
    ...serviceMembers(definition, inProcessNode, parts, references),
    kind: 'service',
    beforeTrial: runs => references.prepareTrial(runs),
    ...checksOf(definition),
    injectionPoints: runs => references.injectionPoints(runs, hide, folder),
    overwritingSteps: all => overwritingSteps(definition, references.knownBaseline, all),
    repeatSerially: (trial, runs) => references.repeat(observeRun(definition, trial), runs),
  }
  const clients = clientsOf(definition, programs)
  return clients ? withOperations(workload, { ...service, clients, hide, checksOf }) : workload
}

async function migrate({ databases, sqlite }: Parts, migratedAtMs?: number, recorded?: RecordedEvents): Promise<void> {
  for (const database of databases) await database.prepare(inProcessNode, migratedAtMs, recorded)
  await sqlite?.prepare(inProcessNode)
}

function leaveRows(postgres: PostgresHost | undefined, runState: ServiceState): void {
  postgres?.leaveTraces(runState)
  for (const store of runState.stores.values()) store.leaveEffects(runState)
  runState.sqliteDatabases.leaveTraces(runState)
}

function hostLabelsOf(programs: readonly Program[]): UserCode['hosts'] {
  const instances = programs.flatMap(({ name, hosts, spares }) =>
    [...hosts, ...spares].map((host, index) => [host, { label: `${name}-${index + 1}`, program: name }] as const),
  )
  return {
    ...feederLabels(FEEDERS),
    [CALLER_HOST]: { label: 'caller' },
    [FILLER_HOST]: { label: 'feeder' },
    ...Object.fromEntries(instances),
  }
}

function databasesIn(runState: ServiceState): ServiceDatabases {
  const postgres = runState.postgresDatabase
  const sqlite = runState.sqliteDatabases
  return {
    sql: (...query) => (postgres?.query(...query) as readonly SqlRow[] | undefined) ?? sqlite.only?.sql(...query),
    sqlite: sqlite.all,
    store(name, args) {
      const store = runState.stores.get(name)
      if (store === undefined) throw new Error(`the service has no ${STORES[name].title}: add \`${name}: true\``)
      return store.query(args)
    },
  }
}
