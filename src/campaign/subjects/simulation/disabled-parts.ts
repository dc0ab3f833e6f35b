/** Lists the parts of a simulated service's default campaign that the options of a run switch off. */
import type { Workload } from '../../../../workloads/contract.ts'
import { hasConditions } from '../../../config/conditions.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../plan/generate-options.ts'
import { sweptFaults } from '../../../plan/sweep/sweep-turns.ts'
import { hasConditionSchedule, hasUsualFaults, onlyStated } from './condition-schedule.ts'
import { errorPathFaults } from './error-paths.ts'
import { mixesInput } from './experiment-inputs.ts'
import type { ScheduleOptions } from './options.ts'
import { hasSweep } from './sweep-trials.ts'
import { isSimulatedService } from '../../../config/workload-kind.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

/** A part that the definition lacks even with the default options is not listed. */
export function disabledParts(options: ScheduleOptions, workload: Workload): readonly string[] {
  if (!isSimulatedService(workload)) return []
  const byDefault = enabledParts({ generate: DEFAULT_GENERATE_OPTIONS, sweepsEvery: 1 }, workload)
  const enabled = enabledParts(options, workload)
  return Object.keys(byDefault).filter(part => byDefault[part] && !enabled[part])
}

function enabledParts(options: ScheduleOptions, workload: SimulatedService): Readonly<Record<string, boolean>> {
  const { generate, sweepsEvery } = options
  const { bounds } = workload.facts.conditions
  const isSwept = sweepsEvery !== undefined && hasSweep(options, workload)
  const isScheduled = hasConditionSchedule(options)
  const isUsual = hasUsualFaults(generate)
  return {
    'faults at each request': isSwept,
    'faults with varied input': mixesInput(options, workload) && (isSwept || generate.scenario !== undefined),
    'faults in error handling': isScheduled && errorPathFaults(sweptFaults(generate), workload.facts).length > 0,
    'required conditions': isScheduled && hasConditions(isUsual ? bounds : onlyStated(bounds, workload)),
    'random conditions and input': isScheduled && isUsual,
    'the search for risks': isScheduled && isUsual && isSwept && !options.skipsRisks,
  }
}
