/**
 * Reads the files that real processes leave at the end of a run. Their writes cannot be followed, so only an id shows
 * that input has changed a file. One that `sinks` does not list as a result must have an id in its path or its text,
 * which leaves out caches and the binary state of embedded databases.
 */
import { relative, resolve } from 'node:path'
import {
  type ChangedFile,
  filesBelow,
  keptStartOf,
  readChanged,
} from '../../../backend/processes/files/changed-files.ts'
import { bytesText } from '../../../backend/processes/files/copy-size.ts'
import { isWithin, realPathOf } from '../../../backend/processes/files/paths.ts'
import type { RunFiles } from '../../../backend/processes/files/run-files.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { isText } from '../../definition/feeds/encoded-ids.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { idsIn } from '../../side-effects.ts'
import { type LeftFile, sinkOfFile } from '../service-files.ts'

const DISK = '{disk}'
const MAX_FILE_BYTES = 8 * 2 ** 20
const MAX_RUN_BYTES = 64 * 2 ** 20
/** So much of a file is read to see whether it is binary. */
const HEAD_BYTES = 512
const LIMITS = `at most ${bytesText(MAX_FILE_BYTES)} of a file and ${bytesText(MAX_RUN_BYTES)} of a run are read`

export interface FileReading {
  readonly sinks: ResolvedService['sinks']
  isInput(id: number): boolean
  /** Masks the secrets in a text that has one character for each byte. */
  hide(text: string): string
}

export interface FilePlaces {
  /** The folder of the file with the definition. */
  readonly folder: string
  readonly files: Pick<RunFiles, 'changed' | 'covered'>
  /** The `{disk}` of each instance. */
  readonly disks: readonly string[]
}

export interface LeftFiles {
  /** The files that `sinks` lists as results or dead letters. */
  readonly results: readonly LeftFile[]
  readonly others: readonly LeftFile[]
  /** What was not read, as `not tested` names it. */
  readonly unread: readonly string[]
  /** Why a result is not known. */
  readonly problem: string | undefined
}

export function readLeftFiles(places: FilePlaces, reading: FileReading): LeftFiles {
  const { sinks, isInput, hide } = reading
  const hasInput = (text: string): boolean => [...idsIn(text)].some(isInput)
  const results: LeftFile[] = []
  const others: LeftFile[] = []
  const unread = new Set(
    places.files.covered.length > 0 ? [] : [`files outside ${DISK} (not compared without isolation)`],
  )
  let problem: string | undefined
  let room = MAX_RUN_BYTES
  for (const file of namedFiles(places, reading)) {
    const { name, sink, isListed, isResult, stats } = file
    const isWanted = isResult || hasInput(name)
    if (!isWanted && isBinary(readChanged(file, HEAD_BYTES))) continue
    const bytes = stats.size <= Math.min(room, MAX_FILE_BYTES) ? readChanged(file, stats.size) : undefined
    if (bytes === undefined) {
      const why = stats.size > Math.min(room, MAX_FILE_BYTES) ? LIMITS : 'it cannot be read'
      if (isResult) problem ??= `${sink} is a result, but was not compared: ${why}`
      else if (!isListed) unread.add(`${sink} (${why})`)
      continue
    }
    room -= bytes.length
    // What the user's own file holds is no result, and must stay out of the recording.
    const old = (isResult && !hasInput(name) && keptStartOf(file, bytes)?.toString('latin1')) || ''
    if (hasInput(old)) {
      problem ??= `${sink} is a result, but your own ${name} already has the id of an input. Move that file away`
      continue
    }
    if (old !== '' && old.length === bytes.length) continue
    const text = bytes.toString('latin1', old.lastIndexOf('\n') + 1)
    if (!isWanted && !(isText(bytes) && hasInput(text))) continue
    const base64 = Buffer.from(hide(text), 'latin1').toString('base64')
    ;(isResult ? results : others).push({ name, sink, isListed, base64 })
  }
  const unseen = Object.keys(sinks).find(
    sink => isResultFile(sink, sinks) && !results.some(one => one.sink === sink) && !isCovered(sink, places),
  )
  if (unseen !== undefined)
    problem ??=
      `${unseen} is a result, but lies among your real files, which are not read. ` +
      `Let the service write it to ${DISK}, and list it as 'file ${DISK}/NAME'`
  return { results, others, unread: [...unread], problem }
}

/** The results come first, and then the service's own folders, so that a cache in the home cannot use up the limit. */
function namedFiles({ folder, files, disks }: FilePlaces, { sinks, hide }: FileReading) {
  const root = realPathOf(folder)
  const entries = Object.keys(sinks)
  const named = (file: ChangedFile) => {
    const plain = isWithin(file.path, root) ? relative(root, file.path) : file.path
    const name = Buffer.from(hide(Buffer.from(plain).toString('latin1')), 'latin1').toString()
    // An entry may have the path as it is, or as a report has printed it.
    const given = sinkOfFile(plain, entries)
    const { sink, isListed } = given.isListed ? given : sinkOfFile(name, entries)
    const isResult = isListed && isResultFile(sink, sinks)
    return { ...file, name, sink, isListed, isResult, rank: isResult ? 0 : plain.startsWith('/') ? 2 : 1 }
  }
  return [...files.changed(), ...disks.flatMap(disk => filesBelow(disk, DISK))]
    .map(named)
    .sort((a, b) => a.rank - b.rank || (a.name < b.name ? -1 : 1))
}

/** The head may end within a character, so only a zero decides here. */
const isBinary = (head: Buffer | undefined): boolean => head?.includes(0) === true

const isResultFile = (sink: string, sinks: FileReading['sinks']): boolean =>
  parseSink(sink).kind === 'file' && sinks[sink]!.role !== 'bookkeeping'

function isCovered(sink: string, { folder, files }: FilePlaces): boolean {
  const { name } = parseSink(sink)
  return name.startsWith(`${DISK}/`) || files.covered.some(one => isWithin(resolve(realPathOf(folder), name), one))
}
