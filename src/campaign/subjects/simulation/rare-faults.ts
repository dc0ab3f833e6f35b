/** Gives a random trial a certain kind of fault by choosing its seed, so that it replays as any other trial does. */
import type { FaultKind } from '../../../nemesis/fault.ts'
import { generatePlan } from '../../../plan/generate-plan.ts'
import { drawBasis } from '../../../plan/plan-basis.ts'
import { rootOf, trialSeed } from '../../../plan/seed-random.ts'
import type { TrialContext, TrialRun } from './trial-context.ts'

/** About one plan in fifty begins with a scale-down. */
const MAX_DRAWS = 200

type Context = Pick<TrialContext, 'options' | 'workload'>

export function rareFaultsOf({ options, workload }: Context): readonly FaultKind[] {
  const { programs = [] } = drawBasis('sample', options.generate, workload, rootOf('sample').random).draft
  return programs.some(({ spares }) => spares.length > 0) ? ['scale-up', 'scale-down'] : []
}

/** Prefers a plan that begins with the fault, because the service may be idle by the time of a later one. */
export function withFault(run: TrialRun, kind: FaultKind, { options, workload }: Context): TrialRun {
  let withLaterFault: string | undefined
  for (let draw = 0; draw < MAX_DRAWS; draw++) {
    const seed = trialSeed(`${run.seed} ${kind}`, draw)
    const { faults } = generatePlan(seed, { ...options.generate, ...run.choice }, workload)
    const at = faults.findIndex(({ action }) => action.kind === kind)
    if (at === 0) return { ...run, seed }
    if (at > 0) withLaterFault ??= seed
  }
  return { ...run, seed: withLaterFault ?? run.seed }
}
