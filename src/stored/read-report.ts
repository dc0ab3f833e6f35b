/** Reads the `report.json` of a run folder, whichever version wrote it. */
import type { ReportModel } from '../../reports/report-model.ts'
import { decodeFile, parseJsonFile } from '../base/files/file-text.ts'
import { readWithin } from '../base/files/read-file.ts'
import { checkStored } from './check-stored.ts'
import { migratedReport } from './migrations/report.ts'
import { reportSchema } from './report-schema.ts'

const HINT = 'give the folder of a run below reports/runs; `trial replay` writes a new report beside a damaged one'

/** @throws TrialError('input') if the file is damaged, and the system's error if it cannot be read */
export function readReportFile(path: string): ReportModel {
  const stored = parseJsonFile(decodeFile(readWithin('data-size', path), path), path, HINT)
  checkStored(reportSchema, stored, `'${path}' contains no report`, HINT)
  return migratedReport(stored as unknown as ReportModel)
}
