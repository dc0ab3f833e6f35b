/**
 * Implements the operations of `node:fs` on the files that a simulated service sees. All of them are synchronous;
 * file-module.ts derives the callback and promise forms.
 */
import { dirname, join } from 'node:path/posix'
import type { WithOwnDates } from '../../../../../simulator/api/node/own-dates.ts'
import type { RandomSource } from '../../../../../simulator/api/node/random.ts'
import { FILE_CONSTANTS } from '../linux-constants.ts'
import { fileError } from '../system-error.ts'
import type { OpenFiles } from './open-files.ts'
import type { Overlay, PathLike } from './overlay.ts'
import { entryOf, statsOf } from './stats.ts'
import { invalidType } from '../../../../../simulator/api/node/validate.ts'

type Encoding = BufferEncoding | 'buffer' | null | undefined

interface ReadOptions {
  readonly encoding?: Encoding
  readonly flag?: string
}

interface WriteOptions extends ReadOptions {
  readonly mode?: number
  readonly flush?: boolean
}

interface StatOptions {
  readonly bigint?: boolean
  readonly throwIfNoEntry?: boolean
}

interface ReadPlace {
  readonly buffer?: NodeJS.ArrayBufferView
  readonly offset?: number
  readonly length?: number
  readonly position?: number | bigint | null
}

type Data = string | NodeJS.ArrayBufferView
type Target = PathLike | number
export type Operations = ReturnType<typeof operationsOf>

const optionsOf = <T extends object>(given: T | string | null | undefined): Partial<T> =>
  typeof given === 'string' ? ({ encoding: given } as Partial<T> & ReadOptions) : (given ?? {})

const decode = (bytes: Uint8Array, encoding: Encoding): Buffer | string => {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return encoding === undefined || encoding === null || encoding === 'buffer' ? buffer : buffer.toString(encoding)
}

const bytesOf = (data: Data, encoding?: Encoding): Uint8Array =>
  ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : Buffer.from(String(data), (encoding as BufferEncoding | null | undefined) ?? 'utf8')

const place = (position: unknown): number | null =>
  (typeof position === 'number' && position >= 0) || typeof position === 'bigint' ? Number(position) : null

export function operationsOf(
  overlay: Overlay,
  files: OpenFiles,
  randomSource: RandomSource,
  withOwnDates: WithOwnDates,
) {
  return {
    ...ofContent(overlay, files),
    ...ofOpenFiles(overlay, files),
    ...ofNames(overlay, files, randomSource),
    ...ofFolders(overlay),
    ...ofMetadata(overlay, files, withOwnDates),
  }
}

function ofContent(overlay: Overlay, files: OpenFiles) {
  const readFile = (from: Target, given?: ReadOptions | string | null): Buffer | string => {
    const { encoding } = optionsOf(given)
    if (typeof from === 'number') {
      const rest = new Uint8Array(files.isOutput(from) ? 0 : files.size(from))
      return decode(rest.subarray(0, files.read(from, rest, null)), encoding)
    }
    const path = overlay.pathOf(from)
    if (path === '/dev/null' || path === '/dev/stdin') return decode(new Uint8Array(0), encoding)
    if (overlay.need(path, 'open') === 'directory') throw fileError('EISDIR', 'read')
    const bytes = overlay.read(path)
    if (overlay.find(path) !== undefined) files.used?.('reads', path, bytes)
    return decode(bytes, encoding)
  }
  const writeFile = (to: Target, data: Data, given?: WriteOptions | string | null): void => {
    if (typeof data !== 'string' && !ArrayBuffer.isView(data))
      throw invalidType('data', 'of type string or an instance of Buffer, TypedArray, or DataView', data)
    const { encoding, flag = 'w', mode, flush = false } = optionsOf(given)
    if (typeof to !== 'number' && overlay.pathOf(to) === '/dev/null') return
    const number = typeof to === 'number' ? to : files.open(to, flag, mode)
    files.write(number, bytesOf(data, encoding), null)
    if (typeof to === 'number') return
    if (flush) overlay.syncNow(overlay.pathOf(to))
    files.close(number)
  }
  return {
    readFile,
    writeFile,
    appendFile: (to: Target, data: Data, given?: WriteOptions | string | null) =>
      writeFile(to, data, { flag: 'a', ...optionsOf(given) }),
    truncate(path: PathLike, size = 0): void {
      const number = files.open(path, 'r+')
      files.truncate(number, size)
      files.close(number)
    },
    copyFile(from: PathLike, to: PathLike, mode = 0): void {
      const source = overlay.pathOf(from)
      const target = overlay.pathOf(to)
      if (overlay.need(source, 'copyfile') === 'directory') throw fileError('EISDIR', 'copyfile', source, target)
      const flag = (mode & FILE_CONSTANTS.COPYFILE_EXCL) === 0 ? 'w' : 'wx'
      writeFile(target, Buffer.from(overlay.read(source)), { flag })
    },
  }
}

