/**
 * Implements `defineService`, which turns the definition of a user's service into a workload. A runtime runs the
 * service unchanged, reference producers fill the topics that it reads, and the verdict checks its side effects.
 */
import { givenOf } from './given-settings.ts'
import { FILLER_HOST } from './loaded-feeds.ts'
import { compareContinuedTrial, runToCheck } from './continued-trial.ts'
import { resolve } from 'node:path'
import type { GivenSettings } from '../../../config/given-settings.ts'
import { isPlainObject } from '../../../base/kinds.ts'
import { copyOptions } from './copy-options.ts'
import type { RecordedEvents, UserCode, Workload } from '../../../../workloads/contract.ts'
import { feederLabels } from '../../../../workloads/user/fed-topics.ts'
import { callingFile, folderOfFile } from '../../../../workloads/user/scripts/user-place.ts'
import { readableCodecs } from '../traffic/client-libraries.ts'
import { checkedOptions, checkServiceDefinition } from '../../definition/definition-problems.ts'
import type { ServiceOptions } from '../../definition/definition.ts'
import { withLateFeeds } from '../../definition/feeds/options.ts'
import { withSamples } from '../../definition/feeds/samples/sampled-input.ts'
import { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import { mergeWrittenFeeds } from '../../definition/feeds/written-feeds.ts'
import { CALLER_HOST, sentRequests } from '../requests/sent-requests.ts'
import { commandRuntime } from '../process/command-runtime.ts'
import { withEnvFiles } from '../process/launch.ts'
import { Setup } from './setup.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { commandWorkload } from './command-workload.ts'
import { drainServices } from './drain-services.ts'
import { serviceVerdict } from '../../verdict/service-verdict.ts'
import { POSTGRES_DATABASE, POSTGRES_HOST, POSTGRES_SEEDS, PostgresHost } from '../../databases/postgres-host.ts'
import { STORE_TRIALS, StoreHost } from '../../databases/store-host.ts'
import { STORES, storesOf } from '../../definition/stores.ts'
import { type Program, programsOf } from '../../definition/programs.ts'
import { SQLITE_DATABASES } from '../../databases/sqlite-databases.ts'
import { SqliteStart } from '../../databases/sqlite-start.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { restartsAfter } from './supervisor.ts'
import type { ServiceRuntime } from '../runtime.ts'
import { inProcessNode } from '../node/in-process-node.ts'
import type { ServiceDatabases } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { Outside, ReadonlyOutside } from '../../../../workloads/outside.ts'
import type { SqlRow } from '../../../../workloads/clients/databases/sql-database.ts'
import { reloadable } from '../../../base/runtime/reload.ts'
import { serviceInput } from '../../definition/input/service-input.ts'
import { runUserCheck } from '../../../../workloads/user/scripts/user-check.ts'
import { observeRun } from '../../verdict/observation/observe-run.ts'
import { COMPARISON } from '../../verdict/comparison.ts'
import { compareRun } from '../../verdict/compare-run.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { projectSecrets, withEnvironment, withMaskedSinks } from '../secrets/project-secrets.ts'
import { factsOf } from './service-facts.ts'
import { SimulatedReferences } from './simulated-references.ts'
import { REJECTS_LARGE, rejectsLarge } from '../../verdict/exemptions/large-records.ts'
import { expireInput } from './expire-input.ts'
import { withCommandVariants, withVariants } from './variant-workloads.ts'
import { BASELINE_CALLS } from '../../verdict/api-verdict.ts'
import { drawService, FEEDERS } from './draw-service.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { resolveService } from '../../definition/resolve-service.ts'
import { RECOVERY_VERDICT } from '../../verdict/progress/recovery.ts'
import { checkServiceRecovery } from './check-recovery.ts'
import { coded, unknownResult } from '../../../../checkers/verdict.ts'
import { LOST_DEAD_LETTERS, lostDeadLetters } from '../../verdict/ids/lost-dead-letters.ts'
import { earlyStalls } from '../../verdict/progress/early-stalls.ts'
import { EARLY_STALLS } from '../../verdict/progress/no-progress.ts'
import { sentWrites } from '../injection/sent-writes.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import { clientsOf } from '../operations/definition.ts'
import { withOperations } from '../operations/with-operations.ts'
import { DEFAULT_TIME_ZONE } from '../../../simulator/api/node/time-zone.ts'
import { overwritingSteps } from '../../definition/variants/overwrites.ts'
import type { EntryWorkload, ServiceMembers, ServiceWorkload, SimulatedService } from '../../../../workloads/kinds.ts'
import { runHost } from '../run-host.ts'

const SEEDED_LATE = 'a service got records before the tables of the seeded rows existed: create them in `migrations`'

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
export function serviceIn(folder: string, options: ServiceOptions, file?: string): ServiceWorkload {
  const sampled = withSamples(checkedOptions(options), folder)
  const given = withLateFeeds({ ...sampled, feeds: sampled.feeds ?? [] })
  const schemas = checkServiceDefinition(given, folder)
  const withMasks = withMaskedSinks(withEnvironment(given, options, file), folder)
  const { definition, warnings } = mergeWrittenFeeds(resolveService(withMasks))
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
      learned => serviceMembers(learned, runtime, parts, new SimulatedReferences(learned)),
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
  references: SimulatedReferences,
): ServiceMembers {
  const { folder, schemas, programs, postgres, stores, databases, setup, hide } = parts
  const { name } = definition
  const service = { definition, schemas, folder }
  const entries = entriesOf(parts)
  const codecs = readableCodecs([...entries.values()])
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
    client: context => runHost(definition, runtime, parts, context, references.loadedFeeds),
    drain(context) {
      const surroundings = TrialFeeds.of(definition, schemas, context.operations, context.outside)
      surroundings.throwFailure()
      leaveRows(postgres, context.outside)
      return drainServices(context, definition, surroundings)
    },
    checkers: ['kafka-log'],
    allowed: definition.allowed,
    timeZone: programs[0]?.definition.env?.['TZ'] ?? DEFAULT_TIME_ZONE,
    serviceDefinition: definition,
    userCode: { folder, hosts: hostLabelsOf(programs), firstId: FIRST_ID },
    ...(postgres === undefined ? {} : { database: POSTGRES_HOST }),
    stores: storesOf(definition),
    differences: operations => stores.flatMap(store => store.differences(operations)),
    restartsAfter: end => restartsAfter(programs, end),
    runUserCheck: (history, outside) =>
      runUserCheck(definition, history, outside, { databases: databasesIn(outside), requests: sentRequests(outside) }),
    facts: factsOf(service, programs, databases, parts.settings.cluster),
    expireInput,
    outageMs: definition.outageMs,
    check: checksFor(service, references, entries, hide).check,
  }
}

