/**
 * One disk of a machine. Each file and each directory has its own journal of unsynced operations. A machine crash keeps
 * an independently drawn prefix of each journal. Syncing a directory also makes the directory itself and its parents
 * durable, as a journalling file system does when it commits.
 */
import { defined, invariant } from '../../base/assert.ts'
import { below, draw32 } from '../../base/random.ts'
import { Future, type Task } from '../../base/task.ts'
import type { Micros } from '../../base/time.ts'
import { DiskError, type FileSystem } from '../api/disk.ts'
import type { MachineClock } from './clock.ts'
import { DigestKind } from './digest.ts'
import { diskId } from './disk-id.ts'
import type { Kernel } from './kernel.ts'
import { namesIn } from './path-names.ts'
import { type Entry, SimDirectory } from './sim-directory.ts'
import { SimFile } from './sim-file.ts'

/** Distinguishes the disks of a machine in digests. */
const SLOT = 1 << 16

interface MachineOfDisk {
  readonly host: string
  readonly index: number
  readonly clock: MachineClock
}

export class SimDisk implements FileSystem {
  readonly id: string
  readonly clock: MachineClock
  private readonly kernel: Kernel
  private readonly host: string
  /** Prefix for paths on this disk; empty on the machine's first disk. */
  private readonly mount: string
  private readonly machineIndex: number
  private readonly key: number
  private readonly root = new SimDirectory(undefined, '')
  private crashes = 0
  private isFull = false
  private isSyncFailing = false
  private isFailing = false
  private extraSyncUs: Micros = 0
  private writeFaults: readonly ((path: string) => boolean)[] = []

  /** `replacement`: 0 for an original disk, then 1, 2, ...; `slot`: the disk's index in the machine, from 0. */
  constructor(kernel: Kernel, machine: MachineOfDisk, replacement: number, slot = 0) {
    const { host, index, clock } = machine
    const drive = slot === 0 ? host : `${host}/disk-${slot + 1}`
    this.kernel = kernel
    this.host = host
    this.clock = clock
    this.mount = slot === 0 ? '' : `disk-${slot + 1}/`
    this.machineIndex = index + slot * SLOT
    this.id = diskId(kernel.rootKey, drive, replacement)
    this.key = draw32(kernel.rootKey, 'disk', drive, replacement)
  }

  open(path: string): SimFile {
    this.requireWorking(path)
    const { directory, name } = this.place(path)
    const existing = directory.entries.get(name)
    if (existing !== undefined) {
      invariant(existing instanceof SimFile, `${path} is a directory`)
      return existing
    }
    const file = new SimFile(this, directory, name)
    directory.put(name, file)
    this.logName(directory, path, undefined, () => directory.put(name, undefined))
    return file
  }

  exists(path: string): boolean {
    this.requireWorking(path)
    return this.find(path) !== undefined
  }

  list(directory: string): string[] {
    this.requireWorking(directory)
    const entry = this.find(directory)
    return entry instanceof SimDirectory ? [...entry.entries.keys()].sort() : []
  }

  kindOf(path: string): 'file' | 'directory' | undefined {
    this.requireWorking(path)
    const entry = this.find(path)
    return entry === undefined ? undefined : entry instanceof SimDirectory ? 'directory' : 'file'
  }

  makeDirectory(path: string): void {
    this.requireRoom(path)
    if (this.find(path) !== undefined) return
    const { directory, name } = this.place(path)
    this.within(directory, name)
  }

  rename(from: string, to: string): void {
    this.requireWorking(from)
    const entry = defined(this.find(from), `no such file: ${from}`)
    if (from === to) return
    const source = defined(entry.parent, 'the root is not renamed')
    const oldName = entry.name
    const { directory, name } = this.place(to)
    const replaced = directory.entries.get(name)
    source.put(oldName, undefined)
    directory.put(name, entry)
    this.logName(directory, to, undefined, () => {
      directory.put(name, replaced)
      source.put(oldName, entry)
    })
  }

  remove(path: string): void {
    this.requireWorking(path)
    const entry = this.find(path)
    if (entry === undefined) return
    const directory = defined(entry.parent, 'the root is not removed')
    const { name } = entry
    directory.put(name, undefined)
    this.logName(directory, path, undefined, () => directory.put(name, entry))
  }

  syncDirectory(path: string): Task<void> {
    this.requireWorking(path)
    const directory = this.find(path)
    if (!(directory instanceof SimDirectory)) return Future.completed<void>(undefined).wait()
    const upTo = directory.position
    return this.sync(`${directory.path}/`, `${directory.name}/`, ++directory.syncs, () =>
      markNamesSynced(directory, upTo),
    ).wait()
  }

