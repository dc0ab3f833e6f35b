/** A plan in which a replica without all committed records may be elected, but never is: only a monitor fails. */
import type { Plan } from '../../../src/plan/plan.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'

const { plan } = readPlanFile('test/corpus/kafka-16540-elr-outlives-min-isr.trial.json')

export const UNHARMED: Plan = { ...plan, faults: plan.faults.filter(({ action }) => action.kind !== 'crash') }
