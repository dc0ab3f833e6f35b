/**
 * Reads the files that real processes leave at the end of a run. Their writes cannot be followed. A file that `sinks`
 * lists as a result, or that shows the id of an input, is read whole. Of any other that input may have changed, such as
 * a counter or an embedded database, only a digest is kept.
 */
import { relative, resolve } from 'node:path'
import {
  type ChangedFile,
  filesBelow,
  keptStartOf,
  readChanged,
} from '../../../backend/processes/files/changed-files.ts'
import { bytesText } from '../../../backend/processes/files/copy-size.ts'
import { isWithin, realPathOf, stampOf } from '../../../backend/processes/files/paths.ts'
import type { RunFiles } from '../../../backend/processes/files/run-files.ts'
import { temporaryFolders } from '../../../backend/processes/files/temporary-layers.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { isText } from '../../definition/feeds/encoded-ids.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { digestOf, type FileDigest, KEEP_READABLE } from '../../record/file-digests.ts'
import { idsIn } from '../../side-effects.ts'
import { type LeftFile, sinkOfFile } from '../service-files.ts'

const DISK = '{disk}'
const MAX_FILE_BYTES = 8 * 2 ** 20
const MAX_RUN_BYTES = 64 * 2 ** 20
const LIMITS = `at most ${bytesText(MAX_FILE_BYTES)} of a file and ${bytesText(MAX_RUN_BYTES)} of a run are read`

/** The stamp of each changed file at one moment, by where the harness keeps the file. */
export type FileStamps = ReadonlyMap<string, string>

export interface FileReading {
  readonly sinks: ResolvedService['sinks']
  readonly beforeInput: FileStamps
  isInput(id: number): boolean
  /** Masks the secrets in a text that has one character for each byte. */
  hide(text: string): string
}

export interface FilePlaces {
  /** The folder of the file with the definition. */
  readonly folder: string
  readonly files: Pick<RunFiles, 'changed' | 'covered' | 'projectRoots'>
  /** The `{disk}` of each instance. */
  readonly disks: readonly string[]
}

export interface LeftFiles {
  /** The files that `sinks` lists as results or dead letters. */
  readonly results: readonly LeftFile[]
  /** The other files that show an input's id. */
  readonly others: readonly LeftFile[]
  /** The unlisted files that show none. */
  readonly digests: readonly FileDigest[]
  /** What was not read, as `not tested` names it. */
  readonly unread: readonly string[]
  /** Why a result is not known. */
  readonly problem: string | undefined
}

const changedFiles = ({ files, disks }: FilePlaces): readonly ChangedFile[] => [
  ...files.changed(),
  ...disks.flatMap(disk => filesBelow(disk, DISK)),
]

export const stampFiles = (places: FilePlaces): FileStamps =>
  new Map(changedFiles(places).map(({ stored, stats }) => [stored, stampOf(stats)]))

export function readLeftFiles(places: FilePlaces, reading: FileReading): LeftFiles {
  const { sinks, isInput, hide } = reading
  const hasInput = (text: string): boolean => [...idsIn(text)].some(isInput)
  const results: LeftFile[] = []
  const others: LeftFile[] = []
  const digests: FileDigest[] = []
  const unread = uncoveredIn(places)
  let problem: string | undefined
  let room = MAX_RUN_BYTES
  for (const file of namedFiles(places, reading)) {
    const { name, sink, isListed, isResult, isChanged, stats } = file
    if (!isResult && (isListed || !isChanged)) continue
    const fits = stats.size <= Math.min(room, MAX_FILE_BYTES)
    const bytes = fits ? readChanged(file, stats.size) : undefined
    room -= bytes?.length ?? 0
    const hasIds = bytes !== undefined && (hasInput(name) || (isText(bytes) && hasInput(bytes.toString('latin1'))))
    if (!isResult && !hasIds) {
      digests.push(digestOf(name, sink, bytes))
    } else if (bytes === undefined) {
      problem ??= `${sink} is a result, but was not compared: ${fits ? 'it cannot be read' : LIMITS}`
    } else if (!hasIds && isBinary(bytes)) {
      problem ??=
        `${sink} is a result, but is binary, so other bytes may hold the same data. ` +
        `${KEEP_READABLE}, or give it the role \`bookkeeping\`, which leaves it unchecked`
    } else {
      // What the user's own file holds is no result, and must stay out of the recording.
      const old = (isResult && !hasInput(name) && keptStartOf(file, bytes)?.toString('latin1')) || ''
      if (hasInput(old)) {
        problem ??= `${sink} is a result, but your own ${name} already has the id of an input. Move that file away`
        continue
      }
      if (old !== '' && old.length === bytes.length) continue
      const text = hide(bytes.toString('latin1', old.lastIndexOf('\n') + 1))
      ;(isResult ? results : others).push({
        name,
        sink,
        isListed,
        base64: Buffer.from(text, 'latin1').toString('base64'),
      })
    }
  }
  const unseen = Object.keys(sinks).find(
    sink => isResultFile(sink, sinks) && !results.some(one => one.sink === sink) && !isCovered(sink, places),
  )
  if (unseen !== undefined)
    problem ??=
      `${unseen} is a result, but lies among your real files, which are not read. ` +
      `Let the service write it to ${DISK}, and list it as 'file ${DISK}/NAME'`
  return { results, others, digests, unread, problem }
}

function uncoveredIn({ files: { covered } }: FilePlaces): readonly string[] {
  if (covered.length === 0) return [`files outside ${DISK} (not compared without isolation)`]
  const real = temporaryFolders().filter(folder => !covered.some(one => isWithin(folder, one)))
  return real.length === 0 ? [] : [`files in ${real.join(' and ')} (not compared without an overlay)`]
}

/** The results come first, and then the service's own folders, so that a cache in the home cannot use up the limit. */
function namedFiles(places: FilePlaces, { sinks, hide, beforeInput }: FileReading) {
  const root = realPathOf(places.folder)
  const entries = Object.keys(sinks)
  const named = (file: ChangedFile) => {
    const plain = isWithin(file.path, root) ? relative(root, file.path) : file.path
    const name = Buffer.from(hide(Buffer.from(plain).toString('latin1')), 'latin1').toString()
    // An entry may have the path as it is, or as a report has printed it.
    const given = sinkOfFile(plain, entries)
    const { sink, isListed } = given.isListed ? given : sinkOfFile(name, entries)
    const isResult = isListed && isResultFile(sink, sinks)
    const isOwn = !plain.startsWith('/') || places.files.projectRoots.some(one => isWithin(file.path, one))
    const isChanged = beforeInput.get(file.stored) !== stampOf(file.stats)
    return { ...file, name, sink, isListed, isResult, isChanged, rank: isResult ? 0 : isOwn ? 1 : 2 }
  }
  return changedFiles(places)
    .map(named)
    .sort((a, b) => a.rank - b.rank || (a.name < b.name ? -1 : 1))
}

/** A text in another encoding than UTF-8 is not. */
const isBinary = (bytes: Buffer): boolean => !isText(Buffer.from(bytes.toString('latin1')))

const isResultFile = (sink: string, sinks: FileReading['sinks']): boolean =>
  parseSink(sink).kind === 'file' && sinks[sink]!.role !== 'bookkeeping'

function isCovered(sink: string, { folder, files }: FilePlaces): boolean {
  const { name } = parseSink(sink)
  return name.startsWith(`${DISK}/`) || files.covered.some(one => isWithin(resolve(realPathOf(folder), name), one))
}