  syncNow(path: string): void {
    this.requireWorking(path)
    if (this.isSyncFailing) throw new DiskError('EIO', path)
    const entry = this.find(path)
    if (entry instanceof SimDirectory) markNamesSynced(entry, entry.position)
    else entry?.markAllSynced()
    this.kernel.digest.event(DigestKind.Fsync, this.kernel.now, this.machineIndex)
  }

  /** For `File.persist`. */
  persistNames(directory: SimDirectory): void {
    markNamesSynced(directory, directory.position)
  }

  /**
   * Takes the time of an fsync, then calls `durable`, unless the machine has lost power meanwhile or the disk fails.
   * Continues even if the process dies. `name` and `nth` identify the draw of the duration.
   */
  sync(path: string, name: string, nth: number, durable: () => void): Future<void> {
    const { kernel } = this
    const { fsyncMinUs, fsyncMaxUs } = kernel.options.disk
    const drawn =
      fsyncMaxUs > fsyncMinUs
        ? fsyncMinUs + below(kernel.draw(this.key, 'fsync', name, nth), fsyncMaxUs - fsyncMinUs + 1)
        : fsyncMinUs
    const latency = drawn + this.extraSyncUs
    if (this.extraSyncUs > 0)
      kernel.slowSyncsEndAt.set(this.host, Math.max(kernel.slowSyncsEndAt.get(this.host) ?? -1, kernel.now + latency))
    const done = new Future<void>()
    const crash = this.crashes
    kernel.schedule(latency, () => {
      if (crash !== this.crashes) return
      if (this.isSyncFailing || this.isFailing) {
        kernel.digest.event(DigestKind.DiskFault, kernel.now, this.machineIndex)
        done.fail(new DiskError('EIO', path))
        return
      }
      durable()
      kernel.digest.event(DigestKind.Fsync, kernel.now, this.machineIndex)
      kernel.trace?.fsync(kernel.now, this.host, this.mount + path, latency)
      done.complete()
    })
    return done
  }

  setFull(on: boolean): void {
    this.isFull = on
    this.noteFault(on ? 1 : 0)
  }

  setFailingSync(on: boolean): void {
    this.isSyncFailing = on
    this.noteFault(on ? 3 : 2)
  }

  setFailing(on: boolean): void {
    this.isFailing = on
    this.noteFault(on ? 6 : 5)
  }

  failWrites(fails: (path: string) => boolean): () => void {
    this.writeFaults = [...this.writeFaults, fails]
    return () => {
      this.writeFaults = this.writeFaults.filter(other => other !== fails)
    }
  }

  failsWrite(path: string): boolean {
    if (!this.writeFaults.some(fails => fails(path))) return false
    this.noteFault(7)
    return true
  }

  slowSync(extraUs: Micros): void {
    this.extraSyncUs = extraUs
    this.noteFault(extraUs)
  }

  files(): string[] {
    const found: string[] = []
    const visit = (directory: SimDirectory): void => {
      for (const entry of directory.entries.values()) {
        if (entry instanceof SimDirectory) visit(entry)
        else found.push(entry.path)
      }
    }
    visit(this.root)
    return found.sort()
  }

  read(path: string): Uint8Array {
    return this.fileAt(path).stored()
  }

  /** Changes stored bytes without a write, as bit rot does. */
  damage(path: string, position: number, bytes: Uint8Array): void {
    this.fileAt(path).damage(position, bytes)
    this.noteFault(position)
    this.kernel.digest.addBytes(bytes, 0, bytes.length)
  }

  /** Gives a file a bad sector: all reads of it fail. */
  spoil(path: string): void {
    this.fileAt(path).isUnreadable = true
    this.noteFault(4)
    this.kernel.digest.addText(path)
  }

  /** @throws DiskError ENOSPC when the disk is full, EIO when it has failed */
  requireRoom(path: string): void {
    this.requireWorking(path)
    if (this.isFull) throw new DiskError('ENOSPC', path)
  }

  /** @throws DiskError EIO when the disk has failed */
  requireWorking(path: string): void {
    if (this.isFailing) throw new DiskError('EIO', this.mount + path)
  }

  noteWrite(buffer: Uint8Array, start: number, end: number): void {
    const { digest } = this.kernel
    // Tests of the digest write one wrong bit here, to see that the digest changes (see `Flip`).
    if (start < end && digest.isFlipped('disk')) buffer[start] = buffer[start]! ^ 1
    digest.event(DigestKind.Write, start, this.machineIndex)
    digest.addBytes(buffer, start, end)
  }

  noteTruncate(size: number): void {
    this.kernel.digest.event(DigestKind.Truncate, size, this.machineIndex)
  }

  /** The machine lost power: every file and directory keeps a prefix of its unsynced operations. */
  crash(): void {
    this.crashes++
    const directories: SimDirectory[] = []
    this.crashWithin(this.root, directories)
    for (const directory of directories) this.crashNames(directory)
  }

