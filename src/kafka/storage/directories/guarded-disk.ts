/**
 * Wraps the disk of a log directory that can fail without stopping the process (Kafka: LocalLog#maybeHandleIOException
 * and LogDirFailureChannel). The first I/O error takes the directory offline until the process restarts, even if the
 * disk recovers. This error and all later accesses throw a KafkaStorageException; requests then return
 * KAFKA_STORAGE_ERROR.
 */
import type { Task } from '../../../base/task.ts'
import { DiskError } from '../../../simulator/api/disk.ts'
import type { Disk, File } from '../../../simulator/api/disk.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'

/** True for the error that every access to an offline log directory throws. */
export function isStorageError(error: unknown): boolean {
  return error instanceof ApiError && error.code === ErrorCode.KAFKA_STORAGE_ERROR
}

export class GuardedDisk implements Disk {
  readonly id: string
  isOffline = false
  private readonly disk: Disk
  private readonly onFailure: () => void

  /** `onFailure`: called once, at the first I/O error. */
  constructor(disk: Disk, onFailure: () => void) {
    this.id = disk.id
    this.disk = disk
    this.onFailure = onFailure
  }

  open(path: string): File {
    return new GuardedFile(
      this,
      this.attempt(() => this.disk.open(path)),
    )
  }

  exists(path: string): boolean {
    return this.attempt(() => this.disk.exists(path))
  }

  list(directory: string): string[] {
    return this.attempt(() => this.disk.list(directory))
  }

  rename(from: string, to: string): void {
    this.attempt(() => this.disk.rename(from, to))
  }

  remove(path: string): void {
    this.attempt(() => this.disk.remove(path))
  }

  *syncDirectory(directory: string): Task<void> {
    this.requireOnline()
    try {
      yield* this.disk.syncDirectory(directory)
    } catch (error) {
      this.fail(error)
    }
  }

  failsWrite(path: string): boolean {
    return this.disk.failsWrite(path)
  }

  requireOnline(): void {
    if (this.isOffline) throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR, 'The log directory is offline.')
  }

  /** Always throws. Errors that are not disk errors are thrown unchanged. */
  fail(error: unknown): never {
    if (!(error instanceof DiskError)) throw error
    if (!this.isOffline) {
      this.isOffline = true
      this.onFailure()
    }
    throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR, error.message)
  }

  private attempt<T>(use: () => T): T {
    this.requireOnline()
    try {
      return use()
    } catch (error) {
      return this.fail(error)
    }
  }
}

/** Repeats the code of `attempt` in each method: a closure for every append and read would be slow. */
class GuardedFile implements File {
  private readonly disk: GuardedDisk
  private readonly file: File

  constructor(disk: GuardedDisk, file: File) {
    this.disk = disk
    this.file = file
  }

  get path(): string {
    return this.file.path
  }

  get size(): number {
    return this.file.size
  }

  get modifiedAt(): number {
    return this.file.modifiedAt
  }

  set modifiedAt(time: number) {
    this.file.modifiedAt = time
  }

  append(bytes: Uint8Array): void {
    this.disk.requireOnline()
    try {
      this.file.append(bytes)
    } catch (error) {
      this.disk.fail(error)
    }
  }

  write(position: number, bytes: Uint8Array): void {
    this.disk.requireOnline()
    try {
      this.file.write(position, bytes)
    } catch (error) {
      this.disk.fail(error)
    }
  }

  read(position: number, length: number): Uint8Array {
    this.disk.requireOnline()
    try {
      return this.file.read(position, length)
    } catch (error) {
      return this.disk.fail(error)
    }
  }

  view(): Uint8Array {
    this.disk.requireOnline()
    try {
      return this.file.view()
    } catch (error) {
      return this.disk.fail(error)
    }
  }

  stored(): Uint8Array {
    return this.file.stored()
  }

  truncate(size: number): void {
    this.disk.requireOnline()
    try {
      this.file.truncate(size)
    } catch (error) {
      this.disk.fail(error)
    }
  }

  persist(): void {
    this.disk.requireOnline()
    this.file.persist()
  }

  *fsync(): Task<void> {
    this.disk.requireOnline()
    try {
      yield* this.file.fsync()
    } catch (error) {
      this.disk.fail(error)
    }
  }
}
