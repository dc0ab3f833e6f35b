/**
 * Reports the files that a thread uses to the process of `trial run --watch`. It observes `node:fs`, so that it also
 * sees what a config file or a library reads, and no list of inputs can be incomplete.
 */
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import nodeModule from 'node:module'
import { join, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isInPackages } from '../../../../base/files/native-path.ts'
import { PACKAGE } from '../../../../base/package-folder.ts'
import { SEARCHED_FOLDERS } from '../../../../base/runtime/searched-folders.ts'

/**
 * What a run depends on: the content of a file, the entries of a folder, or only whether a path exists. `checksum` is
 * the content of a file that a build step of the run may write again.
 */
export type Aspect = 'content' | 'checksum' | 'entries' | 'existence'

export interface FileRead {
  readonly path: string
  readonly aspect: Aspect
  /** Taken before the read, so that no edit during a run is missed. */
  readonly state: string
  /** Node, a library or the config file has read it, and may keep the result as long as the process lives. */
  readonly isRetained: boolean
}

export type FileUse = FileRead | { readonly written: string }

/** The pipe to the watching process. Threads write to it synchronously, so nothing is lost when they hang or die. */
export const FILE_USES_FD = 4
/** Key of the environment data by which worker threads know that they are watched. */
export const WATCHED_THREADS = 'kafka-trial:watched'

const READS: Readonly<Record<string, Aspect>> = {
  readFile: 'content',
  createReadStream: 'content',
  readdir: 'entries',
  opendir: 'entries',
  exists: 'existence',
  access: 'existence',
  stat: 'existence',
  lstat: 'existence',
}
/** With the position of the written path among the arguments. */
const WRITES = { writeFile: 0, appendFile: 0, createWriteStream: 0, rename: 1, copyFile: 1 }

const DIST = join(PACKAGE, 'dist', sep)
const { readdirSync, readFileSync, statSync, writeSync } = fs

const checksums = new Map<string, { readonly version: string; readonly checksum: string }>()

function checksumOf(path: string): string {
  const version = stateOf(path, 'content')
  if (version === 'exists') return version
  if (checksums.get(path)?.version !== version)
    checksums.set(path, { version, checksum: createHash('sha256').update(readFileSync(path)).digest('hex') })
  return checksums.get(path)!.checksum
}

export function stateOf(path: string, aspect: Aspect): string {
  try {
    if (aspect === 'checksum') return checksumOf(path)
    if (aspect === 'entries') return readdirSync(path).sort().join('/')
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined) return ''
    const hasContent = aspect === 'content' && stats.isFile()
    return hasContent ? `${stats.mtimeMs} ${stats.ctimeMs} ${stats.size} ${stats.ino}` : 'exists'
  } catch {
    return ''
  }
}

const reported = new Set<string>()

function report(key: string, use: () => FileUse): void {
  if (reported.has(key)) return
  reported.add(key)
  try {
    writeSync(FILE_USES_FD, `${JSON.stringify(use())}\n`)
  } catch {
    // The watching process has ended, and this one follows.
  }
}

export function reportRead(path: string, aspect: Aspect, isRetained = false): void {
  // The harness asks the kernel for times and limits.
  if (path.startsWith(DIST) || /^\/(?:proc|sys)\//.test(path)) return
  report(`${aspect} ${isRetained} ${path}`, () => ({ path, aspect, isRetained, state: stateOf(path, aspect) }))
}

/** The path and everything below it is output of the run, which must not start the next run. */
export const reportWritten = (path: string): void => report(path, () => ({ written: path }))

/** @param isPaused true while reads are not to be reported */
export function reportFileUses(isPaused = () => false): void {
  const read = (given: unknown, aspect: Aspect, called: Function): void => {
    if (!isPaused()) withPath(given, path => reportRead(path, aspect, isInPackages(path) || !isCalledByHarness(called)))
  }
  for (const [name, aspect] of Object.entries(READS)) observe(name, ([path], called) => read(path, aspect, called))
  for (const [name, at] of Object.entries(WRITES)) observe(name, given => withPath(given[at], reportWritten))
  observe('open', ([path, flags], called) => {
    const writes = typeof flags === 'number' ? (flags & 3) !== 0 : typeof flags === 'string' && /[wa]/.test(flags)
    if (writes) withPath(path, reportWritten)
    else read(path, 'content', called)
  })
  nodeModule.syncBuiltinESMExports()
  // These read without `node:fs`: `loadEnvFile`, the resolver of services, and the ES module loader after Node 20.
  intercept(process, 'loadEnvFile', ([path = '.env'], called) => read(path, 'content', called))
  SEARCHED_FOLDERS.subscribe(folder => isPaused() || reportRead(folder as string, 'entries'))
  const registerHooks = Reflect.get(nodeModule, 'registerHooks') as ((hooks: object) => void) | undefined
  registerHooks?.({
    resolve(name: string, context: object, next: (name: string, context: object) => { readonly url: string }) {
      const found = next(name, context)
      if (found.url.startsWith('file:')) reportRead(fileURLToPath(found.url), 'content', true)
      return found
    },
  })
}

function withPath(given: unknown, use: (path: string) => void): void {
  if (typeof given === 'string' || given instanceof Buffer) use(resolve(String(given)))
  else if (given instanceof URL && given.protocol === 'file:') use(fileURLToPath(given))
}

type Observer = (given: readonly unknown[], called: Function) => void

function observe(name: string, observer: Observer): void {
  for (const form of [name, `${name}Sync`]) intercept(fs, form, observer)
  intercept(fs.promises, name, observer)
}

/** `readFileSync` calls `openSync`, which must not count as a read by Node. */
let depth = 0

function intercept(owner: object, name: string, observer: Observer): void {
  const original: unknown = Reflect.get(owner, name)
  if (typeof original !== 'function') return
  const apply = (target: Function, self: unknown, given: unknown[]): unknown => {
    try {
      if (depth++ === 0) observer(given, apply)
      return Reflect.apply(target, self, given)
    } finally {
      depth--
    }
  }
  Reflect.set(owner, name, new Proxy(original, { apply }))
}

function isCalledByHarness(called: Function): boolean {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  // The nearest calls may come from built-in functions such as `map`.
  Object.assign(Error, { prepareStackTrace: (_: Error, calls: unknown) => calls, stackTraceLimit: 3 })
  Error.captureStackTrace(holder, called)
  const file = holder.stack!.map(call => call.getFileName()).find(Boolean)
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  return file?.startsWith(pathToFileURL(DIST).href) === true
}
