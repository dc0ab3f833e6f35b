/** Lists the probes of a simulated service. A probe is a run beyond what the definition states. */
import { without } from '../../../base/without.ts'
import type { Conditions } from '../../../config/conditions.ts'
import { SEQUENCES } from '../../../config/variants.ts'
import { type CombinedProbe, combinedProbes } from '../../../plan/conditions/combined-probes.ts'
import type { RiskProbe, RiskSearch } from '../../../plan/conditions/risk-search.ts'
import { givesOnlyRisks } from '../../../plan/conditions/unstated.ts'
import { withConditions } from '../../../plan/conditions/with-conditions.ts'
import { responseProbes } from '../../../plan/sweep/response-probes.ts'
import { sweptFaults } from '../../../plan/sweep/sweep-turns.ts'
import { collisionsOf, experimentInputs, variantsOf } from '../../../trial/users/input-variants.ts'
import { surveyPoints } from '../../../trial/users/scenario-trial.ts'
import { ConditionSchedule } from './condition-schedule.ts'
import type { ProbeShare } from './schedule.ts'
import type { ServiceTrialContext } from './trial-context.ts'

export class ProbeSchedule {
  private readonly context: ServiceTrialContext
  private readonly conditions: ConditionSchedule

  constructor(context: ServiceTrialContext) {
    this.context = context
    this.conditions = new ConditionSchedule(context)
  }

  /** Runs this trial's share of the probes. A campaign has each probe once. */
  async run(search: RiskSearch, share: ProbeShare): Promise<void> {
    const { workload } = this.context
    const { points } = await surveyPoints(workload)
    const { mixed = [], others } = await experimentInputs(workload)
    const { probes } = await this.conditions.plan()
    const combined = await this.combinedProbes()
    const probe = async (one: RiskProbe | undefined): Promise<Conditions> => (one ? search.probe(one) : {})
    const combine = async (one: CombinedProbe | undefined, passed: Conditions): Promise<void> => {
      if (one === undefined) return
      const choice = one(passed)
      const variant = await this.conditions.unlessDropped(choice.variant)
      await search.probeCombination(withConditions(choice, { ...choice, variant }))
    }
    const variants = [others, mixed].flat().filter(name => givesOnlyRisks(workload.facts.conditions, name))
    const collisions = await collisionsOf(workload, false)
    const all = [
      ...probes.map((one, at) => async () => combine(combined[at], await probe(one))),
      async () => probe(await this.probeOfOrder()),
      ...variants.map(name => async () => probe(await this.probeOfVariant(name))),
      ...responseProbes(points).map(one => () => search.probeResponse(one)),
      () => this.probeOfOrder().then(one => probe(one && inBursts(one))),
      ...combined.slice(probes.length).map(one => () => combine(one, {})),
      ...collisions.map(name => async () => probe(await this.probeOfCollisions(name))),
    ]
    for (const run of all.filter((_, index) => index % share.of === share.at)) await run()
  }

  private async combinedProbes(): Promise<readonly CombinedProbe[]> {
    const { workload, options } = this.context
    const { generate, baseSeed = '' } = options
    return combinedProbes({
      ...(await surveyPoints(workload)),
      ...(await this.conditions.plan()),
      seed: baseSeed,
      faults: sweptFaults(generate).filter(one => workload.facts.restarts || (one !== 'kill' && one !== 'deploy')),
      variants: workload.variants?.workload(SEQUENCES) ? [undefined, SEQUENCES] : [undefined],
    })
  }

  /** Where each record has a key of its own, only a variant has an order to keep. */
  private async probeOfOrder(): Promise<RiskProbe | undefined> {
    const { workload } = this.context
    const all = (await variantsOf(workload)).filter(name => workload.variants!.workload(name))
    for (const variant of [undefined, ...all]) {
      if ((await this.conditions.plan(variant)).forOrder && (await this.conditions.unlessDropped(variant)) === variant)
        return { ...(await this.conditions.plan(variant, variant)).forOrder!, variant }
    }
    return undefined
  }

  private async probeOfCollisions(variant: string): Promise<RiskProbe | undefined> {
    return (await this.conditions.unlessDropped(variant)) ? { conditions: {}, experiments: [[]], variant } : undefined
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
