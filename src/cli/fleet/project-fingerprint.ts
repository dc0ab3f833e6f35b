/**
 * Computes the fingerprint of a project: its config file, the code that its workloads may run, and the versions of the
 * packages that this code needs. It does not depend on where the project lies, nor on line ends.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import type { Workload } from '../../../workloads/contract.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { type Fingerprint, shortHash } from '../../campaign/fleet/fingerprint.ts'
import { buildId } from '../../stored/build-id.ts'
import { importedNames, withImports } from '../../base/files/imported-files.ts'
import { isService } from '../../config/workload-kind.ts'
import { asService, type ServiceWorkload } from '../../../workloads/kinds.ts'

const CODE = /\.(?:[cm]?[jt]sx?|sql|proto|avsc|prisma|graphql)$/
/** Beside the config file, reporters write such files. */
const DATA = /\.(?:json|ya?ml)$/
const TEST = /\.(?:test|spec)\.\w+$/
/** Read by the runtime or by a service, without an import. */
const SETTINGS = /^(?:package\.json|[jt]sconfig.*\.json|\.env(?:\..*)?)$/
const SKIPPED = /^(?:\..*|node_modules|coverage|reports|tests?|__tests__)$/
/** The build stands for the code of this package. */
const OWN = ['dist', 'src', 'workloads', 'checkers'].map(folder => join(PACKAGE, folder, sep))

export function fingerprintOf(configFile: string | undefined, workloads: readonly Workload[]): Fingerprint {
  if (configFile === undefined) return { build: buildId(), parts: {} }
  const config = realpathSync(configFile)
  const root = dirname(config)
  const starts = [config, ...workloads.filter(isService).flatMap(filesOfService)]
  const files = withImports(starts, path => !OWN.some(folder => path.startsWith(folder)))
  const parts = [
    ...files.map(path => [relative(root, path).replaceAll(sep, '/'), hashOfFile(path)] as const),
    ...workloads.map(workload => [`the definition of ${workload.name}`, hashOfDefinition(workload, root)] as const),
    ...packagesOf(files),
  ]
  return { build: buildId(), parts: Object.fromEntries(parts.sort(([a], [b]) => (a < b ? -1 : 1))) }
}

const hashOfFile = (path: string): string => shortHash(readFileSync(path, 'latin1').replaceAll('\r\n', '\n'))

/** Its values, which may come from the environment. Its functions are in the files. */
function hashOfDefinition(workload: Workload, root: string): string {
  const definition = workload.kind === 'script' ? workload.definition : asService(workload)?.serviceDefinition
  const values = valuesIn(definition).map(([place, value]) => {
    const text = String(value).replaceAll('\r\n', '\n')
    return [place, text.includes(root) ? text.replaceAll(root, '.').replaceAll(sep, '/') : text]
  })
  return shortHash(JSON.stringify(values))
}

/** The primitive values in plain objects and lists, each with its place. */
function valuesIn(value: unknown, place = '', seen = new Set<unknown>()): (readonly [string, unknown])[] {
  if (typeof value === 'function' || value === undefined || seen.has(value)) return []
  if (typeof value !== 'object' || value === null) return [[place, value]]
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return []
  seen.add(value)
  return Object.entries(value).flatMap(([name, part]) => valuesIn(part, `${place}.${name}`, seen))
}

/**
 * The files and folders that a definition names. A service may load modules by computed names, so the code in the top
 * folder of each entry counts too, such as all of `src`.
 */
function filesOfService({ serviceDefinition, userCode }: ServiceWorkload): string[] {
  const { folder } = userCode
  const named = valuesIn(serviceDefinition).flatMap(([place, value]) => {
    if (typeof value !== 'string' || !/^[^\n\0]{1,250}$/.test(value)) return []
    // These hold our own words, such as `result`, which a folder may have as its name.
    if (/^\.(?:sinks|resolvedConditions)\b/.test(place)) return []
    const path = resolve(folder, value)
    const isInside = path.startsWith(folder + sep)
    // An absolute path outside of the project, such as `/tmp` or the path of a request, is no part of it.
    if (!existsSync(path) || path.includes(`${sep}node_modules${sep}`) || (!isInside && isAbsolute(value))) return []
    if (statSync(path).isDirectory()) {
      if (place.endsWith('.cwd') || `${folder}${sep}`.startsWith(path + sep)) return settingsIn(path)
      return value.includes('/') || !SKIPPED.test(value) ? filesBelow(path, true) : []
    }
    if (!place.endsWith('.entry')) return [path]
    const top = isInside ? join(folder, relative(folder, dirname(path)).split(sep)[0]!) : dirname(path)
    return [path, ...filesBelow(top, top !== folder)]
  })
  return [...named, ...settingsIn(folder), ...filesBelow(join(folder, 'config'), true)]
}

const entriesOf = (folder: string) =>
  statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(folder, { withFileTypes: true }) : []

const settingsIn = (folder: string): string[] =>
  entriesOf(folder).flatMap(entry => (entry.isFile() && SETTINGS.test(entry.name) ? [join(folder, entry.name)] : []))

function filesBelow(folder: string, withData: boolean): string[] {
  return entriesOf(folder).flatMap(entry => {
    const { name } = entry
    if (entry.isDirectory()) return SKIPPED.test(name) ? [] : filesBelow(join(folder, name), withData)
    const counts = (CODE.test(name) && !TEST.test(name)) || (withData && DATA.test(name))
    return entry.isFile() && counts ? [join(folder, name)] : []
  })
}

interface Manifest {
  readonly version?: string
  readonly dependencies?: object
  readonly optionalDependencies?: object
}

/** The installed packages that the files import, and their dependencies, except those that depend on the platform. */
function packagesOf(files: readonly string[]): (readonly [string, string])[] {
  const versions = new Map<string, Set<string>>()
  const seen = new Set<string>()
  const visit = (name: string, from: string): void => {
    const file = name === 'kafka-trial' ? undefined : manifestOf(name, from)
    if (file === undefined || seen.has(file)) return
    seen.add(file)
    const { version = '', dependencies, optionalDependencies = {} } = JSON.parse(readFileSync(file, 'utf8')) as Manifest
    versions.set(name, (versions.get(name) ?? new Set<string>()).add(`v${version}`))
    for (const next of Object.keys(dependencies ?? {})) if (!(next in optionalDependencies)) visit(next, dirname(file))
  }
  for (const file of files)
    for (const imported of importedNames(file)) {
      const [name] = /^(?:@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/.exec(imported) ?? []
      if (name !== undefined) visit(name, dirname(file))
    }
  return [...versions].map(([name, found]) => [`the package ${name}`, [...found].sort().join(' ')])
}

function manifestOf(name: string, from: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const file = join(folder, basename(folder) === 'node_modules' ? '' : 'node_modules', name, 'package.json')
    if (existsSync(file)) return realpathSync(file)
    if (folder === dirname(folder)) return undefined
  }
}
