/**
 * Recognises the folders that Trial wrote. Each run folder holds a mark file: a fixed first line, the name of the
 * folder, and the checksum of every other file as `sha256sum` prints it. Trial removes or replaces a folder only if all
 * files in it match the mark, and removes them one by one. A folder that was renamed, or in which a file was added or
 * changed, belongs to the user.
 */
import { createHash, randomBytes } from 'node:crypto'
import { lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, rmdirSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type Content, partsOf, writeNew } from '../../base/files/descriptors.ts'

export const PLAN_FILE = 'repro.trial.json'
export const MARK_FILE = 'kafka-trial.sha256'
const FIRST_LINE = '# A run of Kafka Trial, which removes it when it is old. Changed, added to or renamed it stays.'
const FACTS = /^# folder: (.+)\n# run: ([0-9a-f]{64})\n# elements of the plan tested: (\d+)$/m
const CHECKSUM = /^([0-9a-f]{64}) {2}([^/\\]+)$/
/** Files that file managers create in folders they display. */
const LITTER = new Set(['.DS_Store', 'Thumbs.db', 'desktop.ini'])

export interface Mark {
  /** Name of the folder. */
  readonly name: string
  /** Checksum of the plan and its results; equal only for the same run. */
  readonly run: string
  /** Number of plan elements for which the report states whether the run still fails without them. */
  readonly tested: number
  /** File name -> SHA-256. */
  readonly files: ReadonlyMap<string, string>
}

export interface FolderState {
  /** A file differs from its checksum. */
  readonly isChanged: boolean
  /** A file of the run is missing. */
  readonly isIncomplete: boolean
  /** The folder holds files that were not written with the run. */
  readonly hasMore: boolean
}

export interface NewRun extends Pick<Mark, 'run' | 'tested'> {
  /** By file name. */
  readonly files: Readonly<Record<string, Content>>
  /** Mark of the existing run that the new run replaces. */
  readonly old: Mark | undefined
}

/**
 * Creates a run folder with its mark. The folder appears complete or not at all. `old` is the mark of the run that it
 * replaces.
 * @throws Error of the system
 */
export function writeRun(folder: string, { files, run, tested, old }: NewRun): void {
  const draft = join(dirname(folder), `.trial-${randomBytes(6).toString('hex')}.tmp`)
  mkdirSync(draft)
  try {
    const sums = new Map<string, string>()
    for (const [name, content] of Object.entries(files)) {
      const hash = createHash('sha256')
      writeNew(join(draft, name), hashed(content, hash))
      sums.set(name, hash.digest('hex'))
    }
    writeNew(join(draft, MARK_FILE), formatMark({ name: basename(folder), run, tested, files: sums }))
    const aside = `${draft}.old`
    if (old !== undefined) renameSync(folder, aside)
    try {
      renameSync(draft, folder)
    } catch (error) {
      if (old !== undefined) renameSync(aside, folder)
      throw error
    }
    if (old !== undefined) removeRun(aside, old)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    throw error
  }
}

/** Removes the files of a run, and then its folder, which must be empty by then. @throws Error of the system */
export function removeRun(folder: string, { files }: Mark): void {
  for (const name of [...files.keys(), ...LITTER, MARK_FILE]) rmSync(join(folder, name), { force: true })
  rmdirSync(folder)
}

/** Undefined: Trial did not write this folder, or it was renamed. */
export function readMark(folder: string): Mark | undefined {
  let text: string
  try {
    if (!lstatSync(folder).isDirectory()) return undefined
    text = readFileSync(join(folder, MARK_FILE), 'utf8')
  } catch {
    return undefined
  }
  const files = text.split('\n').flatMap(line => {
    const match = CHECKSUM.exec(line)
    return match === null ? [] : [[match[2]!, match[1]!] as const]
  })
  const [, name = '', run = '', tested] = FACTS.exec(text) ?? []
  const mark = { name, run, tested: Number(tested), files: new Map(files) }
  return name === basename(folder) && formatMark(mark) === text ? mark : undefined
}

function formatMark({ name, run, tested, files }: Mark): string {
  const facts = [`# folder: ${name}`, `# run: ${run}`, `# elements of the plan tested: ${tested}`]
  return [FIRST_LINE, ...facts, ...[...files].map(([file, sum]) => `${sum}  ${file}`), ''].join('\n')
}

/** Compares a run folder with its mark. Unreadable files count as changed. */
export function conditionOf(folder: string, { files }: Mark): FolderState {
  try {
    const names = readdirSync(folder).filter(name => name !== MARK_FILE && !LITTER.has(name))
    const own = names.filter(name => files.has(name))
    return {
      isChanged: own.some(name => sumOfFile(join(folder, name)) !== files.get(name)),
      isIncomplete: own.length < files.size,
      hasMore: own.length < names.length,
    }
  } catch {
    return { isChanged: true, isIncomplete: true, hasMore: true }
  }
}

function sumOfFile(path: string): string | undefined {
  return lstatSync(path).isFile() ? checksumOf(partsOf(path)) : undefined
}

export function checksumOf(parts: Iterable<string | Uint8Array>): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return hash.digest('hex')
}

/** Passes the content on unchanged and adds it to a hash. */
function* hashed(content: Content, hash: ReturnType<typeof createHash>): Generator<string | Uint8Array> {
  for (const part of typeof content === 'string' || content instanceof Uint8Array ? [content] : content) {
    hash.update(part)
    yield part
  }
}

/** A kill may have cut a file short, and another campaign may remove one at any time. */
export function orNone<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}