/** By the name of each program, the path of its `entry`. */
const entriesOf = ({ programs, folder }: Parts): ReadonlyMap<string, string> =>
  new Map(programs.flatMap(({ name, definition: { entry } }) => (entry ? [[name, resolve(folder, entry)]] : [])))

function simulatedService(
  definition: ResolvedService,
  parts: Parts,
  references: SimulatedReferences,
): SimulatedService {
  const { folder, schemas, programs, hide } = parts
  const service = { definition, schemas, folder }
  const entries = entriesOf(parts)
  const checksOf = (checked: ResolvedService) =>
    checksFor({ ...service, definition: checked }, references, entries, hide)
  const workload: EntryWorkload = {
    ...serviceMembers(definition, inProcessNode, parts, references),
    kind: 'service',
    beforeTrial: runs => references.findLoadedFeeds(runs),
    compare: comparerOf(service, references),
    injectionPoints: runs => references.injectionPoints(runs, hide, folder),
    overwritingSteps: all => overwritingSteps(definition, references.knownBaseline, all),
    repeatSerially: (trial, runs) => references.repeat(observeRun(definition, trial), runs),
  }
  const clients = clientsOf(definition, programs)
  return clients ? withOperations(workload, { ...service, clients, entries, hide, checksOf }) : workload
}

function checksFor(
  service: InputDefinition,
  references: SimulatedReferences,
  entries: ReadonlyMap<string, string>,
  hide: (name: string) => string,
): Pick<EntryWorkload, 'compare' | 'check'> {
  const { definition, folder } = service
  return {
    compare: comparerOf(service, references),
    check: (history, context, outside) =>
      [POSTGRES_SEEDS.in(outside), ...STORE_TRIALS.in(outside).values()].some(one => one?.wasLate)
        ? unknownResult(definition.name, coded('start-failed', SEEDED_LATE))
        : {
            ...serviceVerdict(definition, runToCheck({ history, facts: context.facts, outside }), context, { entries }),
            ...references.codeCounts(outside, folder),
            ...sentWrites(definition, outside, hide),
          },
  }
}

function comparerOf(service: InputDefinition, references: SimulatedReferences): EntryWorkload['compare'] {
  const { definition } = service
  return async (trial, runs, stateCheck) => {
    if (!trial.isDrained || TRAFFIC.in(trial.outside) === undefined) return
    const observed = observeRun(definition, trial)
    if (definition.api !== undefined) BASELINE_CALLS.set(trial.outside, (await references.baseline(runs)).calls)
    const lost = await lostDeadLetters(definition, observed, trial, references.of(observed, runs))
    LOST_DEAD_LETTERS.set(trial.outside, lost)
    EARLY_STALLS.set(trial.outside, await earlyStalls(trial, observed, runs, () => references.baseline(runs)))
    REJECTS_LARGE.set(trial.outside, await rejectsLarge(observed, references.of(observed, runs)))
    COMPARISON.set(trial.outside, await compareRun(definition, observed, references.of(observed, runs), stateCheck))
    RECOVERY_VERDICT.set(trial.outside, await checkServiceRecovery(service, { ...trial, observed }, runs, references))
    await compareContinuedTrial(definition, { ...trial, observed }, { runs, references }, stateCheck)
  }
}

async function migrate({ databases, sqlite }: Parts, migratedAtMs?: number, recorded?: RecordedEvents): Promise<void> {
  for (const database of databases) await database.prepare(inProcessNode, migratedAtMs, recorded)
  await sqlite?.prepare(inProcessNode)
}

function leaveRows(postgres: PostgresHost | undefined, outside: Outside): void {
  postgres?.leaveTraces(outside)
  for (const store of STORE_TRIALS.in(outside).values()) store.leaveEffects(outside)
  SQLITE_DATABASES.in(outside).leaveTraces(outside)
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

function databasesIn(outside: ReadonlyOutside): ServiceDatabases {
  const postgres = POSTGRES_DATABASE.in(outside)
  const sqlite = SQLITE_DATABASES.in(outside)
  return {
    sql: (...query) => (postgres?.query(...query) as readonly SqlRow[] | undefined) ?? sqlite.only?.sql(...query),
    sqlite: sqlite.all,
    store(name, args) {
      const store = STORE_TRIALS.in(outside).get(name)
      if (store === undefined) throw new Error(`the service has no ${STORES[name].title}: add \`${name}: true\``)
      return store.query(args)
    },
  }
}