function ofOpenFiles(overlay: Overlay, files: OpenFiles) {
  const read = (number: number, first?: NodeJS.ArrayBufferView | ReadPlace, ...rest: readonly unknown[]): number => {
    const second = typeof rest[0] === 'object' ? rest[0] : { offset: rest[0], length: rest[1], position: rest[2] }
    const { buffer, offset, length, position } = (
      ArrayBuffer.isView(first) ? { ...(second as ReadPlace), buffer: first } : (first ?? {})
    ) as ReadPlace
    const target = bytesOf(buffer!)
    const from = offset ?? 0
    return files.read(number, target.subarray(from, from + (length ?? target.length - from)), place(position))
  }
  const write = (number: number, data: Data, ...rest: readonly unknown[]): number => {
    // With a string, the signature is write(fd, text, position, encoding).
    if (typeof data === 'string') return files.write(number, bytesOf(data, rest[1] as Encoding), place(rest[0]))
    const second = typeof rest[0] === 'object' ? rest[0] : { offset: rest[0], length: rest[1], position: rest[2] }
    const { offset, length, position } = (second ?? {}) as ReadPlace
    const bytes = bytesOf(data)
    const from = offset ?? 0
    return files.write(number, bytes.subarray(from, from + (length ?? bytes.length - from)), place(position))
  }
  /** Turns a call on one buffer into `readv` or `writev`, which handle several buffers in order. */
  const each =
    (call: (number: number, buffer: NodeJS.ArrayBufferView, position: number | null) => number) =>
    (number: number, buffers: readonly NodeJS.ArrayBufferView[], position?: number | null): number => {
      let total = 0
      for (const buffer of buffers)
        total += call(number, buffer, typeof position === 'number' ? position + total : null)
      return total
    }
  return {
    open: (path: PathLike, flags?: string | number, mode?: number) => files.open(path, flags, mode),
    close: (number: number) => files.close(number),
    read,
    write,
    readv: each((number, buffer, position) => files.read(number, bytesOf(buffer), position)),
    writev: each((number, buffer, position) => files.write(number, bytesOf(buffer), position)),
    ftruncate: (number: number, size?: number) => files.truncate(number, size),
    fsync: (number: number) => overlay.syncNow(files.get(number, 'fsync').path),
    fdatasync: (number: number) => overlay.syncNow(files.get(number, 'fdatasync').path),
  }
}

function ofNames(overlay: Overlay, files: OpenFiles, randomSource: RandomSource) {
  const refuseLink = (call: string) => (from: PathLike, to: PathLike) => {
    throw fileError('EPERM', call, String(from), String(to))
  }
  const remove = (path: string): void => {
    overlay.remove(path)
    files.used?.('removes', path, '')
  }
  return {
    rename(from: PathLike, to: PathLike): void {
      const source = overlay.pathOf(from)
      const target = overlay.pathOf(to)
      const kind = overlay.need(source, 'rename')
      overlay.needFolder(target, 'rename')
      const replaced = overlay.kindOf(target)
      if (replaced === 'directory' && kind === 'file') throw fileError('EISDIR', 'rename', source, target)
      if (replaced === 'directory' && overlay.names(target).length > 0)
        throw fileError('ENOTEMPTY', 'rename', source, target)
      overlay.rename(source, target)
      overlay.moved(target)
      files.used?.('renames', source, target)
    },
    unlink(given: PathLike): void {
      const path = overlay.pathOf(given)
      if (overlay.need(path, 'unlink') === 'directory') throw fileError('EISDIR', 'unlink', path)
      remove(path)
    },
    rmdir(given: PathLike): void {
      const path = overlay.pathOf(given)
      if (overlay.need(path, 'rmdir') === 'file') throw fileError('ENOTDIR', 'rmdir', path)
      if (overlay.names(path).length > 0) throw fileError('ENOTEMPTY', 'rmdir', path)
      remove(path)
    },
    rm(given: PathLike, { force = false, recursive = false } = {}): void {
      const path = overlay.pathOf(given)
      const kind = force ? overlay.kindOf(path) : overlay.need(path, 'rm')
      if (kind === 'directory' && !recursive)
        throw Object.assign(new Error(`Path is a directory: rm returned EISDIR (is a directory) ${path}`), {
          code: 'ERR_FS_EISDIR',
        })
      if (kind !== undefined) remove(path)
    },
    mkdtemp(prefix: string, given?: ReadOptions | string): Buffer | string {
      const path = overlay.pathOf(`${prefix}${randomSource.bytes(4).toString('base64url').slice(0, 6)}`)
      overlay.needFolder(path, 'mkdtemp')
      overlay.makeDirectory(path)
      return decode(Buffer.from(path), optionsOf(given).encoding ?? 'utf8')
    },
    link: refuseLink('link'),
    symlink: refuseLink('symlink'),
    readlink(given: PathLike): never {
      const path = overlay.pathOf(given)
      overlay.need(path, 'readlink')
      throw fileError('EINVAL', 'readlink', path)
    },
    realpath(given: PathLike): string {
      const path = overlay.pathOf(given)
      overlay.need(path, 'realpath')
      return overlay.realPath(path)
    },
  }
}

