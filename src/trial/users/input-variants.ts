/** Lists the input variants of a simulated service, and finds out which of them it rejects and which it gets mixed. */
import { inVariant } from '../../../workloads/in-variant.ts'
import { isError } from '../../base/runtime/built-ins.ts'
import { TrialError } from '../../base/trial-error.ts'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { limitedControlRuns } from '../run-plan.ts'
import {
  canBeMixed,
  isRejection,
  mixedName,
  NOT_APPLICABLE,
  partsOfVariant,
  type UpdatesCandidate,
  sharesEntities,
} from '../../config/variants.ts'
import { baselinePlan } from './control-runs.ts'
import { withMaskedErrors } from './masked-run.ts'
import { surveyPoints } from './scenario-trial.ts'
import { countsAs, type RunList } from '../../plan/conditions/run-list.ts'
import { givesOnlyRisks, unstatedOf } from '../../plan/conditions/unstated.ts'
import type { ServiceWorkload, SimulatedService } from '../../../workloads/kinds.ts'
import { ExceededLimit } from '../../../workloads/run-record.ts'

const ofBaselines = new WeakMap<SimulatedService, string | undefined>()
const ofBriefRuns = new WeakMap<SimulatedService, string | undefined>()

/** The most promising comes first. It needs no run but the baseline of the input as the definition gives it. */
export async function variantsOf(workload: SimulatedService): Promise<readonly string[]> {
  return workload.variants?.names(await surveyPoints(inVariant(workload, undefined))) ?? []
}

/** Returns the variants with pairs of records for one row, either those that can fail a campaign or the others. */
export async function collisionsOf(workload: SimulatedService, areRequired: boolean) {
  await surveyPoints(workload)
  const { conditions } = workload.facts
  const names = new Set([...(workload.variants?.collisions() ?? []), ...(conditions.statedCollisions ?? [])])
  return [...names].filter(name => givesOnlyRisks(conditions, name) !== areRequired)
}

/**
 * Why no trial may have this variant. It runs the variant's baseline, which its trials need anyway.
 * @param isBrief decide from about a dozen steps, for a variant that may never get a trial
 */
export async function whyDropped(workload: SimulatedService, name: string, isBrief = false) {
  const varied = inVariant(workload, name)
  const reasons = isBrief ? ofBriefRuns : ofBaselines
  if (reasons.has(varied)) return reasons.get(varied)
  const runsOf = (one: SimulatedService) => limitedControlRuns(baselinePlan(one, 1), one, {})
  const reason = await withMaskedErrors(baselinePlan(workload, 1), workload, async () => {
    try {
      return maskedSentences(await workload.variants!.whyDropped(name, runsOf, isBrief))
    } catch (error) {
      if (error instanceof ExceededLimit) return error.message
      throw error
    }
  })
  reasons.set(varied, reason)
  return reason
}

/** Lists the runs that a `check` or an arbitrary switches off, in both runtimes. */
export function listSwitchedOff(list: RunList, { facts }: ServiceWorkload): void {
  for (const part of facts.switchedOff?.() ?? [])
    list.add({ kind: 'definition', choice: {}, result: 'not-run', ...part })
}

/** Input that can only give risks must not end a campaign. @throws the error itself for any other input */
export function reasonOfError(workload: ServiceWorkload, name: string, error: unknown): string {
  const unstated = unstatedOf(workload.facts.conditions, { variant: name })
  if (countsAs({ result: 'unknown', unstated }) === 'unknown') throw error
  return masked(isError(error) ? error.message : String(error))
}

export const whyUnusable = (workload: SimulatedService, name: string, isBrief = false): Promise<string | undefined> =>
  whyDropped(workload, name, isBrief).catch((error: unknown) => reasonOfError(workload, name, error))

