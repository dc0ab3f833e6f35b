/**
 * Declares `VariedService`, the definition of a service under one input variant (a changed form of its input). The
 * class judges from runs without faults whether the service accepts that input. The simulation and real processes
 * differ only in how they make those runs.
 */
import { TrialError } from '../../../base/trial-error.ts'
import { hasPairs, isMixed, isUpdates, NOT_APPLICABLE, parseVariant, partsOfVariant } from '../../../config/variants.ts'
import { commitOrder } from '../../verdict/baseline/commit-order.ts'
import type { ReferenceRuns } from '../../verdict/baseline/reference-runs.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { orderedFeedsOf } from '../feeds/options.ts'
import type { SeededDefinition } from '../feeds/seeds.ts'
import type { ObservedStep, RunObservation } from '../../verdict/observation/observation.ts'
import type { TopicSchemas } from '../../hosting/registry/topic-schemas.ts'
import type { ServiceComparison } from '../../verdict/comparison.ts'
import { defaultVerdict } from '../../verdict/default-verdict.ts'
import { checkedRunOf } from '../../verdict/ids/id-findings.ts'
import { variationOf } from './choose-variants.ts'
import { entityStepOf } from './mixed-ids.ts'
import { newProblem, whyNotEncoded, whyRejected } from './rejection.ts'
import { updatedCells } from './overwrites.ts'
import { roleOfField } from './shared-rows.ts'
import { growingFields, sampledSteps } from './sampled-entities.ts'
import { distinctEntities } from './shared-entities.ts'
import { isOfKey, Template } from './template.ts'
import { type VariableInput, type Variation, variedDefinition } from './variation.ts'

export const variableInput = (definition: ResolvedService): VariableInput => ({
  definition,
  templates: Template.allOf(definition),
})

function whyNotUpdated(run: RunObservation, isStated: boolean): string | undefined {
  // A service that is stuck has rejected the input, unless a unique key has shown that the field is an event's id.
  if (run.isStuck && !run.errors.some(({ isConflict }) => isConflict)) return undefined
  const replaced = run.state.flatMap(({ sink, replaces }) => (replaces === undefined ? [] : `${sink} ${replaces}`))
  // A PUT and a record in a compacted topic are updates too, but only the definition can say by which field.
  if (isStated && new Set(replaced).size < replaced.length) return undefined
  return updatedCells(run).length === 0 ? NOT_APPLICABLE.notUpdated : undefined
}

export class VariedService {
  readonly name: string
  readonly input: VariableInput
  readonly variation: Variation
  readonly definition: ResolvedService & SeededDefinition
  private readonly sharedField: string | undefined

  /** @returns undefined if the variant would change nothing in this input */
  static of(given: VariableInput, name: string): VariedService | undefined {
    // Real processes keep their database for a whole run, so the baseline would use up the few rows of `shared` fields.
    // The input therefore gets distinct entities first.
    const distinct = name === 'small-seeds' && given.definition.command !== undefined && distinctEntities(given)
    const input = distinct ? variableInput(variedDefinition(given, distinct)) : given
    // A sweep of real processes chooses its own ids and times, so it cannot arrange pairs.
    const variation = hasPairs(name) && given.definition.command !== undefined ? undefined : variationOf(input, name)
    return variation && new VariedService(name, input, variation)
  }

  private constructor(name: string, input: VariableInput, variation: Variation) {
    this.name = name
    this.input = input
    this.variation = variation
    this.definition = variedDefinition(input, variation)
    this.sharedField = partsOfVariant(name)
      .map(parseVariant)
      .find(part => part?.kind === 'shared')?.field
  }

  /** A service may ignore either record of a pair, such as a second deletion. It must then do so in every batch. */
  private get mayIgnoreSteps(): boolean {
    return hasPairs(this.name)
  }

  /** Whether the steps of an entity have a growing field, such as a version. */
  get grows(): boolean {
    const { sharedField: field, input } = this
    return field !== undefined && input.templates.some(one => growingFields(one, sampledSteps(one, field)).size > 0)
  }

  /**
   * Says how the service rejects this input without faults, if it does. Only this decides whether a variant is used.
   * @param plain the baseline of the input as the definition gives it
   * @param baseline makes the baseline of this variant
   */
  async whyDropped(schemas: TopicSchemas, plain: RunObservation, baseline: () => Promise<RunObservation>) {
    const { definition } = this
    const unfit = whyNotEncoded(definition, schemas)
    if (unfit !== undefined) return unfit
    try {
      const run = await baseline()
      const isStated = definition.resolvedConditions.statedUpdates?.includes(this.name) === true
      const unsuited = isUpdates(this.name) ? whyNotUpdated(run, isStated) : this.whyNotShared(plain, run)
      return unsuited ?? whyRejected(definition, run, () => this.mayIgnoreSteps) ?? newProblem(definition, run)
    } catch (error) {
      // A database may refuse the variant's seeded rows.
      if (error instanceof TrialError && error.code === 'config') return error.message
      throw error
    }
  }

  /**
   * Adds `variantRejection` to the comparison of a trial whose findings cannot be trusted. The service may accept the
   * variant's baseline and still reject the input of one trial, which has more records, or lacks the first step of an
   * entity after shrinking. Such a trial is unknown.
   */
  async reviewed(
    run: RunObservation,
    comparison: ServiceComparison,
    { serial }: ReferenceRuns,
  ): Promise<ServiceComparison> {
    const { definition } = this
    const { findings } = defaultVerdict(checkedRunOf(definition, run, comparison))
    const hasStalled = run.isStuck || run.realTime?.stall !== undefined
    if (!hasStalled && findings.every(({ anomaly }) => definition.allowed.includes(anomaly))) return comparison
    const sent = run.steps.filter(({ record, request }) => (record ?? request) !== undefined)
    const { ignored = {}, withoutId = [] } = comparison.exceptions
    const isExcused = (id: number): boolean => this.mayIgnoreSteps || id in ignored || withoutId.includes(id)
    const whyAt = async (pace: 'quick' | 'patient') =>
      whyRejected(definition, await serial(commitOrder(sent, run.writes), pace), isExcused)
    const variantRejection = (await whyAt('quick')) && (await whyAt('patient'))
    return variantRejection === undefined ? comparison : { ...comparison, variantRejection }
  }

  private whyNotShared(plain: RunObservation, run: RunObservation): string | undefined {
    const { sharedField: field, name } = this
    const { definition, templates } = this.input
    if (field === undefined || run.isStuck) return undefined
    // Samples that share the field prove that production sends such records.
    const isSampled = (source: string): boolean =>
      templates.some(template => template.name === source && sampledSteps(template, field).length > 0)
    const shares = ({ id, source }: ObservedStep): boolean =>
      !isMixed(name) || (entityStepOf(id) !== undefined && !isSampled(source))
    const isOrderedKey = templates
      .filter(({ given }) => orderedFeedsOf(definition).some(feed => feed === given))
      .some(template => template.kinds.some(id => [...template.copiesOf(field, id).keys()].some(isOfKey)))
    const role = roleOfField(definition, plain, run, shares)
    // A definition that requires the order of a key states that its records replace each other.
    return role === 'accumulated' || (role === 'replaced' && isOrderedKey) ? undefined : NOT_APPLICABLE[role]
  }
}
