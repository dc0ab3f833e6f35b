/** Lists the input variants of a simulated service, and finds out which of them it rejects and which it gets mixed. */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { isError } from '../../base/kinds.ts'
import { TrialError } from '../../base/trial-error.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { ExceededLimit } from '../../../workloads/outside.ts'
import { limitedControlRuns, type RunOptions } from '../run-plan.ts'
import { canBeMixed, mixedName, partsOfVariant } from '../../config/variants.ts'
import { baselinePlan } from './control-runs.ts'
import { withMaskedErrors } from './masked-run.ts'
import { surveyPoints } from './scenario-trial.ts'
import type { Verdict } from '../../../checkers/contract.ts'
import type { ResolvedConditions } from '../../config/conditions.ts'

type Progress = Pick<RunOptions, 'progress'>

const reasons = new WeakMap<Workload, string | undefined>()

/** The most promising comes first. It needs no run but the baseline of the input as the definition gives it. */
export async function variantsOf(workload: Workload, options: Progress = {}): Promise<readonly string[]> {
  return workload.variants?.names?.(await surveyPoints(inVariant(workload, undefined), options)) ?? []
}

/** Why no trial may have this variant. It runs the variant's baseline, which its trials need anyway. */
export async function whyDropped(workload: Workload, name: string, options: Progress = {}) {
  const varied = inVariant(workload, name)
  if (reasons.has(varied)) return reasons.get(varied)
  const runsOf = (one: Workload) => limitedControlRuns(baselinePlan(one, 1), one, options)
  const reason = await withMaskedErrors(baselinePlan(workload, 1), workload, async () => {
    try {
      return masked(await workload.variants!.whyDropped!(name, runsOf))
    } catch (error) {
      if (error instanceof ExceededLimit) return error.message
      throw error
    }
  })
  reasons.set(varied, reason)
  return reason
}

/**
 * Says what a finished run with a variant means for its campaign, in both runtimes. No result is discarded: it counts
 * for the verdict, unless the definition has neither `strict` nor `conditions`.
 */
export function variantRunCountsAs(
  { variantSeverity }: Pick<ResolvedConditions, 'variantSeverity'>,
  verdict: Verdict,
): 'verdict' | 'risk' | 'warning' {
  if (variantSeverity !== 'risk' || verdict === 'valid') return 'verdict'
  return verdict === 'invalid' ? 'risk' : 'warning'
}

/** Input that can only give risks must not end a campaign. @throws the error itself for any other input */
export function reasonOfError(workload: Workload, error: unknown): string {
  if (workload.facts!.conditions.variantSeverity !== 'risk') throw error
  return masked(isError(error) ? error.message : String(error))
}

const whyUnusable = (workload: Workload, name: string, options: Progress): Promise<string | undefined> =>
  whyDropped(workload, name, options).catch((error: unknown) => reasonOfError(workload, error))

/** The inputs that the experiments of a service get. A variant that is undefined is the input of the definition. */
export interface ExperimentInputs {
  /** The name of the mixed input. It is undefined if the service accepts none of its parts. */
  readonly mixed: string | undefined
  /** The last is the mixed input. If that can hide a loss, an input of single records comes before it. */
  readonly all: readonly (string | undefined)[]
  /** The variants that are no part of the mixed input, and so need trials of their own. */
  readonly others: readonly string[]
  /** The reason for each part that the service rejects. */
  readonly dropped: Readonly<Record<string, string>>
}

const inputs = new WeakMap<Workload, ExperimentInputs>()

export async function experimentInputs(workload: Workload, options: Progress = {}): Promise<ExperimentInputs> {
  if (inputs.has(workload)) return inputs.get(workload)!
  const names = await variantsOf(workload, options)
  const { mixed, dropped } = await acceptedMix(names.filter(canBeMixed), name => whyUnusable(workload, name, options))
  const hasDistinct = names.includes('distinct') && (await whyUnusable(workload, 'distinct', options)) === undefined
  const single = hasDistinct ? 'distinct' : undefined
  const needsSingle = single !== mixed && workload.variants!.hidesLosses!(mixed, single)
  // A service that rejects the many steps of a lasting entity may still accept the variant alone.
  const isUsed = (name: string): boolean =>
    (needsSingle && name === single) || partsOfVariant(mixed ?? '').includes(name)
  const others = names.filter(name => !isUsed(name) && workload.variants!.workload(name) !== undefined)
  return inputs.set(workload, { mixed, all: needsSingle ? [single, mixed] : [mixed], others, dropped }).get(workload)!
}

/** Each try costs a baseline, so the parts run one by one only if the service rejects their mix. */
export async function acceptedMix(names: readonly string[], whyNot: (name: string) => Promise<string | undefined>) {
  const isShared = (name: string): boolean => name.startsWith('shared:')
  // The steps of an entity share one field. The next field only takes its place if the service rejects it.
  const fits = (name: string, others: readonly string[]): boolean => !isShared(name) || !others.some(isShared)
  const why = (parts: readonly string[]) => whyNot(mixedName(parts))
  const dropped: Record<string, string> = {}
  let parts = names.filter((name, at) => fits(name, names.slice(0, at)))
  if (parts.length > 0 && (await why(parts)) !== undefined) {
    parts = []
    for (const name of names) {
      if (!fits(name, parts)) continue
      const reason = await why([name])
      if (reason === undefined) parts.push(name)
      else dropped[name] = `in the mixed input, ${reason}`
    }
    while (parts.length > 1 && (await why(parts)) !== undefined) parts.pop()
  }
  return { mixed: parts.length === 0 ? undefined : mixedName(parts), dropped }
}

/** @param name what the user has asked for. @throws TrialError('config') if its trials would prove nothing */
export async function checkVariant(workload: Workload, name: string | undefined, options: Progress): Promise<void> {
  const why = name && workload.variants && (await whyDropped(workload, name, options))
  if (why !== undefined) throw unusableVariant(workload, name!, why, await variantsOf(workload, options))
}

/** @param names all variants of the service */
export function unusableVariant(workload: Workload, name: string, why: string, names: readonly string[]): TrialError {
  const others = names
    .map(other => (workload.variants!.workload(other) === undefined ? mixedName([other]) : other))
    .filter(other => other !== name)
  const hint = others.length === 0 ? 'leave out --variant' : `try one of: ${others.join(', ')}`
  return new TrialError('config', `'${workload.name}' cannot run the input variant ${name}: ${why}`, hint)
}