interface ChosenUpdates {
  /** The variants `updates` to run. They run after all other input, so that a risk hides no failure. */
  readonly updates: readonly string[]
  /** The updates that the service accepts, but that are not sent, because the key does not follow their field. */
  readonly unstatedUpdates: readonly string[]
  /** The reason for each variant that the service rejects. */
  readonly dropped: Readonly<Record<string, string>>
}

/** With `isBrief`, the runtime may decide from a shorter run. */
type WhyNot = (name: string, isBrief?: boolean) => Promise<string | undefined>

/** The inputs that the experiments of a service get. A variant that is undefined is the input of the definition. */
export interface ExperimentInputs extends ChosenUpdates {
  /** The name of the mixed input. It is undefined if the service accepts none of its parts. */
  readonly mixed: string | undefined
  /** The last is the mixed input. If that can hide a loss, an input of single records comes before it. */
  readonly all: readonly (string | undefined)[]
  /** The variants that are no part of the mixed input, and so need trials of their own. */
  readonly others: readonly string[]
}

const inputs = new WeakMap<SimulatedService, ExperimentInputs>()

export async function experimentInputs(workload: SimulatedService): Promise<ExperimentInputs> {
  if (inputs.has(workload)) return inputs.get(workload)!
  const names = await variantsOf(workload)
  const whyNot: WhyNot = (name, isBrief) => whyUnusable(workload, name, isBrief)
  const { mixed, dropped, inapplicable } = await acceptedMix(
    names.filter(canBeMixed),
    whyNot,
    workload.facts.smallInput !== undefined,
  )
  const hasDistinct = names.includes('distinct') && (await whyUnusable(workload, 'distinct')) === undefined
  const single = hasDistinct ? 'distinct' : undefined
  const needsSingle = single !== mixed && workload.variants!.hidesLosses(mixed, single)
  // A service that rejects the many steps of a lasting entity may still accept the variant alone.
  const isUsed = (name: string): boolean =>
    (needsSingle && name === single) || partsOfVariant(mixed ?? '').includes(name)
  const others = names.filter(name => !isUsed(name) && !(name in inapplicable) && workload.variants!.workload(name))
  // If the mixed input shows that each step adds to its entity, updates would test nothing new.
  const candidates = (workload.variants?.updates() ?? []).filter(
    one => !isUsed(one.shared) || (one.isKeyed && needsSingle),
  )
  const chosen = await chooseUpdates(workload, candidates, whyNot)
  const stated = chosen.updates.filter(name => !givesOnlyRisks(workload.facts.conditions, name))
  // Only the input of the definition gets the user's check.
  const all = [...new Set([...(workload.facts.hasCheck ? [undefined] : []), ...(needsSingle ? [single] : []), mixed])]
  inputs.set(workload, {
    ...chosen,
    mixed,
    all,
    others: [...others, ...stated],
    dropped: { ...dropped, ...chosen.dropped },
  })
  return inputs.get(workload)!
}

export async function chooseUpdates(
  workload: ServiceWorkload,
  candidates: readonly UpdatesCandidate[],
  whyNot: WhyNot,
): Promise<ChosenUpdates> {
  const { statedUpdates = [] } = workload.facts.conditions
  const chosen = { updates: [] as string[], unstatedUpdates: [] as string[], dropped: {} as Record<string, string> }
  const why: WhyNot = async (name, isBrief) =>
    workload.variants?.workload(name) ? whyNot(name, isBrief) : 'no input that may be varied has an id in this field'
  for (const name of statedUpdates) {
    const reason = await why(name)
    if (reason === undefined) chosen.updates.push(name)
    else chosen.dropped[name] = reason
  }
  for (const { name, shared, isKeyed, isUpsert } of candidates.filter(one => !statedUpdates.includes(one.name))) {
    // Updates without a key are never sent, and only an upsert makes it likely that the others will be.
    const early = isKeyed && isUpsert ? undefined : await why(name, true)
    const reason = early ?? (isKeyed ? await why(name) : undefined)
    if (reason !== undefined) {
      if (!isUpsert && !isRejection(reason)) continue
      const what = isRejection(reason) ? reason : 'the generated updates change no row'
      chosen.dropped[name] = `${what}; to test updates, give two samples with the same value in this field`
    } else if (isKeyed) chosen.updates.push(name)
    else {
      const ofSharing = await why(mixedName([shared]), true)
      // An upsert that compares versions also keeps only the first of equal records, but its field is no event id.
      const isEventId = ofSharing === NOT_APPLICABLE.eventId && !isUpsert
      if (ofSharing !== undefined && !isEventId) chosen.unstatedUpdates.push(name)
    }
  }
  return chosen
}

