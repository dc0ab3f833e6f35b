/**
 * Follows the files that the programs of a simulated run write, and takes those that real processes have left. A file
 * whose path has the id of an input is one side effect. In any other file each line is one, and the files of all
 * machines count as one sink.
 */
import { parseSink, sinkName } from '../../base/names/sink-name.ts'
import type { Micros } from '../../base/time.ts'
import type { Disk, FileSystem } from '../../simulator/api/disk.ts'
import { matchesKey, patternOfKey } from '../databases/redis/key-effects.ts'
import { fromUtf8 } from '../databases/redis/resp.ts'
import { isText } from '../definition/feeds/encoded-ids.ts'
import { digestOf, type FileDigest } from '../record/file-digests.ts'
import type { SinkWrite } from '../record/writes.ts'
import { idsIn, type SideEffect, sideEffectOfRow } from '../side-effects.ts'

export interface WrittenFile {
  readonly disk: Disk
  /** The absolute path that the process sees. */
  readonly path: string
  /** The path below the folder of the definition, or else the absolute one. */
  readonly name: string
}

interface FileOfSink extends Pick<WrittenFile, 'name'> {
  readonly sink: string
  readonly isListed: boolean
}

/** A file of real processes at the end of their run, without secrets. Recordings store these field names. */
export interface LeftFile extends FileOfSink {
  readonly base64: string
}

interface KnownFile extends FileOfSink {
  readonly key: string
  /** Whether its writes were seen, so that the order in which the files were made is known. */
  readonly isFollowed?: true
  /** Returns undefined if the file is gone. */
  read(): Uint8Array | undefined
}

export class ServiceFiles {
  /** The writes to files that `sinks` does not list. */
  readonly unlistedWrites: SinkWrite[] = []
  /** Of the files that real processes have left, those that show no input's id. */
  leftDigests: readonly FileDigest[] = []
  private readonly files = new Map<string, KnownFile>()

  /**
   * @param entries the names in `sinks`
   * @returns the write, if `sinks` lists its file
   */
  wrote(file: WrittenFile, bytes: Uint8Array, time: Micros, entries: readonly string[]): SinkWrite | undefined {
    const key = `${file.disk.id} ${file.path}`
    if (!this.files.has(key))
      this.files.set(key, {
        key,
        name: file.name,
        ...sinkOfFile(file.name, entries),
        isFollowed: true,
        read: () => storedBytes(file),
      })
    const { sink, isListed } = this.files.get(key)!
    const write = { sink, ids: idsIn(`${file.name} ${Buffer.from(bytes).toString('latin1')}`), hasChanged: true, time }
    // An empty file is only a side effect if its path has an id.
    if (bytes.length === 0 && write.ids.size === 0) return undefined
    if (isListed) return write
    this.unlistedWrites.push(write)
    return undefined
  }

  /**
   * The writes of real processes are not seen, so each side effect with an id counts as one, at the end of the run.
   * @returns these writes, if `sinks` lists the file
   */
  left({ base64, ...named }: LeftFile, time: Micros): readonly SinkWrite[] {
    const file = { ...named, key: String(this.files.size), read: () => Buffer.from(base64, 'base64') }
    this.files.set(file.key, file)
    const all = effectsOf(file).map(({ sink, text }) => ({ sink, ids: idsIn(text), hasChanged: true, time }))
    const withIds = all.filter(({ ids }) => ids.size > 0)
    const writes = withIds.length > 0 ? withIds : all.slice(0, 1)
    if (file.isListed) return writes
    for (const write of writes) this.unlistedWrites.push(write)
    return []
  }

  /** The comparison of side effects leaves out a value that varies, which for a binary file would be all of it. */
  digests(): readonly FileDigest[] {
    const followed = [...this.files.values()].filter(({ isFollowed, name }) => isFollowed && idsIn(name).size === 0)
    const binary = followed.flatMap(({ name, sink, read }) => {
      const bytes = read()
      return bytes === undefined || isText(bytes) ? [] : digestOf(name, sink, bytes)
    })
    return [...this.leftDigests, ...binary]
  }

  effects(which: 'listed' | 'unlisted'): readonly SideEffect[] {
    const files = [...this.files.values()].filter(({ isListed }) => isListed === (which === 'listed'))
    const all = files.flatMap(effectsOf)
    // After a redelivery another machine may have the same file of an input, which a shared volume would have once.
    return [...new Map(all.map(one => [one.fields!['content'] === undefined ? one : one.text, one])).values()]
  }
}

export function sinkOfFile(name: string, entries: readonly string[]): Pick<FileOfSink, 'sink' | 'isListed'> {
  const patterns = entries.map(parseSink).flatMap(entry => (entry.kind === 'file' ? entry.name : []))
  const [listed] = patterns.filter(pattern => matchesKey(pattern, name)).sort((a, b) => b.length - a.length)
  return { sink: sinkName('file', listed ?? patternOfKey(fromUtf8(name))), isListed: listed !== undefined }
}

function storedBytes({ disk, path }: WrittenFile): Uint8Array | undefined {
  const onDisk = path.slice(1)
  return (disk as FileSystem).kindOf(onDisk) === 'file' ? disk.open(onDisk).stored() : undefined
}

function effectsOf({ key, name, sink, isFollowed, read }: KnownFile): readonly SideEffect[] {
  const bytes = read()
  if (bytes === undefined) return []
  const effect = (columns: Readonly<Record<string, unknown>>, part: string): SideEffect => {
    const { row, ...rest } = sideEffectOfRow(sink, { ...columns, path: name })
    return { ...rest, fields: row!, name: `${part}file ${name}`, ...((part !== '' || !isFollowed) && { file: key }) }
  }
  if (!isText(bytes)) return [effect({ content: bytes }, '')]
  const text = Buffer.from(bytes).toString()
  if (idsIn(name).size > 0) return [effect({ content: text }, '')]
  return text.split(/\r?\n/).flatMap((line, at) => (line === '' ? [] : effect({ line }, `line ${at + 1} of `)))
}
