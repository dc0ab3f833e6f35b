/**
 * Runs a program for Node as it is, as one process of the simulation: its modules, in CommonJS, ES modules or
 * TypeScript, are loaded anew for every life of the process, and see virtual time, timers, chance, network and disk.
 */
import { builtinsOf } from './builtins/builtins.ts'
import { dynamicCodeOf } from './builtins/dynamic-code.ts'
import { globalsOf } from './builtins/globals.ts'
import { threadStreamOf } from './builtins/log-thread.ts'
import { lazy, partsOf } from './builtins/parts.ts'
import { scopeOf } from './builtins/scope.ts'
import { Life } from './life.ts'
import { ModuleLoader } from './modules/module-loader.ts'
import { ModuleResolver } from './modules/module-resolver.ts'
import { ModuleSources } from './modules/module-source.ts'
import { sqliteOf } from './sqlite/modules.ts'
import { enlist } from './thread.ts'
import type { StartOptions } from '../programs.ts'
import type { Surroundings } from '../runtime.ts'

const resolver = new ModuleResolver()
let sources: ModuleSources | undefined

/** Starts the service. It ends with the process of `surroundings.env`. */
export function startService(surroundings: Surroundings, options: StartOptions): Life {
  const life = new Life(surroundings)
  // Traces name the lines that began what runs.
  life.keepsContext = surroundings.env.isTraced
  enlist(life, options.environment['TZ'] ?? 'UTC')
  const builtin = (name: string): unknown => builtins(name)
  const parts = partsOf(life, { ...options, builtin, loader: () => loader })
  const sqlite = sqliteOf(life, parts.process.cwd)
  const builtins = builtinsOf(life, parts, sqlite.builtin)
  const globals = globalsOf(life, parts)
  const scope = scopeOf(life, globals, (id, from) => loader.import(id, from))
  const names = ['global', 'globalThis', 'Function', ...Object.keys(globals)]
  sources ??= new ModuleSources(names, resolver.packages)
  const loader: ModuleLoader = new ModuleLoader({
    sources,
    resolver,
    globals: names.map(name => scope[name]),
    importerAt: file => dynamicCodeOf(scope).importerAt(file),
    builtin,
    addOn: sqlite.addOn,
    standIns: options.standIns ?? new Map(),
    replaced: new Map([['thread-stream', lazy(() => threadStreamOf(parts.output))]]),
  })
  // In an event of its own: promise jobs of services that start together would all run as those of the last one.
  life.later(() => {
    life.isStarting = true
    const started = (): void => void (life.isStarting = false)
    loader.run(options.entry, options.preload, options.folder).then(started, (error: unknown) => {
      started()
      life.fail(error)
    })
  })
  return life
}
