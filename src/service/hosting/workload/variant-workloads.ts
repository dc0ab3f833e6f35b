/**
 * Gives a service a workload for each input variant: the user's input with one change, such as records that share a
 * key. The workloads share the service's databases and modules.
 */
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { hasVariants } from '../../definition/feeds/variant-options.ts'
import { observeRun } from '../../verdict/observation/observe-run.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { chooseVariants, updatesCandidates } from '../../definition/variants/choose-variants.ts'
import { entityStepOf, isChained } from '../../definition/variants/mixed-ids.ts'
import { overwritingSteps } from '../../definition/variants/overwrites.ts'
import { hidesLosses } from '../../definition/variants/shared-rows.ts'
import type { VariableInput } from '../../definition/variants/variation.ts'
import { variableInput, VariedService } from '../../definition/variants/varied-service.ts'
import { coded, unknownResult } from '../../../../checkers/verdict.ts'
import { isMixed } from '../../../config/variants.ts'
import { chooseCollisions } from '../../definition/variants/choose-collisions.ts'
import { hasCommand } from '../../../config/workload-kind.ts'
import type {
  CommandWorkload,
  InputVariants,
  ServiceWorkload,
  SimulatedService,
  SimulatedVariants,
} from '../../../../workloads/kinds.ts'
import { SHORT_BASELINE_STEPS, SimulatedReferences } from '../../references/simulated-references.ts'
import type { ServiceTypes } from '../service-state.ts'
import type { ServiceRecord } from '../../record/service-record.ts'
import type { ServiceReferences } from '../../verdict/service-references.ts'

type WorkloadOf = (definition: ResolvedService, references: SimulatedReferences) => SimulatedService<ServiceTypes>

/** Returns the workload of a simulated service. */
export function withVariants(
  definition: ResolvedService,
  schemas: TopicSchemas,
  workloadOf: WorkloadOf,
): SimulatedService<ServiceTypes> {
  const plain = new SimulatedReferences(definition)
  const given = workloadOf(definition, plain)
  if (!hasVariants(definition)) return given
  let names: readonly string[] | undefined
  let pairs: readonly string[] | undefined
  const varied = byName(definition, service => {
    // `hidesLosses` compares these baselines with the plain one, so they need its length.
    const isCompared = isMixed(service.name) || service.name === 'distinct'
    const references = new SimulatedReferences(service.definition, isCompared ? undefined : SHORT_BASELINE_STEPS)
    const own = simulated(service, references, workloadOf(service.definition, references))
    return { service, references, workload: asVariant(own, service.name, variants) }
  })
  const variants: SimulatedVariants<ServiceTypes> = {
    names({ guards = [] }) {
      const baseline = plain.knownBaseline
      if (baseline === undefined || baseline.isStuck) return []
      return (names ??= chooseVariants(variableInput(definition), baseline, guards))
    },
    updates() {
      const baseline = plain.knownBaseline
      return baseline === undefined || baseline.isStuck ? [] : updatesCandidates(variableInput(definition), baseline)
    },
    collisions() {
      const baseline = plain.knownBaseline
      if (baseline === undefined || baseline.isStuck) return []
      return (pairs ??= chooseCollisions(variableInput(definition), baseline))
    },
    workload: name => (name === undefined ? workload : varied(name)?.workload),
    async whyDropped(name, runsOf, isBrief) {
      const { service, references, workload: own } = varied(name)!
      const steps = isBrief ? own.facts.smallInput : undefined
      const run = () => (steps ? references.briefBaseline(runsOf(own), steps) : references.baseline(runsOf(own)))
      return service.whyDropped(schemas, await plain.baseline(runsOf(workload)), run)
    },
    hidesLosses(name, single) {
      const baselineOf = (one: string | undefined) =>
        (one === undefined ? plain : varied(one)!.references).knownBaseline!
      // A growing field leaves its range as a sum does, although each step replaces it.
      if (name !== undefined && varied(name)!.service.grows) return true
      const isStep = (id: number): boolean => single !== undefined || entityStepOf(id) !== undefined || isChained(id)
      return hidesLosses(definition, baselineOf(single), baselineOf(name), isStep)
    },
  }
  const workload: SimulatedService<ServiceTypes> = { ...given, variants }
  return workload
}

/** Returns the workload of a service with a `command`. Its sweep chooses the variants, and makes their baselines. */
export function withCommandVariants(
  definition: ResolvedService,
  workloadOf: (varied?: VariedService) => CommandWorkload<ServiceTypes>,
): CommandWorkload<ServiceTypes> {
  // Only the default check makes the reference runs that tell whether the service rejects a variant.
  if (!hasVariants(definition) || !definition.defaultCheck) return workloadOf()
  const varied = byName(definition, service => asVariant(workloadOf(service), service.name, variants))
  const variants: InputVariants<CommandWorkload<ServiceTypes>> = {
    workload: name => (name === undefined ? workload : varied(name)),
  }
  const workload: CommandWorkload<ServiceTypes> = { ...workloadOf(), variants }
  return workload
}

/** Builds each variant once, when it is first asked for. */
function byName<T>(definition: ResolvedService, build: (service: VariedService) => T): (name: string) => T | undefined {
  const built = new Map<string, T>()
  let input: VariableInput | undefined
  return name => {
    const service = built.has(name) ? undefined : VariedService.of((input ??= variableInput(definition)), name)
    if (service !== undefined) built.set(name, build(service))
    return built.get(name)
  }
}

function simulated(
  service: VariedService,
  references: SimulatedReferences,
  workload: SimulatedService<ServiceTypes>,
): SimulatedService<ServiceTypes> {
  const usual = workload.input
  return {
    ...workload,
    input: { ...usual, generate: (all, seed) => usual.generate(service.variation.arrange?.(all) ?? all, seed) },
    overwritingSteps: all => overwritingSteps(service.definition, references.knownBaseline, all, service.name),
    async compare(trial, runs, stateCheck) {
      const shown = await workload.compare(trial, runs, stateCheck)
      if (shown.comparison === undefined) return shown
      const run = observeRun(service.definition, trial)
      return { ...shown, comparison: await service.reviewed(run, shown.comparison, references.of(run, runs)) }
    },
  }
}

/** A trial of the returned workload is unknown if the service rejects its input. */
function asVariant<W extends ServiceWorkload<ServiceTypes>>(workload: W, variant: string, variants: W['variants']): W {
  return {
    ...workload,
    variant,
    variants,
    check(trial: ServiceRecord, references: ServiceReferences) {
      const { comparison } = references
      // Real processes get no reference runs if they have not finished the records before the first fault.
      const hasFailedEarly = comparison === undefined && hasCommand(workload)
      const why = hasFailedEarly ? 'the service does not finish it without faults' : comparison?.variantRejection
      if (why === undefined) return workload.check(trial, references)
      return unknownResult(workload.name, coded('variant-rejected', `the input variant cannot be checked: ${why}`))
    },
  }
}
