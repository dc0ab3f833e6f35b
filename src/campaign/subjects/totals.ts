/** The sums over the trials of a campaign. */
import type { SinkCounts } from '../../../checkers/contract.ts'
import { sharesEntities } from '../../config/variants.ts'
import { addConditionTotals, type ConditionTotals, conditionTotalsOf } from '../../plan/conditions/condition-totals.ts'
import { addCounts, type MarkCounts } from '../../trial/coverage/coverage.ts'
import { faultsAtWorkIn } from '../../trial/coverage/faults-at-work.ts'
import { addNotes, type CampaignNote } from '../../trial/users/notes.ts'
import { addSinkCounts } from '../../trial/users/sink-counts.ts'
import type { TrialSummary } from './trial-summary.ts'
import { addCodeCounts, type CodeCounts } from '../../base/runtime/code-counts.ts'
import { type DamageRisk, worstDamage } from '../../trial/users/damage-risks.ts'
import { addStats, type OperationStats } from '../../history/operation-stats.ts'
import { completeSeedOf } from '../../stored/seeds/portable-seed.ts'
import { hasFailedAsExpected } from '../../trial/expected/expected-marks.ts'
import { type Assumption, mergeAssumptions } from '../../../checkers/assumptions.ts'

/** The sums over all trials of a campaign, which `runTrials` returns. */
export interface CampaignTotals {
  trials: number
  valid: number
  invalid: number
  unknown: number
  /** Trials with a known issue of Kafka and no other failure; not counted as valid. */
  known: number
  /** Trials whose failures all match `expectedFailures`; not counted as valid. Absent: none. */
  expected?: number
  virtualUs: number
  events: number
  /** The operations of clients in the checked histories. */
  operations?: number
  /** The outcomes of your generated and recorded operations, by function. */
  stats?: OperationStats
  /** Trials without a result, because of an error in Kafka Trial itself. */
  crashes: number
  /** Trials that gave another digest in a second run. */
  nondeterminism: number
  readonly marks: MarkCounts
  readonly anomalies: MarkCounts
  /** The anomalies of your own workloads that their configuration allows; absent: none. */
  allowedOfUsers?: MarkCounts
  /** Only with trials of services. */
  sideEffects?: SinkCounts
  /** Only with trials of simulated services. */
  code?: CodeCounts
  /**
   * Only with valid trials of services: how often each kind of fault reached a service in these trials while it worked
   * on a record or a request. 0: it was never tried.
   */
  faultsAtWork?: MarkCounts
  /** Only with trials of services: their risks, and the values of conditions that have passed and failed. */
  conditions?: ConditionTotals
  /** Damage that the definition of a service allows and does not limit: the worst trial of each kind. */
  damage?: readonly DamageRisk[]
  /** The worst note of each kind; absent: none. */
  notes?: readonly CampaignNote[]
  /** What valid trials have taken for granted about hosts, consumers and databases; absent: nothing. */
  assumptions?: readonly Assumption[]
}

export function emptyTotals(): CampaignTotals {
  return {
    trials: 0,
    valid: 0,
    invalid: 0,
    unknown: 0,
    known: 0,
    virtualUs: 0,
    events: 0,
    crashes: 0,
    nondeterminism: 0,
    marks: {},
    anomalies: {},
  }
}

type CountedTrial = Omit<TrialSummary, 'failure' | 'clusterBug'>

export function addToTotals(totals: CampaignTotals, summary: CountedTrial): void {
  addWithoutMarks(totals, summary)
  addCounts(totals.marks, summary.marks)
  const atWork = summary.verdict === 'valid' ? faultsAtWorkIn(summary.marks) : undefined
  if (atWork !== undefined) addCounts((totals.faultsAtWork ??= {}), atWork)
}

/** A trial has over a hundred marks, and adding them is the largest cost of a result for the starter of a fleet. */
export function addWithoutMarks(totals: CampaignTotals, summary: CountedTrial): void {
  totals.trials++
  if (summary.verdict === 'valid' && hasFailedAsExpected(summary.marks)) totals.expected = (totals.expected ?? 0) + 1
  else totals[summary.verdict === 'valid' && summary.known.length > 0 ? 'known' : summary.verdict]++
  totals.virtualUs += summary.virtualUs
  totals.events += summary.events
  if (summary.operations !== undefined) totals.operations = (totals.operations ?? 0) + summary.operations
  if (summary.stats !== undefined) totals.stats = addStats(totals.stats, summary.stats)
  if (summary.crash !== undefined) totals.crashes++
  if (summary.nondeterminism !== undefined) totals.nondeterminism++
  addCounts(totals.anomalies, summary.anomalies)
  if (summary.allowedOfUsers !== undefined) addCounts((totals.allowedOfUsers ??= {}), summary.allowedOfUsers)
  if (summary.sideEffects !== undefined) totals.sideEffects = addSinkCounts(totals.sideEffects, summary.sideEffects)
  if (summary.conditions !== undefined)
    totals.conditions = addConditionTotals(totals.conditions, conditionTotalsOf(summary.conditions))
  if (summary.damage !== undefined) totals.damage = worstDamage(totals.damage, summary.damage)
  if (summary.code !== undefined) totals.code = addCodeCounts(totals.code, summary.code)
  if (summary.assumptions !== undefined) totals.assumptions = mergeAssumptions(totals.assumptions, summary.assumptions)
  if (summary.notes !== undefined)
    totals.notes = addNotes(totals.notes, summary.notes, summary.seed, summary.origin && completeSeedOf(summary))
}

/** True if no trial of a service has failed, and no record has had a side effect in any. */
export const provesNothing = ({ sideEffects, invalid }: CampaignTotals): boolean =>
  sideEffects !== undefined &&
  invalid === 0 &&
  sideEffects.hasOthers !== true &&
  sideEffects.places.every(({ reached }) => reached === 0)

/** The note that no two inputs can race is about one baseline. It does not hold once a variant has shared entities. */
export const notesIn = ({ notes = [], conditions }: CampaignTotals): readonly CampaignNote[] =>
  conditions?.variants.some(sharesEntities) || conditions?.risks.some(({ variant = '' }) => sharesEntities(variant))
    ? notes.filter(({ kind }) => kind !== 'race')
    : notes

/** The counts leave out probes, so they would call broken values untried beside a result of `brokenRecords`. */
export function shownFaults({ faultsAtWork, conditions }: Pick<CampaignTotals, 'faultsAtWork' | 'conditions'>) {
  const { 'broken-value': broken, ...others } = faultsAtWork ?? {}
  const results = { ...conditions?.largestPassed, ...conditions?.smallestFailed, ...conditions?.undecided }
  return broken === 0 && 'brokenRecords' in results ? others : faultsAtWork
}
