/**
 * Decides what a service gets when it loads a native add-on. Add-ons cannot run in the simulation, but services import
 * many that a trial never calls. Code that catches a load error gets one, and takes its fallback. All other code gets a
 * stub that throws when it is called.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isInPackages } from '../../../../base/files/native-path.ts'
import { serviceCalls } from '../stacks.ts'
import { codedError, installedAt, type Packages } from './module-packages.ts'

const stubs = new WeakSet<object>()

/** A stub has every property, so it can serve as its own module namespace. */
export const isStub = (value: unknown): boolean => typeof value === 'function' && stubs.has(value)

/** Matches the specifiers of add-ons, which may be missing because they were never compiled. */
const ADD_ON = /\.node$|\bbuild[/\\](?:Release|Debug)[/\\]/

export class NativeAddOns {
  private readonly packages: Packages
  private readonly refuse: (name: string, member: string) => never
  /** Returns the path at which the process sees a file. */
  private readonly seen: (file: string) => string
  /** Maps each file that failed to load to its error and its stub. */
  private readonly failures = new Map<string, { readonly error: unknown; readonly stub: unknown }>()
  /** Counts failed attempts to load an add-on. `load` restores the count, so it sees only those of its package. */
  private attempts = 0
  /** An installed package is being loaded. */
  private isLoading = false

  constructor(packages: Packages, refuse: NativeAddOns['refuse'], seen: NativeAddOns['seen']) {
    this.seen = seen
    this.packages = packages
    this.refuse = refuse
  }

  /** Records that `require` did not find a module. */
  missed(id: string): void {
    if (ADD_ON.test(id)) this.attempts++
  }

  /** Loads a `.node` file. Packages delegate this to helper packages, so any calling package may catch the error. */
  addOn(file: string): unknown {
    const path = this.seen(file)
    return isExpected(name => name !== undefined) ? this.fail(path) : this.stub(installedAt(file)?.name ?? path)
  }

  private fail(name: string): never {
    this.attempts++
    // Packages read this error code as an optional add-on that is not installed.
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

  /** Tells whether the file's package declares an add-on, in its package.json or with a binding.gyp. */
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
    // A package that calls its add-on while it loads fails to load, and is then replaced by a stub as a whole.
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

/**
 * Tells whether a load error would be caught: by the nearest caller, or by outer callers as long as `counts` accepts
 * their packages.
 */
function isExpected(counts: (name: string | undefined) => boolean): boolean {
  for (const [index, { file, catches }] of serviceCalls().entries()) {
    if (index > 0 && !counts(installedAt(file)?.name)) return false
    if (catches()) return true
  }
  return false
}