function ofFolders(overlay: Overlay) {
  const mkdir = (given: PathLike, options?: { readonly recursive?: boolean } | number): string | undefined => {
    const path = overlay.pathOf(given)
    const kind = overlay.kindOf(path)
    const isRecursive = typeof options === 'object' && options !== null && options.recursive === true
    if (kind === 'file' || (kind === 'directory' && !isRecursive)) throw fileError('EEXIST', 'mkdir', path)
    if (kind === 'directory') return undefined
    const above = overlay.kindOf(dirname(path)) === undefined && isRecursive ? mkdir(dirname(path), options) : undefined
    overlay.needFolder(path, 'mkdir')
    overlay.makeDirectory(path)
    // Like Node, a recursive call returns the first folder that it created.
    return isRecursive ? (above ?? path) : undefined
  }
  const readdir = (
    given: PathLike,
    options?: { readonly withFileTypes?: boolean; readonly recursive?: boolean; readonly encoding?: Encoding } | string,
  ): unknown[] => {
    const path = overlay.pathOf(given)
    if (overlay.need(path, 'scandir') === 'file') throw fileError('ENOTDIR', 'scandir', path)
    const { withFileTypes = false, recursive = false } = typeof options === 'object' ? (options ?? {}) : {}
    const found: unknown[] = []
    const visit = (folder: string, prefix: string): void => {
      for (const name of overlay.names(folder)) {
        const inner = join(folder, name)
        const kind = overlay.kindOf(inner) ?? 'file'
        found.push(withFileTypes ? entryOf(inner, name, kind) : prefix + name)
        if (recursive && kind === 'directory') visit(inner, `${prefix}${name}/`)
      }
    }
    visit(path, '')
    return found
  }
  const copy = (from: string, to: string): void => {
    if (overlay.need(from, 'cp') === 'directory') {
      mkdir(to, { recursive: true })
      for (const name of overlay.names(from)) copy(join(from, name), join(to, name))
      return
    }
    const file = overlay.own(to)
    file.truncate(0)
    file.append(Buffer.from(overlay.read(from)))
    overlay.wrote(to, file.stored())
  }
  const cp = (from: PathLike, to: PathLike): void => copy(overlay.pathOf(from), overlay.pathOf(to))
  return { mkdir, readdir, cp }
}

function ofMetadata(overlay: Overlay, files: OpenFiles, withOwnDates: WithOwnDates) {
  const { times, modes } = overlay.notes
  const statsAt = (path: string, kind: 'file' | 'directory', options?: StatOptions) => {
    const size = kind === 'directory' ? 4_096 : (overlay.find(path)?.size ?? overlay.read(path).length)
    return withOwnDates(statsOf({ path, kind, size, mode: modes.get(path), ...times.get(path) }, options?.bigint))
  }
  const stat = (given: PathLike, options?: StatOptions) => {
    const path = overlay.pathOf(given)
    const kind = overlay.kindOf(path)
    if (kind !== undefined) return statsAt(path, kind, options)
    if (options?.throwIfNoEntry === false) return undefined
    throw fileError('ENOENT', 'stat', path)
  }
  const change = (call: string, apply: (path: string, ...values: readonly never[]) => void) => ({
    [call]: (given: PathLike, ...values: readonly never[]): void => {
      const path = overlay.pathOf(given)
      overlay.need(path, call)
      apply(path, ...values)
    },
    [`f${call}`]: (number: number, ...values: readonly never[]) => apply(files.get(number, call).path, ...values),
    [`l${call}`]: (given: PathLike, ...values: readonly never[]) => apply(overlay.pathOf(given), ...values),
  })
  const msOf = (time: Date | number | string): number => (time instanceof Date ? time.getTime() : Number(time) * 1_000)
  return {
    stat,
    lstat: stat,
    fstat(number: number, options?: StatOptions) {
      if (files.isOutput(number)) return statsOf({ path: `${number}`, kind: 'output', size: 0 }, options?.bigint)
      const { path } = files.get(number, 'fstat')
      return statsAt(path, overlay.kindOf(path) ?? 'file', options)
    },
    statfs: () => ({
      type: 61_267,
      bsize: 4_096,
      blocks: 2 ** 20,
      bfree: 2 ** 19,
      bavail: 2 ** 19,
      files: 0,
      ffree: 0,
    }),
    access: (given: PathLike) => void overlay.need(overlay.pathOf(given), 'access'),
    ...change('chmod', (path, mode: number | string) => void modes.set(path, Number(mode))),
    ...change('chown', () => {}),
    ...change('utimes', (path, _accessed, changed: Date) => overlay.touch(path, msOf(changed))),
  }
}
