/** Stands for a file in which no side effect of an input can be told apart, such as a counter or an embedded database. */
import { createHash } from 'node:crypto'
import { groupBy } from '../../base/group-by.ts'
import { parseSink } from '../../base/names/sink-name.ts'
import { isText } from '../definition/feeds/encoded-ids.ts'

export interface FileDigest {
  readonly name: string
  readonly sink: string
  /** Undefined if the file was too large, or could not be read. */
  readonly digest: string | undefined
  /** Whether its lines could be compared, if the definition listed it as a result. */
  readonly hasLines: boolean
}

export const KEEP_READABLE = 'Keep a result in a database of the trial, a topic or a text file'

export const digestOf = (name: string, sink: string, bytes: Uint8Array | undefined): FileDigest => ({
  name,
  sink,
  digest: bytes && createHash('sha256').update(bytes).digest('base64'),
  hasLines: bytes !== undefined && isText(bytes),
})

const MAX_SINKS_OF_FOLDER = 3

/**
 * Groups files by their entry in `sinks`. One entry should cover a folder that an embedded database fills, or temporary
 * files whose names never recur. It names the innermost folder that has many of them.
 */
export function byEntry<File extends { readonly sink: string }>(files: readonly File[]): ReadonlyMap<string, File[]> {
  const entries = new Map<string, string>()
  const sinks = [...new Set(files.map(({ sink }) => sink))].filter(sink => parseSink(sink).kind === 'file')
  const folders = sinks.flatMap(sink => [...sink.matchAll(/(?<! )\//g)].map(({ index }) => sink.slice(0, index + 1)))
  for (const folder of [...new Set(folders)].sort((a, b) => b.length - a.length)) {
    const inside = sinks.filter(sink => sink.startsWith(folder) && !entries.has(sink))
    if (inside.length > MAX_SINKS_OF_FOLDER) for (const sink of inside) entries.set(sink, `${folder}*`)
  }
  return groupBy(files, ({ sink }) => entries.get(sink) ?? sink)
}