/**
 * Returns the mixed input without its entities, if it has both entities and other values. A service that retries spends
 * a whole outage on the steps of entities, so no record with another value would ever meet an error.
 */
export async function valuesAlone(workload: SimulatedService): Promise<readonly string[]> {
  const { mixed } = await experimentInputs(workload)
  const values = mixed === undefined ? [] : partsOfVariant(mixed).filter(part => !sharesEntities(part))
  const name = mixedName(values)
  return values.length === 0 || name === mixed || (await whyUnusable(workload, name)) ? [] : [name]
}

/** Each try costs a run, so the parts run one by one only if the service rejects their mix. */
export async function acceptedMix(names: readonly string[], whyNot: WhyNot, isBriefCheaper = false) {
  const isShared = (name: string): boolean => name.startsWith('shared:')
  // The steps of an entity share one field. The next field only takes its place if the service rejects it.
  const fits = (name: string, others: readonly string[]): boolean => !isShared(name) || !others.some(isShared)
  const why = (parts: readonly string[]) => whyNot(mixedName(parts))
  const whyBriefly = async (parts: readonly string[]) => {
    const reason = await whyNot(mixedName(parts), true)
    // After a few steps, a sum may still look like a value that each step replaces.
    return reason === NOT_APPLICABLE.replaced ? why(parts) : reason
  }
  const dropped: Record<string, string> = {}
  const inapplicable: Record<string, string> = {}
  let parts = names.filter((name, at) => fits(name, names.slice(0, at)))
  const leaveOut = (name: string, reason: string): void => {
    if (isRejection(reason)) dropped[name] = `in the mixed input, ${reason}`
    else inapplicable[name] = reason
  }
  // Most rejections are due to a shared field, so a brief run tries that before the whole mix gets its baseline.
  const early = parts.some(isShared) ? await whyBriefly(isBriefCheaper ? parts.filter(isShared) : parts) : undefined
  if (parts.length > 0 && (early ?? (await why(parts))) !== undefined) {
    parts = []
    for (const name of names) {
      if (!fits(name, parts)) continue
      const reason = await whyBriefly([name])
      if (reason === undefined) parts.push(name)
      else leaveOut(name, reason)
    }
    while (parts.length > 1 && (await why(parts)) !== undefined) parts.pop()
    const reason = parts.length === 1 ? await why(parts) : undefined
    if (reason !== undefined) leaveOut(parts.pop()!, reason)
  }
  return { mixed: parts.length === 0 ? undefined : mixedName(parts), dropped, inapplicable }
}

/** @param name what the user has asked for. @throws TrialError('config') if its trials would prove nothing */
export async function checkVariant(workload: SimulatedService, name: string | undefined): Promise<void> {
  const why = name && workload.variants && (await whyDropped(workload, name))
  if (why !== undefined) throw unusableVariant(workload, name!, why, await variantsOf(workload))
}

/** @param names all variants of the service */
export function unusableVariant(
  workload: ServiceWorkload,
  name: string,
  why: string,
  names: readonly string[],
): TrialError {
  const others = names
    .map(other => (workload.variants!.workload(other) === undefined ? mixedName([other]) : other))
    .filter(other => other !== name)
  const hint = others.length === 0 ? 'leave out --variant' : `try one of: ${others.join(', ')}`
  return new TrialError('config', `'${workload.name}' cannot run the input variant ${name}: ${why}`, hint)
}
