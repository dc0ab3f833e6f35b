/** Keeps the file descriptor table of a simulated service. Descriptors 0, 1 and 2 are stdin, stdout and stderr. */
import { DiskError, type File } from '../../../../../simulator/api/disk.ts'
import type { Surroundings } from '../../../runtime.ts'
import { FILE_CONSTANTS } from '../linux-constants.ts'
import type { Output } from '../output.ts'
import { fileError } from '../system-error.ts'
import type { Overlay, PathLike } from './overlay.ts'

const { O_APPEND, O_CREAT, O_DSYNC, O_EXCL, O_RDONLY, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = FILE_CONSTANTS
const CREATES = O_CREAT | O_TRUNC

const FLAGS: Readonly<Record<string, number>> = {
  r: O_RDONLY,
  'r+': O_RDWR,
  w: O_WRONLY | CREATES,
  'w+': O_RDWR | CREATES,
  wx: O_WRONLY | CREATES | O_EXCL,
  'wx+': O_RDWR | CREATES | O_EXCL,
  a: O_WRONLY | O_CREAT | O_APPEND,
  'a+': O_RDWR | O_CREAT | O_APPEND,
  ax: O_WRONLY | O_CREAT | O_APPEND | O_EXCL,
  'ax+': O_RDWR | O_CREAT | O_APPEND | O_EXCL,
}

function flagsOf(given: string | number | null | undefined): number {
  if (typeof given === 'number') return given
  // The flags `s` (synchronous I/O) and `x` may come first.
  const name = (given ?? 'r').replace('s', '').replace('xa', 'ax').replace('xw', 'wx')
  const flags = FLAGS[name]
  if (flags === undefined)
    throw Object.assign(new TypeError(`The argument 'flags' is invalid. Received '${given}'`), {
      code: 'ERR_INVALID_ARG_VALUE',
    })
  return given?.includes('s') ? flags | O_SYNC : flags
}

const OUTPUTS: Readonly<Record<string, number>> = { '/dev/stdin': 0, '/dev/stdout': 1, '/dev/stderr': 2 }
/** Descriptors start here, because a real Node process uses the lower ones itself. */
const FIRST = 20

interface OpenFile {
  readonly path: string
  readonly flags: number
  /** The file on the simulated disk, if it is there. */
  readonly file: File | undefined
  /** The content of a file that exists only on the real disk. */
  readonly content: Uint8Array | undefined
  position: number
}

export class OpenFiles {
  /** Tells the trace what the service does with its files. */
  readonly used: Surroundings['usedFile']

  private readonly overlay: Overlay
  private readonly output: Output
  private readonly open_ = new Map<number, OpenFile>()
  private next = FIRST

  constructor(overlay: Overlay, output: Output, used?: Surroundings['usedFile']) {
    this.used = used
    this.overlay = overlay
    this.output = output
  }

  open(given: PathLike, flagNames?: string | number | null, mode?: number): number {
    const { overlay } = this
    const path = overlay.pathOf(given)
    const output = OUTPUTS[path]
    if (output !== undefined) return output
    const flags = flagsOf(flagNames)
    const isWritten = (flags & (O_WRONLY | O_RDWR)) !== 0
    const kind = overlay.kindOf(path)
    if (kind === undefined) {
      if ((flags & O_CREAT) === 0) throw fileError('ENOENT', 'open', path)
      overlay.needFolder(path, 'open')
      if (mode !== undefined) overlay.notes.modes.set(path, mode)
    } else if ((flags & O_EXCL) !== 0 && (flags & O_CREAT) !== 0) throw fileError('EEXIST', 'open', path)
    else if (kind === 'directory' && isWritten) throw fileError('EISDIR', 'open', path)
    const file = isWritten ? overlay.own(path) : overlay.find(path)
    if (isWritten && (flags & O_TRUNC) !== 0) {
      file!.truncate(0)
      overlay.touch(path)
    }
    if (isWritten && kind === undefined) overlay.wrote(path, new Uint8Array())
    const content = file === undefined && kind === 'file' ? overlay.read(path) : undefined
    this.open_.set(this.next, { path, flags, file, content, position: 0 })
    return this.next++
  }

  /** @throws Error with the code EBADF */
  get(number: number, call: string): OpenFile {
    const open = this.open_.get(number)
    if (open === undefined) throw fileError('EBADF', call)
    return open
  }

  isOutput(number: number): boolean {
    return number >= 0 && number <= 2
  }

  close(number: number): void {
    if (this.isOutput(number)) return
    this.get(number, 'close')
    this.open_.delete(number)
  }

  /** Reads at `position`, or at the current file position if that is null. Returns the number of bytes read. */
  read(number: number, target: Uint8Array, position: number | null): number {
    if (number === 0) return 0
    const open = this.get(number, 'read')
    if (open.file === undefined && open.content === undefined) throw fileError('EISDIR', 'read')
    const from = position ?? open.position
    const bytes =
      open.file?.read(Math.min(from, open.file.size), target.length) ??
      open.content!.subarray(from, from + target.length)
    target.set(bytes)
    if (position === null) open.position = from + bytes.length
    return bytes.length
  }

  write(number: number, bytes: Uint8Array, position: number | null): number {
    if (number === 1 || number === 2) {
      this.output[number === 1 ? 'stdout' : 'stderr'].write(bytes)
      return bytes.length
    }
    const open = this.get(number, 'write')
    const { file } = open
    if (file === undefined || (open.flags & (O_WRONLY | O_RDWR)) === 0) throw fileError('EBADF', 'write')
    const isAppended = (open.flags & O_APPEND) !== 0
    const at = isAppended ? file.size : (position ?? open.position)
    if (at > file.size) file.append(new Uint8Array(at - file.size))
    if (at === file.size) file.append(bytes)
    else file.write(at, bytes)
    if ((open.flags & (O_SYNC | O_DSYNC)) !== 0) file.persist()
    if (position === null || isAppended) open.position = at + bytes.length
    this.overlay.touch(open.path)
    this.overlay.wrote(open.path, bytes)
    this.used?.(isAppended ? 'appends to' : 'writes', open.path, bytes)
    return bytes.length
  }

  size(number: number): number {
    const { file, content } = this.get(number, 'fstat')
    return file?.size ?? content?.length ?? 0
  }

  truncate(number: number, size = 0): void {
    const { file, path } = this.get(number, 'ftruncate')
    if (file === undefined) throw fileError('EINVAL', 'ftruncate')
    if (size < file.size) file.truncate(size)
    else if (size > file.size) file.append(new Uint8Array(size - file.size))
    this.overlay.touch(path)
  }
}

/** Turns an error of the simulated disk into one of the operating system. */
export const asFileError = (error: unknown, call: string): unknown =>
  error instanceof DiskError ? fileError(error.code, call) : error

export function withDiskErrors<T>(call: string, code: () => T): T {
  try {
    return code()
  } catch (error) {
    throw asFileError(error, call)
  }
}