  private crashWithin(directory: SimDirectory, directories: SimDirectory[]): void {
    if (directory.operations.length > 0) directories.push(directory)
    for (const entry of directory.entries.values()) {
      if (entry instanceof SimDirectory) this.crashWithin(entry, directories)
      else if (entry.unsyncedOperations > 0) this.crashFile(entry)
    }
  }

  private crashFile(file: SimFile): void {
    const { path, units, size } = file
    const cut = (drawn: number): number => (this.isTorn(path) ? drawn : file.wholeOperations(drawn))
    const kept = this.kept(path, units, cut, file.persistedUnits)
    if (kept < units) {
      const operationsDropped = file.rollBack(kept)
      this.observeLoss(path, Math.max(0, size - file.size), operationsDropped)
    }
    file.markAllSynced()
  }

  private crashNames(directory: SimDirectory): void {
    const path = `${directory.path}/`
    const count = directory.operations.length
    const kept = this.kept(path, count, drawn => drawn)
    if (kept < count) for (const operation of directory.rollBack(kept)) this.observeLoss(operation.path, 0, 1)
    directory.markSynced(directory.position)
  }

  /**
   * How many of `units` survive a crash. A plan with explicit choices lists this number for each journal that loses
   * something; all others survive whole. In other plans the number is drawn: a quarter of the draws keeps everything,
   * another quarter nothing, and `cut` may lower the rest.
   */
  private kept(path: string, units: number, cut: (drawn: number) => number, least = 0): number {
    const { kernel } = this
    const { choices } = kernel
    const key = `lossy:${this.host}:${this.mount}${path}:${this.crashes}`
    let kept: number
    if (choices.isExplicit) kept = Math.min(units, choices.explicitValue(key) ?? units)
    else if (choices.model.mode === 'drawn' && choices.model.losesUnsynced === true) kept = 0
    else {
      const draw = draw32(this.key, 'lossy', path, this.crashes)
      const quarter = draw & 3
      kept = quarter === 0 ? units : quarter === 1 ? 0 : cut(below(draw, units + 1))
    }
    kept = Math.max(kept, least)
    if (kept < units) kernel.fire(key, kept)
    return kept
  }

  private isTorn(path: string): boolean {
    const { model } = this.kernel.choices
    return model.mode === 'drawn' && draw32(this.key, 'torn', path, this.crashes) < model.tornWrite * 0x100000000
  }

  private observeLoss(path: string, bytesDropped: number, operationsDropped: number): void {
    const { kernel } = this
    kernel.digest.add(bytesDropped)
    // In place of the incarnation of a process: the machine has lost these bytes, not one of its processes.
    kernel.observe(
      { kind: 'machine-crash-loss', path: this.mount + path, bytesDropped, operationsDropped },
      this.host,
      -1,
    )
  }

  /**
   * Logs a name operation with the function that undoes it. `created`: the directory that the operation creates, if
   * any.
   */
  private logName(directory: SimDirectory, path: string, created: SimDirectory | undefined, undo: () => void): void {
    directory.log(path, created, undo)
    this.kernel.digest.event(DigestKind.Name, this.kernel.now, this.machineIndex)
    this.kernel.digest.addText(path)
  }

  /** `detail` distinguishes the faults in the digest. */
  private noteFault(detail: number): void {
    this.kernel.digest.event(DigestKind.DiskFault, this.kernel.now, this.machineIndex)
    this.kernel.digest.add(detail)
  }

  private fileAt(path: string): SimFile {
    const entry = this.find(path)
    invariant(entry instanceof SimFile, `no such file: ${path}`)
    return entry
  }

  private find(path: string): Entry | undefined {
    let entry: Entry | undefined = this.root
    if (path === '') return entry
    for (const name of namesIn(path)) {
      if (!(entry instanceof SimDirectory)) return undefined
      entry = entry.entries.get(name)
    }
    return entry
  }

  /** Returns a path's directory and the name in it. Creates missing directories. */
  private place(path: string): { directory: SimDirectory; name: string } {
    const names = namesIn(path)
    let directory = this.root
    for (let index = 0; index < names.length - 1; index++) directory = this.within(directory, names[index]!)
    return { directory, name: names.at(-1)! }
  }

  /** The directory of this name. Creates it if it is missing. */
  private within(above: SimDirectory, name: string): SimDirectory {
    const known = above.entries.get(name)
    invariant(!(known instanceof SimFile), `${name} in ${above.path} is a file`)
    if (known !== undefined) return known
    const directory = new SimDirectory(above, name)
    above.put(name, directory)
    this.logName(above, directory.path, directory, () => above.put(name, undefined))
    return directory
  }
}

/** As a journalling file system commits: the directory itself and those above it are durable, too. */
function markNamesSynced(directory: SimDirectory, upTo: number): void {
  directory.markSynced(upTo)
  for (let child = directory; child.parent !== undefined; child = child.parent) child.parent.settle(child)
}
