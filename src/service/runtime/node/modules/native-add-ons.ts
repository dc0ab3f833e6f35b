/**
 * Native add-ons cannot run in the simulation, but services import many that a trial never calls. Code that expects
 * one to be missing gets the error, and takes its fallback. All other code gets a stub whose use is refused.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isInPackages } from '../../../../base/native-path.ts'
import { serviceCalls } from '../stacks.ts'
import { codedError, installedAt, type Packages } from './module-packages.ts'

const stubs = new WeakSet<object>()

/** It has every name, so it is its own namespace. */
export const isStub = (value: unknown): boolean => typeof value === 'function' && stubs.has(value)

/** How add-ons are named, also when they are not compiled. */
const ADD_ON = /\.node$|\bbuild[/\\](?:Release|Debug)[/\\]/

export class NativeAddOns {
  private readonly packages: Packages
  private readonly refuse: (name: string, member: string) => never
  /** By the file that could not be loaded. */
  private readonly failures = new Map<string, { readonly error: unknown; readonly stub: unknown }>()
  /** Attempts to load an add-on, but for those of packages that have loaded since. */
  private attempts = 0
  /** An installed package is being loaded. */
  private isLoading = false

  constructor(packages: Packages, refuse: NativeAddOns['refuse']) {
    this.packages = packages
    this.refuse = refuse
  }

  /** A name was not found. */
  missed(id: string): void {
    if (ADD_ON.test(id)) this.attempts++
  }

  /** What a `.node` file exports. Packages leave the search to other packages, so any of them may catch the error. */
  addOn(file: string): unknown {
    return isExpected(name => name !== undefined) ? this.fail(file) : this.stub(installedAt(file)?.name ?? file)
  }

  private fail(name: string): never {
    this.attempts++
    // Packages take this code for an optional add-on that is not installed.
    throw codedError('MODULE_NOT_FOUND', `${name} is a native add-on, which the simulation cannot run`)
  }

  /**
   * Loads a file of a package for another package or for the user's code.
   * @param canCatch false for a static `import`
   */
  load(file: string, from: string, canCatch: boolean, load: () => unknown): unknown {
    let failure = this.failures.get(file)
    if (failure === undefined) {
      const { attempts: before, isLoading } = this
      this.isLoading = isInPackages(file)
      try {
        return load()
      } catch (error) {
        const own = installedAt(file)
        const isNative = this.attempts > before || this.isDeclared(file)
        if (own === undefined || own.name === installedAt(from)?.name || !isNative) throw error
        this.failures.set(file, (failure = { error, stub: this.stub(own.name) }))
      } finally {
        this.attempts = before
        this.isLoading = isLoading
      }
    }
    const importer = installedAt(from)?.name
    if (canCatch && isExpected(name => name !== undefined && name === importer)) throw failure.error
    return failure.stub
  }

  /** Whether the package of the file says that it has an add-on. */
  isDeclared(file: string): boolean {
    const folder = installedAt(file)?.folder
    const manifest = folder === undefined ? undefined : this.packages.at(folder)
    if (manifest === undefined) return false
    let known = declared.get(manifest)
    if (known === undefined) {
      const platforms = Object.keys(manifest['optionalDependencies'] ?? {}).some(name => name.includes('linux-x64'))
      known = platforms || ['gypfile', 'napi', 'binary'].some(field => Boolean(manifest[field]))
      declared.set(manifest, (known ||= existsSync(join(manifest.folder, 'binding.gyp'))))
    }
    return known
  }

  private stub(name: string, path: readonly string[] = []): unknown {
    // A package that sets its add-on up when it loads becomes a stub itself.
    const use = (): never => (this.isLoading ? this.fail(name) : this.refuse(name, path.join('.')))
    const members = new Map<PropertyKey, unknown>([
      ['__esModule', true],
      ['then', undefined],
      [Symbol.toPrimitive, use],
    ])
    const get = (target: object, key: PropertyKey): unknown => {
      if (members.has(key)) return members.get(key)
      if (typeof key !== 'string' || key in target) return Reflect.get(target, key)
      members.set(key, key === 'default' && path.length === 0 ? stub : this.stub(name, [...path, key]))
      return members.get(key)
    }
    // Bundlers copy a module's own properties to an object with the module's prototype.
    const inherited = new Proxy(Function.prototype, { get })
    const stub: object = new Proxy(function () {}, {
      apply: use,
      construct: use,
      get,
      set: (_, key, value) => (members.set(key, value), true),
      getPrototypeOf: () => inherited,
    })
    stubs.add(stub)
    return stub
  }
}

const declared = new WeakMap<object, boolean>()

/** Whether the nearest call of the service catches errors, or one of those before it in packages that `counts`. */
function isExpected(counts: (name: string | undefined) => boolean): boolean {
  for (const [index, { file, catches }] of serviceCalls().entries()) {
    if (index > 0 && !counts(installedAt(file)?.name)) return false
    if (catches()) return true
  }
  return false
}
