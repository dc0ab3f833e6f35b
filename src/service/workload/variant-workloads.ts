/**
 * Gives a simulated service a workload for each input variant: the user's input with one change, such as records that
 * share a key. The workloads share the service's databases and modules.
 */
import type { InputVariants, Workload } from '../../../workloads/contract.ts'
import { optionalKey } from '../../../workloads/outside.ts'
import { TrialError } from '../../base/trial-error.ts'
import { isMixed, parseVariant, partsOfVariant, REJECTED_VARIANT } from '../../config/variants.ts'
import { commitOrder } from '../baseline/commit-order.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { orderedFeedsOf } from '../feeds/options.ts'
import { hasVariants } from '../feeds/variant-options.ts'
import type { ObservedStep } from '../observation/observation.ts'
import { observeRun } from '../observation/observe-run.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { chooseVariants, variationOf } from '../variants/choose-variants.ts'
import { entityStepOf, isChained } from '../variants/mixed-ids.ts'
import { hidesLosses, newProblem, whyNotEncoded, whyRejected, whySameEvent } from '../variants/rejection.ts'
import { growingFields, sampledSteps } from '../variants/sampled-entities.ts'
import { isOfKey, Template } from '../variants/template.ts'
import { type UnnamedSteps, unnamedSteps, withoutDoubts } from '../variants/unnamed-steps.ts'
import { type VariableInput, variedDefinition } from '../variants/variation.ts'
import { COMPARISON } from '../verdict/comparison.ts'
import { defaultVerdict } from '../verdict/default-verdict.ts'
import { SimulatedReferences } from './simulated-references.ts'

interface Service {
  readonly definition: ResolvedService
  readonly references: SimulatedReferences
  readonly workload: Workload
}

type WorkloadOf = (definition: ResolvedService, references: SimulatedReferences) => Workload

const REJECTION = optionalKey<string>('service-variant-rejection')

export function withVariants(definition: ResolvedService, schemas: TopicSchemas, workloadOf: WorkloadOf): Workload {
  const serviceOf = (own: ResolvedService): Service => {
    const references = new SimulatedReferences(own)
    return { definition: own, references, workload: workloadOf(own, references) }
  }
  const plain = serviceOf(definition)
  if (!hasVariants(definition)) return plain.workload
  let input: VariableInput | undefined
  let names: readonly string[] | undefined
  const variable = (): VariableInput => (input ??= { definition, templates: Template.allOf(definition) })
  const services = new Map<string, Service>()
  const varied = (name: string): Service | undefined => {
    const variation = services.has(name) ? undefined : variationOf(variable(), name)
    if (variation === undefined) return services.get(name)
    const service = serviceOf(variedDefinition(variable(), variation))
    const usual = service.workload.input!
    const generate: typeof usual.generate = (all, seed) => usual.generate(variation.arrange?.(all) ?? all, seed)
    const guarded = unlessRejected(service, steps => unnamedSteps(variable(), variation, steps))
    const own = { ...guarded, input: { ...usual, generate }, variant: name, variants }
    return services.set(name, { ...service, workload: own }).get(name)
  }
  const variants: InputVariants = {
    names({ guards = [] }) {
      const baseline = plain.references.knownBaseline
      if (baseline === undefined || baseline.isStuck) return []
      return (names ??= chooseVariants(variable(), baseline, guards))
    },
    workload: name => (name === undefined ? workload : varied(name)?.workload),
    async whyDropped(name, runsOf) {
      const service = varied(name)!
      const unfit = whyNotEncoded(service.definition, schemas)
      if (unfit !== undefined) return unfit
      const given = await plain.references.baseline(runsOf(workload))
      try {
        const run = await service.references.baseline(runsOf(service.workload))
        const field = run.isStuck ? undefined : sharedFieldOf(name)
        // Samples that share the field prove that production sends such records.
        const shares = ({ id, source }: ObservedStep): boolean =>
          !isMixed(name) || (entityStepOf(id) !== undefined && !isSampled(variable(), source, field!))
        const same = field && whySameEvent(definition, given, run, isOrderedKey(variable(), field), shares)
        return same ?? whyRejected(service.definition, run) ?? newProblem(service.definition, run)
      } catch (error) {
        // A database may refuse the variant's seeded rows.
        if (error instanceof TrialError && error.code === 'config') return error.message
        throw error
      }
    },
    hidesLosses(name, single) {
      const baselineOf = (one: string | undefined) =>
        (one === undefined ? plain : varied(one)!).references.knownBaseline!
      const field = name && sharedFieldOf(name)
      // A growing field leaves its range as a sum does, although each step replaces it.
      if (field !== undefined && grows(variable(), field)) return true
      const isStep = (id: number): boolean => single !== undefined || entityStepOf(id) !== undefined || isChained(id)
      return hidesLosses(definition, baselineOf(single), baselineOf(name), isStep)
    },
  }
  const workload: Workload = { ...plain.workload, variants }
  return workload
}

const sharedFieldOf = (name: string): string | undefined =>
  partsOfVariant(name)
    .map(parseVariant)
    .find(part => part?.kind === 'shared')?.field

const isSampled = ({ templates }: VariableInput, source: string, field: string): boolean =>
  templates.some(template => template.name === source && sampledSteps(template, field).length > 0)

const grows = ({ templates }: VariableInput, field: string): boolean =>
  templates.some(template => growingFields(template, sampledSteps(template, field)).size > 0)

const isOrderedKey = ({ definition, templates }: VariableInput, field: string): boolean =>
  templates
    .filter(({ given }) => orderedFeedsOf(definition).some(feed => feed === given))
    .some(template => template.kinds.some(id => [...template.copiesOf(field, id).keys()].some(isOfKey)))

/**
 * Makes a trial unknown if the service rejects the variant's input. The service may accept the variant's baseline and
 * still reject the input of one trial, which has more records, or lacks the first step of an entity after shrinking.
 * Such a trial proves nothing. Nor does one that only fails because its steps have no ids.
 */
function unlessRejected(
  { definition, references, workload }: Service,
  unnamedOf: (steps: readonly ObservedStep[]) => UnnamedSteps,
): Workload {
  return {
    ...workload,
    async compare(trial, runs, stateCheck) {
      await workload.compare!(trial, runs, stateCheck)
      const found = COMPARISON.in(trial.outside)
      if (found === undefined) return
      const run = observeRun(definition, trial)
      const longer = (stateCheck ?? 'full') === 'full' ? references.of(run, runs).longer : undefined
      const unnamed = unnamedOf(run.steps)
      const { comparison, rejection } = await withoutDoubts({ definition, run, comparison: found, unnamed, longer })
      COMPARISON.set(trial.outside, comparison)
      REJECTION.set(trial.outside, rejection)
      if (rejection !== undefined) return
      const { findings, incomplete } = defaultVerdict(definition, run, comparison)
      if (!run.isStuck && findings.length === 0 && incomplete === undefined) return
      const sent = run.steps.filter(({ record, request }) => (record ?? request) !== undefined)
      const whyAt = async (pace: 'quick' | 'patient') =>
        whyRejected(definition, await references.of(run, runs).serial(commitOrder(sent, run.writes), pace))
      REJECTION.set(trial.outside, (await whyAt('quick')) && (await whyAt('patient')))
    },
    check(history, context, outside) {
      const why = REJECTION.in(outside)
      if (why === undefined) return workload.check!(history, context, outside)
      const reason = `the input variant cannot be checked: ${why}`
      return { checker: workload.name, verdict: 'unknown', findings: [], counts: { [REJECTED_VARIANT]: 1 }, reason }
    },
  }
}
