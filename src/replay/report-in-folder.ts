/** Adapts the commands of a report to the folder that it is written to. */
import { join, relative } from 'node:path'
import type { ReportModel } from '../../reports/report-model.ts'
import { PLAN_FILE } from '../stored/run-folders/run-folder.ts'
import type { TracedRun } from './failure-report.ts'
import { configOf, confirmLines, reproduceLines, testOf } from './reproduce-lines.ts'

type Placeable = Pick<TracedRun, 'model' | 'token' | 'home' | 'file' | 'origin' | 'repeated'>

/**
 * The report as written to a folder together with its plan. Its command and its test name the plan by its token, or by
 * the file that it was read from. If it has neither, they name the copy of the plan in the folder.
 */
export function reportIn(folder: string, { model, token, home, file, origin, repeated }: Placeable): ReportModel {
  const {
    verdict: { anomaly },
    reproduce,
  } = model
  const config = configOf(home)
  const test = testOf(home)
  const lines = reproduceLines({
    home,
    origin,
    target: token ?? file ?? join(folder, PLAN_FILE),
    file: join(folder, PLAN_FILE),
    anomaly,
    expect: reproduce.expect,
    point: reproduce.point,
  })
  return {
    ...model,
    reproduce: {
      ...reproduce,
      ...(repeated === undefined &&
        (model.realKafka === undefined ? lines : confirmLines(folder, home, model.realKafka.address !== undefined))),
      ...(config !== undefined && { config: relative(folder, config) }),
      ...(test && { test }),
    },
  }
}
