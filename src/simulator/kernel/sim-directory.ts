/**
 * A directory: names of files and directories, and a journal of the name operations since its last sync, each with an
 * undo function. A machine crash keeps a prefix of the journal. A rename is a single operation, so it stays atomic even
 * then.
 */
import type { SimFile } from './sim-file.ts'

export type Entry = SimFile | SimDirectory

export interface NameOperation {
  /** The operation's number in this directory, from 0. */
  readonly position: number
  /** Full path, for reports. */
  readonly path: string
  /** The directory that the operation created, if any. */
  readonly created: SimDirectory | undefined
  undo(): void
}

export class SimDirectory {
  readonly entries = new Map<string, Entry>()
  parent: SimDirectory | undefined
  name: string
  private journal: NameOperation[] = []
  private logged = 0
  /** Number of syncs so far. It identifies the draw of the duration of each sync. */
  syncs = 0

  constructor(parent: SimDirectory | undefined, name: string) {
    this.parent = parent
    this.name = name
  }

  get path(): string {
    return this.parent === undefined ? '' : this.parent.pathOf(this.name)
  }

  pathOf(name: string): string {
    const own = this.path
    return own === '' ? name : `${own}/${name}`
  }

  /** Stores an entry under a name, or removes the name. Updates the entry's parent and name. */
  put(name: string, entry: Entry | undefined): void {
    if (entry === undefined) {
      this.entries.delete(name)
      return
    }
    this.entries.set(name, entry)
    entry.parent = this
    entry.name = name
  }

  log(path: string, created: SimDirectory | undefined, undo: () => void): void {
    this.journal.push({ position: this.logged++, path, created, undo })
  }

  /** Name operations that are not durable yet. */
  get operations(): readonly NameOperation[] {
    return this.journal
  }

  /** Number of operations so far, for `markSynced`. */
  get position(): number {
    return this.logged
  }

  markSynced(upTo: number): void {
    const { journal } = this
    while (journal.length > 0 && journal[0]!.position < upTo) journal.shift()
  }

  /** The creation of a subdirectory became durable, because the subdirectory was synced. */
  settle(created: SimDirectory): void {
    if (this.journal.length > 0) this.journal = this.journal.filter(operation => operation.created !== created)
  }

  /** Undoes all but the first `kept` operations, newest first, and returns the undone operations. */
  rollBack(kept: number): readonly NameOperation[] {
    const undone = this.journal.splice(kept).reverse()
    for (const operation of undone) operation.undo()
    return undone
  }
}
