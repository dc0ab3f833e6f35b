/** Limits the size of `reports/runs`: removes old runs, and reports each removal. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { conditionOf, type Mark, MARK_FILE, readMark, removeRun } from './run-folder.ts'
import { reasonOf } from '../../base/files/write-file.ts'

const KEEP_RUNS = 100
const KEEP_BYTES = 1_000_000_000
const KEEP_DAYS = 30
/** Ends the name of a valid trial on a running cluster. There are many, and they must not push failures out. */
export const VALID_ON_CLUSTER = '-cluster-valid'

interface StoredRun {
  readonly folder: string
  readonly mark: Mark
  readonly bytes: number
  /** Time at which the run was written, in milliseconds. */
  readonly at: number
}

/**
 * Removes the oldest runs beyond 100 runs, 1 GB or 30 days. Keeps the newest run, and every folder that is not a run or
 * was changed since it was written. `now` in milliseconds. @returns a sentence for each run that was removed or could
 * not be removed
 */
export function pruneRuns(out: string, now: number): string[] {
  const runs = storedRuns(out)
  const kinds = [runs.filter(run => !isValidOnCluster(run)), runs.filter(isValidOnCluster)]
  return kinds.flatMap(ofKind => removeOld(ofKind, now))
}

/** A repeated seed gets a number after its name. */
const isValidOnCluster = ({ folder }: StoredRun): boolean => folder.replace(/-\d+$/, '').endsWith(VALID_ON_CLUSTER)

function removeOld(runs: readonly StoredRun[], now: number): string[] {
  const sentences: string[] = []
  let bytes = 0
  for (const [index, run] of runs.entries()) {
    bytes += run.bytes
    const why = index === 0 ? undefined : whyOld(index, bytes, now - run.at)
    if (why === undefined) continue
    try {
      const { isChanged, hasMore } = conditionOf(run.folder, run.mark)
      if (isChanged || hasMore) continue
      removeRun(run.folder, run.mark)
      sentences.push(`removed the old run ${run.folder}: ${why}`)
    } catch (error) {
      sentences.push(`cannot remove the old run ${run.folder}: ${reasonOf(error)}`)
    }
  }
  return sentences
}

function whyOld(newer: number, bytes: number, ageMs: number): string | undefined {
  if (newer >= KEEP_RUNS) return `there are ${newer} newer ones`
  if (bytes > KEEP_BYTES) return 'with the newer ones it takes more than 1 GB'
  return ageMs > KEEP_DAYS * 24 * 3_600_000 ? `it is older than ${KEEP_DAYS} days` : undefined
}

/** Run folders with a mark (the file that lists what was written), newest first. Unreadable folders are skipped. */
function storedRuns(out: string): StoredRun[] {
  const runs: StoredRun[] = []
  for (const name of namesIn(out)) {
    const folder = join(out, name)
    const mark = name.startsWith('.') ? undefined : readMark(folder)
    if (mark === undefined) continue
    const stats = [MARK_FILE, ...mark.files.keys()].map(file => statSync(join(folder, file), { throwIfNoEntry: false }))
    const bytes = stats.reduce((sum, file) => sum + (file?.size ?? 0), 0)
    runs.push({ folder, mark, bytes, at: stats[0]?.mtimeMs ?? 0 })
  }
  return runs.sort((a, b) => b.at - a.at)
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}
