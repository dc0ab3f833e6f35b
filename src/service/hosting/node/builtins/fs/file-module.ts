/**
 * Builds `node:fs` and `node:fs/promises` for a simulated service. Each operation of operations.ts gets a synchronous,
 * a callback and a promise form, and Node's file streams run on top of them.
 */
import * as realFs from 'node:fs'
import { EventEmitter } from 'node:events'
import { promisify } from 'node:util'
import type { Incarnation } from '../../incarnation.ts'
import { callable, oldStyle } from '../../../../../simulator/api/node/callable.ts'
import type { WithOwnDates } from '../../../../../simulator/api/node/own-dates.ts'
import type { RandomSource } from '../../../../../simulator/api/node/random.ts'
import { FILE_CONSTANTS as constants } from '../linux-constants.ts'
import type { Output } from '../output.ts'
import { pathOfUrl } from '../paths.ts'
import { refuse } from '../refuse.ts'
import { fileHandlesOf, openFolder } from './file-handle.ts'
import { asFileError, OpenFiles, withDiskErrors } from './open-files.ts'
import { type Operations, operationsOf } from './operations.ts'
import { Overlay, type PathLike } from './overlay.ts'

/** An asynchronous call takes this much virtual time, except for `fsync` and `fdatasync`. */
const TAKES_US = 50

type Given = readonly unknown[]
type Done = (error: unknown, ...values: Given) => void
type Call = (...given: Given) => unknown

/** The callbacks of these calls receive the buffer after the number of bytes. */
const WITH_BUFFER: ReadonlySet<string> = new Set(['read', 'readv', 'write', 'writev'])

export interface FileModules {
  readonly fs: Readonly<Record<string, unknown>>
  readonly promises: Readonly<Record<string, unknown>>
}

export function filesOf(
  incarnation: Incarnation,
  folder: () => string,
  output: Output,
  randomSource: RandomSource,
  withOwnDates: WithOwnDates,
): FileModules {
  const overlay = new Overlay(incarnation, folder)
  const files = new OpenFiles(overlay, output, usesOnHost(incarnation))
  const operations = operationsOf(overlay, files, randomSource, withOwnDates)
  const forms = formsOf(incarnation, operations)
  const { sync, later } = forms
  waitForDisk(incarnation, forms, files, overlay)
  acceptIterables(forms)
  const exists = (path: PathLike): boolean => {
    try {
      return overlay.kindOf(overlay.pathOf(path)) !== undefined
    } catch {
      return false
    }
  }
  const laterExists = (path: PathLike, done: (is: boolean) => void): void =>
    incarnation.later(() => done(exists(path)), TAKES_US)
  Object.defineProperty(laterExists, promisify.custom, { value: async (path: PathLike) => exists(path) })
  Object.defineProperty(sync['realpathSync'], 'native', { value: sync['realpathSync'] })
  Object.defineProperty(later['realpath'], 'native', { value: later['realpath'] })
  const watching = { watch: () => watcher(), watchFile: () => watcher(), unwatchFile() {} }
  const { Dirent, Stats, Dir } = realFs
  const promises = { ...forms.promised, ...fileHandlesOf(forms.promised), constants, watch: watchForever }
  return {
    promises,
    fs: {
      ...sync,
      ...later,
      ...streamsOf(later),
      ...watching,
      ...foldersOf(operations, later),
      ...Object.fromEntries(['F_OK', 'R_OK', 'W_OK', 'X_OK'].map(name => [name, Reflect.get(constants, name)])),
      exists: laterExists,
      existsSync: exists,
      openAsBlob: async (path: PathLike) => new Blob([operations.readFile(path) as Buffer]),
      mkdtempDisposableSync: () => refuse(incarnation, 'fs.mkdtempDisposableSync', 'use mkdtempSync'),
      constants,
      Dir,
      Dirent,
      Stats,
      promises,
    },
  }
}

/** The trace names the user's files. Only the detail of a renaming is a path. */
function usesOnHost({ surroundings: { usedFile }, mounts }: Incarnation): OpenFiles['used'] {
  const onHost = (path: string): string => mounts.onHost(path) ?? path
  return (
    usedFile &&
    ((use, path, detail) => usedFile(use, onHost(path), use === 'renames' ? onHost(String(detail)) : detail))
  )
}

/** Only the promise forms take their data from a stream or another iterable. */
function acceptIterables({ promised }: Forms): void {
  const isIterable = (data: unknown): data is AsyncIterable<string | Uint8Array> =>
    typeof data === 'object' &&
    data !== null &&
    !ArrayBuffer.isView(data) &&
    (Symbol.iterator in data || Symbol.asyncIterator in data)
  for (const name of ['writeFile', 'appendFile']) {
    const write = promised[name]!
    const writeAll = async (to: unknown, data: AsyncIterable<string | Uint8Array>, options: unknown) => {
      const { encoding } = Object(typeof options === 'string' ? { encoding: options } : options)
      const pieces: Uint8Array[] = []
      for await (const piece of data) pieces.push(typeof piece === 'string' ? Buffer.from(piece, encoding) : piece)
      return write(to, Buffer.concat(pieces), options)
    }
    promised[name] = (to, data, options) => (isIterable(data) ? writeAll(to, data, options) : write(to, data, options))
  }
}

