/** Spreads the probes of a simulated service over its campaign. A probe is a run beyond what the definition states. */
import { without } from '../../base/without.ts'
import type { Conditions } from '../../config/conditions.ts'
import { SEQUENCES } from '../../config/variants.ts'
import { type CombinedProbe, combinedProbes } from '../../plan/conditions/combined-probes.ts'
import type { RiskProbe, RiskSearch } from '../../plan/conditions/risk-search.ts'
import { givesOnlyRisks } from '../../plan/conditions/unstated.ts'
import { withConditions } from '../../plan/conditions/with-conditions.ts'
import { responseProbes } from '../../plan/sweep/response-probes.ts'
import { PROBES_END, RANDOM_EVERY, sweptFaults } from '../../plan/sweep/sweep-turns.ts'
import { experimentInputs, variantsOf } from '../../trial/users/input-variants.ts'
import { surveyPoints } from '../../trial/users/scenario-trial.ts'
import { ConditionSchedule, hasUsualFaults, type ScheduledTrial } from './condition-schedule.ts'

export class ProbeSchedule {
  private readonly trial: ScheduledTrial
  private readonly conditions: ConditionSchedule

  constructor(trial: ScheduledTrial) {
    this.trial = trial
    this.conditions = new ConditionSchedule(trial)
  }

  /**
   * Probes follow the first tier of the sweep. If it is too long, the last slot before `PROBES_END` has them all.
   * Only trials that are never in the sweep take part, because a probe may put a failure in their place.
   */
  get slot(): { readonly at: number; readonly of: number } | undefined {
    const { job, turn, workloads, skipsRisks } = this.trial
    if (skipsRisks || turn === undefined || turn.firstTierEnd === 0 || !hasUsualFaults(this.trial.generate))
      return undefined
    const slots = Math.max(1, Math.ceil(Math.floor(PROBES_END / workloads) / RANDOM_EVERY))
    const first = Math.min(Math.ceil(turn.firstTierEnd / workloads / RANDOM_EVERY), slots - 1)
    const of = slots - first
    const at = Math.floor(job.index / workloads) / RANDOM_EVERY - first
    return Number.isInteger(at) && at >= 0 && at < of ? { at, of } : undefined
  }

  /** Runs this trial's share of the probes. A campaign has each probe once. */
  async run(search: RiskSearch): Promise<void> {
    const { slot } = this
    if (slot === undefined) return
    const { workload, progress, list } = this.trial
    const { points } = await surveyPoints(workload, progress)
    const { mixed = [], others } = await experimentInputs(workload, progress)
    const [{ probes }, combined] = [await this.conditions.plan(), await this.combinedProbes()]
    const probe = async (one: RiskProbe | undefined): Promise<Conditions> => (one ? search.probe(one) : {})
    const combine = async (one: CombinedProbe | undefined, passed: Conditions): Promise<void> => {
      if (one === undefined) return
      const choice = one(passed)
      const variant = await this.conditions.unlessDropped(choice.variant)
      await search.probeCombination(withConditions(choice, { ...choice, variant }))
    }
    const variants = [others, mixed].flat().filter(name => givesOnlyRisks(list.stated, name))
    const all = [
      ...probes.map((one, at) => async () => combine(combined[at], await probe(one))),
      async () => probe(await this.probeOfOrder()),
      ...variants.map(name => async () => probe(await this.probeOfVariant(name))),
      ...responseProbes(points).map(one => () => search.probeResponse(one)),
      () => this.probeOfOrder().then(one => probe(one && inBursts(one))),
      ...combined.slice(probes.length).map(one => () => combine(one, {})),
    ]
    for (const run of all.filter((_, index) => index % slot.of === slot.at)) await run()
  }

  private async combinedProbes(): Promise<readonly CombinedProbe[]> {
    const { workload, progress, generate, baseSeed = '' } = this.trial
    return combinedProbes({
      ...(await surveyPoints(workload, progress)),
      ...(await this.conditions.plan()),
      seed: baseSeed,
      faults: sweptFaults(generate).filter(one => workload.facts!.restarts || (one !== 'kill' && one !== 'deploy')),
      variants: workload.variants?.workload(SEQUENCES) ? [undefined, SEQUENCES] : [undefined],
    })
  }

  /** Where each record has a key of its own, only a variant has an order to keep. */
  private async probeOfOrder(): Promise<RiskProbe | undefined> {
    const { workload, progress } = this.trial
    const all = (await variantsOf(workload, progress)).filter(name => workload.variants!.workload(name))
    for (const variant of [undefined, ...all]) {
      if ((await this.conditions.plan(variant)).forOrder && (await this.conditions.unlessDropped(variant)) === variant)
        return { ...(await this.conditions.plan(variant, variant)).forOrder!, variant }
    }
    return undefined
  }

  private async probeOfVariant(variant: string): Promise<RiskProbe | undefined> {
    if ((await this.conditions.unlessDropped(variant)) === undefined) return undefined
    return { ...(await this.conditions.plan(variant, variant)).forVariant!, variant }
  }
}

/**
 * Full batches put the records of other keys between the steps of an entity. Without them, a restart gives the service
 * these steps side by side.
 */
const inBursts = (probe: RiskProbe): RiskProbe => ({
  ...probe,
  conditions: without(probe.conditions, ['fullBatches']),
  control: without(probe.control!, ['fullBatches']),
  experiments: probe.experiments.slice(-1),
})
