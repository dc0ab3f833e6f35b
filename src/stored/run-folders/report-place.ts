/**
 * Chooses the folder of a report, named after its token. The report gets a new folder beside it when that folder holds
 * another run, files of the user, or details that the new report lacks.
 */
import { lstatSync } from 'node:fs'
import { join } from 'node:path'
import { conditionOf, type Mark, readMark } from './run-folder.ts'

/** What decides between two reports of the same name. */
export interface ReportCandidate extends Pick<Mark, 'run' | 'tested'> {
  /** Token, or another name for the run. */
  readonly name: string
  /** The run came from `trial replay`, not from a search. */
  readonly isReplay: boolean
  /** The user asks for a new report of the same run. */
  readonly isRenewed: boolean
  /**
   * `new`: the report shares no folder, not even with another failure of the same run. `replaces`: the folder with the
   * campaign's first report of this failure, which is replaced unless the user has changed it.
   */
  readonly folderChoice?: 'new' | { readonly replaces: string } | undefined
  /** Files that an existing report must hold to be as complete as the new report. */
  readonly files: readonly string[]
}

export interface ReportLocation {
  readonly folder: string
  /** Set if the new report replaces an existing report: the list of files that was written with that report. */
  readonly old?: Mark
  /** The existing report is at least as complete as the new report, so nothing needs to be written. */
  readonly isKept?: boolean
  /**
   * The existing report is about the same run, and its results of leaving out elements of the plan are worth taking
   * over: it has at least as many of them as the new report.
   */
  readonly isSame?: boolean
}

export function placeFor(out: string, report: ReportCandidate): ReportLocation {
  const replaced = typeof report.folderChoice === 'object' ? ifUntouched(report.folderChoice.replaces) : undefined
  if (replaced !== undefined) return replaced
  for (let attempt = 0; ; attempt++) {
    const folder = join(out, nameOf(report, attempt))
    if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return { folder }
    const old = readMark(folder)
    if (old === undefined || report.folderChoice === 'new') continue
    const { isChanged, isIncomplete, hasMore } = conditionOf(folder, old)
    // `run`: a checksum of the plan and its results. `tested`: the number of plan elements for which the report states
    // whether the run still fails without them.
    const isSame = old.run === report.run
    const isWhole = !isChanged && !isIncomplete && report.files.every(name => old.files.has(name))
    if (isSame && isWhole && old.tested >= report.tested && !(report.isRenewed && hasMore))
      return { folder, isSame, ...(report.isRenewed ? { old } : { isKept: true }) }
    // The report of another run is replaced only by a replay, and only in a folder for replays (`attempt` above 0), so
    // that the report of a failure stays.
    const isWorse = isSame ? old.tested <= report.tested : report.isReplay && attempt > 0
    if (isWorse && !isChanged && !hasMore) return { folder, old }
  }
}

function ifUntouched(folder: string): ReportLocation | undefined {
  const old = readMark(folder)
  if (old === undefined) return undefined
  const { isChanged, hasMore } = conditionOf(folder, old)
  return isChanged || hasMore ? undefined : { folder, old }
}

/** `NAME`, `NAME-2`, `NAME-3`; for a replay `NAME`, `NAME-replay`, `NAME-replay-2`. */
function nameOf({ name, isReplay }: ReportCandidate, attempt: number): string {
  if (attempt === 0) return name
  if (!isReplay) return `${name}-${attempt + 1}`
  return attempt === 1 ? `${name}-replay` : `${name}-replay-${attempt}`
}
