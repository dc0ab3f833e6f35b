/** Finds the run folder that a name stands for, and reads its report. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ReportModel } from '../../../reports/report-model.ts'
import { isPortableSeed, isToken } from '../../base/names/token-form.ts'
import { findSeed, runOfPortableSeed } from './find-seed.ts'
import { partsOf } from '../../base/files/descriptors.ts'
import { checksumOf, readMark, PLAN_FILE, orNone } from '../../stored/run-folders/run-folder.ts'
import { findShortId } from '../../stored/run-folders/short-ids.ts'
import { storedRun, tokenIn } from '../../stored/run-folders/stored-runs.ts'
import { folderOfToken, MODEL_FILE } from './write-artifacts.ts'
import { readReportFile } from '../../stored/read-report.ts'

export interface StoredReport {
  readonly folder: string
  readonly model: ReportModel
}

/**
 * A seed stands for the folder of its shrunk trial.
 * @returns undefined if no folder with a readable report is kept
 * @throws TrialError('input') for `latest` when there is no run
 */
export function findStoredReport(name: string, outs: readonly string[]): StoredReport | undefined {
  const folder = folderOf(name, outs)
  if (folder === undefined) return undefined
  return orNone(() => [{ folder, model: readReportFile(join(folder, MODEL_FILE)) }])[0]
}

/** False if the user has edited the plan of the folder, so that its other files describe another run. */
export function hasOwnPlan(folder: string): boolean {
  const written = readMark(folder)?.files.get(PLAN_FILE)
  return written === undefined || orNone(() => [checksumOf(partsOf(join(folder, PLAN_FILE)))])[0] === written
}

function folderOf(name: string, outs: readonly string[]): string | undefined {
  if (isToken(name)) {
    const folder = storedRun(folderOfToken(name), outs)
    return folder !== undefined && tokenIn(folder) === name ? folder : undefined
  }
  const stored = storedRun(name, outs)
  if (stored !== undefined) return stored
  if (existsSync(name))
    return statSync(name).isDirectory() ? name : name.endsWith(PLAN_FILE) ? dirname(name) : undefined
  if (isPortableSeed(name)) return runOfPortableSeed(name, outs)
  return findShortId(name, outs)?.folder ?? findSeed(name, outs, () => {})?.run
}
