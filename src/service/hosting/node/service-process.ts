/**
 * Starts an unmodified Node program as one process of the simulation. It connects the module loader to the replaced
 * globals and built-in modules, so the program sees simulated time, randomness, network and disk. Its modules
 * (CommonJS, ES modules or TypeScript) are evaluated again on every restart.
 */
import { publishRuntimeEvent } from '../../../base/runtime/debugging.ts'
import { onReload } from '../../../base/runtime/reload.ts'
import { DEFAULT_TIME_ZONE, TimeZone } from '../../../simulator/api/node/time-zone.ts'
import { builtinsOf } from './builtins/builtins.ts'
import { dynamicCodeOf } from './builtins/dynamic-code.ts'
import { globalsOf } from './builtins/globals.ts'
import { threadStreamOf } from './builtins/log-thread.ts'
import { lazy, partsOf } from './builtins/parts.ts'
import { refuseAddOn } from './builtins/refuse.ts'
import { scopeOf } from './builtins/scope.ts'
import { Incarnation } from './incarnation.ts'
import { librdkafkaBindings } from './librdkafka/modules.ts'
import { consumerHooks, CONSUMERS_MODULE } from './modules/kafkajs-consumers.ts'
import { KafkajsSends, SENDS_MODULE } from './modules/kafkajs-sends.ts'
import { ModuleLoader } from './modules/module-loader.ts'
import { ModuleResolver } from './modules/module-resolver.ts'
import { ModuleSources } from './modules/module-source.ts'
import { oxcPackages } from './modules/oxc-packages.ts'
import { Mounts } from './mounts.ts'
import { sqliteOf } from './sqlite/modules.ts'
import { enlist } from './thread.ts'
import type { StartOptions } from '../../definition/programs.ts'
import type { Surroundings } from '../runtime.ts'
import { hideCountersInFunctions } from './modules/counters/function-text.ts'
import { OperationFailed } from '../../../../workloads/user/operations/definition.ts'

let resolver = new ModuleResolver()
let sources: ModuleSources | undefined
onReload(() => {
  resolver = new ModuleResolver()
  sources?.reload(resolver)
})

/** Starts the service, which lives no longer than the simulated process `surroundings.env`. */
export function startService(surroundings: Surroundings, options: StartOptions): Incarnation {
  // Within the process, a broken installation would look like an error of the service.
  oxcPackages()
  publishRuntimeEvent({ kind: 'process-starts', isTraced: surroundings.env.isTraced })
  const incarnation = new Incarnation(surroundings, new Mounts(options.folder))
  // A trace needs the asynchronous context to name the line that began each operation.
  incarnation.keepsContext = surroundings.env.isTraced
  if (options.locale !== undefined) incarnation.locale = options.locale
  incarnation.timeZone = TimeZone.of(options.environment['TZ'] ?? DEFAULT_TIME_ZONE)
  enlist(incarnation)
  const builtin = (name: string): unknown => builtins(name)
  const parts = partsOf(incarnation, { ...options, builtin, loader: () => loader })
  const sqlite = sqliteOf(incarnation, parts.process.cwd)
  const builtins = builtinsOf(incarnation, parts, sqlite.builtin)
  const globals = globalsOf(incarnation, parts)
  const { bindings, names } = scopeOf(incarnation, globals, (id, from) => loader.import(id, from))
  sources ??= new ModuleSources(names, resolver)
  sources.rewriterOf = surroundings.rewriterOf
  const standIns = new Set(options.standIns?.values())
  sources.coverageOf = file => (standIns.has(file) ? undefined : surroundings.coverage)
  hideCountersInFunctions()
  const loader: ModuleLoader = new ModuleLoader({
    sources,
    resolver,
    globals: bindings,
    importerAt: file => dynamicCodeOf(bindings.scope).importerAt(file),
    builtin,
    addOn: (id, from) => sqlite.addOn(id, from) ?? librdkafkaBindings(incarnation, { ...parts, ...options }, id, from),
    refuse: (name, member) => refuseAddOn(incarnation, name, member),
    cwd: parts.process.cwd,
    mounts: incarnation.mounts,
    standIns: options.standIns ?? new Map(),
    replaced: new Map<string, () => unknown>([
      [SENDS_MODULE, lazy(() => new KafkajsSends(surroundings.env))],
      [CONSUMERS_MODULE, lazy(() => consumerHooks(surroundings))],
      ['thread-stream', lazy(() => threadStreamOf(parts.output))],
      // The whole package would be evaluated again at each start, and cannot run inside its own simulation.
      ...(surroundings.loaded ? [['kafka-trial', () => ({ OperationFailed })] as const] : []),
    ]),
  })
  // Start in a separate event. Otherwise the promise jobs of services that start together would all be attributed to
  // the last of them.
  incarnation.later(() => {
    incarnation.isStarting = true
    const started = (): void => void (incarnation.isStarting = false)
    const evaluated = loader.run(options.entry, options.preload, options.folder)
    const opened = surroundings.loaded ? evaluated.then(() => handOver(incarnation, loader, options.entry)) : evaluated
    opened.then(started, (error: unknown) => {
      started()
      incarnation.fail(error)
    })
  })
  return incarnation
}

async function handOver(incarnation: Incarnation, loader: ModuleLoader, entry: string): Promise<void> {
  if (incarnation.isStopping) return
  incarnation.stopWaiting = incarnation.handles.hold()
  const { default: exported } = (await loader.import(entry)) as { readonly default?: { readonly default?: unknown } }
  await incarnation.surroundings.loaded!({
    // Compilers turn `export default` into a field of CommonJS's `exports`.
    defaultExport: exported?.default ?? exported,
    resume: code => void (incarnation.isStopping || incarnation.enter(code)),
  })
}
