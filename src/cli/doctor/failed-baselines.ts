/** Prints the diagnosis of each service of a campaign that has not worked even without faults. */
import type { Workload } from '../../../workloads/contract.ts'
import { supports } from '../../config/service-runtimes.ts'
import { diagnose } from '../../doctor/diagnose.ts'
import { asExamination, examine } from '../../doctor/examine.ts'
import { observedProcess } from '../../init/observe.ts'
import type { CommandSurvey } from '../../subjects/process/command-survey.ts'
import type { CliOutput } from '../output.ts'
import { printError, printRemarks, printStages, writeLog } from './print-diagnosis.ts'
import type { SurveyOptions } from '../../subjects/process/survey-command.ts'

/**
 * @param surveys of the real processes, which need not run again
 * @param out undefined: no file is written
 */
export async function printFailedBaselines(
  workloads: readonly Workload[],
  surveys: ReadonlyMap<Workload, CommandSurvey>,
  { out, ...options }: SurveyOptions & { readonly out: string | undefined },
  output: CliOutput,
): Promise<void> {
  for (const workload of workloads) {
    const survey = surveys.get(workload)
    if (survey === undefined && !supports(workload, 'deterministic')) continue
    const examined = survey ? asExamination(observedProcess(survey, workload)) : await examine(workload, options)
    if (examined.verdict !== 'unknown') continue
    const diagnosis = diagnose(workload.name, examined)
    printStages(diagnosis, output)
    printRemarks(diagnosis, output)
    printError(diagnosis, out && writeLog(workload.name, examined.observed, out, output), output)
  }
}
