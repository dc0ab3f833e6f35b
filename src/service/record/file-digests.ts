/** Stands for a file in which no side effect of an input can be told apart, such as a counter or an embedded database. */
import { createHash } from 'node:crypto'
import { groupBy } from '../../base/group-by.ts'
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

/** Groups the files by their entry in `sinks`. An embedded database fills a folder, which one entry should cover. */
export function byEntry(files: readonly FileDigest[]): ReadonlyMap<string, readonly FileDigest[]> {
  const folderOf = ({ sink }: FileDigest): string => sink.replace(/^(file \{disk\}\/[^/]+\/).*/s, '$1*')
  const inFolder = groupBy(files, folderOf)
  const isCrowded = (folder: string): boolean =>
    new Set(inFolder.get(folder)!.map(({ sink }) => sink)).size > MAX_SINKS_OF_FOLDER
  return groupBy(files, file => (isCrowded(folderOf(file)) ? folderOf(file) : file.sink))
}
