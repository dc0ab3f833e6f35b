/** Prints the diagnosis of each service of a campaign that has not worked even without faults. */
import type { Workload } from '../../../workloads/contract.ts'
import { supports } from '../../config/service-runtimes.ts'
import { diagnoseInThread } from '../../init/doctor/diagnose-in-thread.ts'
import { diagnosed } from '../../init/doctor/diagnose.ts'
import { asExamination, examine } from '../../init/doctor/examine.ts'
import { observedProcess } from '../../init/observe.ts'
import type { CommandSurvey } from '../../trial/process/survey-result.ts'
import type { CliOutput } from '../output.ts'
import { printError, printRemarks, printStages, writeLog } from './print-diagnosis.ts'
import type { SurveyOptions } from '../../campaign/subjects/process/run-survey.ts'
import { isService } from '../../config/workload-kind.ts'

/**
 * @param surveys of the real processes, which need not run again
 * @param out undefined: no file is written
 */
export async function printFailedBaselines(
  workloads: readonly Workload[],
  surveys: ReadonlyMap<Workload, CommandSurvey>,
  { out, configFile, ...options }: SurveyOptions & Readonly<Record<'out' | 'configFile', string | undefined>>,
  output: CliOutput,
): Promise<void> {
  for (const workload of workloads.filter(isService)) {
    const survey = surveys.get(workload)
    if (survey === undefined && !supports(workload, 'deterministic')) continue
    const { name } = workload
    const { diagnosis, log } =
      survey === undefined && configFile !== undefined
        ? await diagnoseInThread({ configFile, name, switches: options.switches, metadata: options.metadata })
        : diagnosed(name, survey ? asExamination(observedProcess(survey, workload)) : await examine(workload, options))
    if (diagnosis.verdict !== 'unknown') continue
    printStages(diagnosis, output)
    printRemarks(diagnosis, output)
    printError(diagnosis, out && writeLog(name, log, out, output), output)
  }
}