/** Makes the asynchronous `fsync` and `fdatasync` wait for the simulated disk. */
function waitForDisk(incarnation: Incarnation, { later, promised }: Forms, files: OpenFiles, overlay: Overlay): void {
  for (const name of ['fsync', 'fdatasync'] as const) {
    const wait = (number: number): Promise<void> =>
      new Promise((resolve, reject) => {
        const { path, file } = files.get(number, name)
        const release = incarnation.handles.hold()
        const settle = (code: () => void): void => {
          incarnation.enter(code)
          release()
        }
        incarnation.env.spawn(
          name,
          function* () {
            try {
              yield* overlay.sync(path, file)
              settle(resolve)
            } catch (error) {
              settle(() => reject(asFileError(error, name) as Error))
            }
          }.call(undefined),
        )
      })
    promised[name] = async (number: unknown) => wait(number as number)
    later[name] = (number: unknown, done: unknown) => {
      promised[name]!(number).then(
        () => process.nextTick(done as Done, null),
        (error: unknown) => process.nextTick(done as Done, error),
      )
    }
  }
}

function foldersOf({ readdir }: Operations, later: Forms['later']) {
  const opendirSync = (path: string) => openFolder(path, readdir(path, { withFileTypes: true }))
  return {
    opendirSync,
    opendir: (path: string, ...given: Given) => {
      const done = given.at(-1) as Done
      later['readdir']!(path, { withFileTypes: true }, (error: unknown, entries?: unknown[]) =>
        error === null ? done(null, openFolder(path, entries!)) : done(error),
      )
    },
  }
}

interface Forms {
  readonly sync: Record<string, Call>
  readonly later: Record<string, Call>
  readonly promised: Record<string, (...given: Given) => Promise<unknown>>
}

/** Derives the three forms of each operation, such as `statSync`, `stat` and `promises.stat`. */
function formsOf(incarnation: Incarnation, operations: Operations): Forms {
  const forms: Forms = { sync: {}, later: {}, promised: {} }
  for (const [name, operation] of Object.entries(operations) as [string, Call][]) {
    const run = (given: Given): unknown => withDiskErrors(name, () => operation(...given))
    const more = (given: Given): Given => (WITH_BUFFER.has(name) ? [given[1]] : [])
    forms.sync[`${name}Sync`] = (...given) => {
      incarnation.requireAlive()
      return run(given)
    }
    forms.later[name] = (...given) => {
      const done = given.findLast(one => typeof one === 'function') as Done | undefined
      if (done === undefined) throw missingCallback()
      const rest = given.slice(0, given.lastIndexOf(done))
      const [error, value] = attempt(() => run(rest))
      incarnation.later(
        () => (error === null ? done(null, ...(value === undefined ? [] : [value]), ...more(rest)) : done(error)),
        TAKES_US,
      )
    }
    forms.promised[name] = (...given) =>
      new Promise((resolve, reject) => {
        const [error, value] = attempt(() => run(given))
        incarnation.later(() => (error === null ? resolve(value) : reject(error as Error)), TAKES_US)
      })
    if (WITH_BUFFER.has(name)) {
      const [bytes, data] = name.startsWith('read') ? ['bytesRead', 'buffer'] : ['bytesWritten', 'buffer']
      const value = async (...given: Given) => ({ [bytes!]: await forms.promised[name]!(...given), [data!]: given[1] })
      Object.defineProperty(forms.later[name], promisify.custom, { value })
    }
  }
  return forms
}

function attempt(code: () => unknown): readonly [error: unknown, value?: unknown] {
  try {
    return [null, code()]
  } catch (error) {
    return [error]
  }
}

const missingCallback = (): Error =>
  Object.assign(new TypeError('The "cb" argument must be of type function. Received undefined'), {
    code: 'ERR_INVALID_ARG_TYPE',
  })

/** Points Node's file streams at the simulated calls through their `fs` option. */
function streamsOf({ open, close, read, write, writev, fsync }: Forms['later']) {
  const withOwn = (given: unknown): object => ({
    ...(typeof given === 'string' ? { encoding: given } : (given as object | undefined)),
    fs: { open, close, read, write, writev, fsync },
  })
  // Node would convert a URL by the rules of the host.
  const plain = (path: PathLike): PathLike => (path instanceof URL ? pathOfUrl(path) : path)
  class ReadStream extends oldStyle(realFs.ReadStream) {
    constructor(path: PathLike, options?: unknown) {
      super(...([plain(path), withOwn(options)] as unknown as []))
    }
  }
  class WriteStream extends oldStyle(realFs.WriteStream) {
    constructor(path: PathLike, options?: unknown) {
      super(...([plain(path), withOwn(options)] as unknown as []))
    }
  }
  // graceful-fs inherits from these classes by calling them without `new`.
  const classes = { ReadStream: callable(ReadStream), WriteStream: callable(WriteStream) }
  return {
    ...classes,
    FileReadStream: classes.ReadStream,
    FileWriteStream: classes.WriteStream,
    createReadStream: (path: PathLike, options?: unknown) => new ReadStream(path, options),
    createWriteStream: (path: PathLike, options?: unknown) => new WriteStream(path, options),
  }
}

/** Returns a watcher that never fires. During a trial, only the service itself changes its files. */
function watcher(): EventEmitter {
  const silent = new EventEmitter()
  return Object.assign(silent, { close() {}, ref: () => silent, unref: () => silent })
}

async function* watchForever(): AsyncGenerator<never> {
  await new Promise(() => {})
}
