/** Trials of a long campaign of which only the sums are kept, so that its state does not grow with its length. */
import { addConditionTotals } from '../plan/conditions/condition-totals.ts'
import { addCounts, type MarkCounts } from '../trial/coverage/coverage.ts'
import { mergeNotes } from '../trial/users/notes.ts'
import { addSinkCounts } from '../trial/users/sink-counts.ts'
import { addToTotals, type CampaignTotals, emptyTotals } from './subjects/totals.ts'
import type { Recipe } from './subjects/simulation/search/knowledge.ts'
import type { TrialRecord } from './trial-record.ts'
import { addCodeCounts } from '../base/runtime/code-counts.ts'
import { worstDamage } from '../trial/users/damage-risks.ts'
import { addStats } from '../history/operation-stats.ts'
import { mergeAssumptions } from '../../checkers/assumptions.ts'

export interface Sums {
  /** By workload. */
  readonly totals: { [workload: string]: CampaignTotals }
  /** Failing trials and cluster bugs, by their reason. */
  readonly failures: MarkCounts
  /** Findings of known issues, by their fix. */
  readonly known: MarkCounts
}

/** The first `count` trials of a campaign or its shard. Those that still have a record are not in the sums. */
export interface FoldedTrials extends Sums {
  readonly count: number
  /** The best plans of their blocks, in the search that learns. */
  readonly best: readonly Recipe[]
}

export const emptySums = (): Sums => ({ totals: {}, failures: {}, known: {} })

const totalsOf = ({ totals }: Sums, workload: string): CampaignTotals =>
  Object.hasOwn(totals, workload) ? totals[workload]! : (totals[workload] = emptyTotals())

export function foldTrial(into: Sums, trial: TrialRecord): void {
  addToTotals(totalsOf(into, trial.workload), trial)
  const found = trial.failure ?? trial.clusterBug
  if (found !== undefined) addCounts(into.failures, { [found.reason]: 1 })
  for (const { fix } of trial.known) addCounts(into.known, { [fix]: 1 })
}

export function addSums(into: Sums, more: Sums): void {
  for (const [workload, totals] of Object.entries(more.totals)) addTotals(totalsOf(into, workload), totals)
  addCounts(into.failures, more.failures)
  addCounts(into.known, more.known)
}

const NUMBERS = [
  'trials',
  'valid',
  'invalid',
  'unknown',
  'known',
  'virtualUs',
  'events',
  'crashes',
  'nondeterminism',
] as const

export function addTotals(into: CampaignTotals, more: CampaignTotals): void {
  addTotalsWithoutMarks(into, more)
  addMarks(into, more)
}

export function addMarks(into: CampaignTotals, more: CampaignTotals): void {
  addCounts(into.marks, more.marks)
  if (more.faultsAtWork !== undefined) addCounts((into.faultsAtWork ??= {}), more.faultsAtWork)
}

export function addTotalsWithoutMarks(into: CampaignTotals, more: CampaignTotals): void {
  for (const name of NUMBERS) into[name] += more[name]
  if (more.expected !== undefined) into.expected = (into.expected ?? 0) + more.expected
  if (more.operations !== undefined) into.operations = (into.operations ?? 0) + more.operations
  if (more.stats !== undefined) into.stats = addStats(into.stats, more.stats)
  addCounts(into.anomalies, more.anomalies)
  if (more.allowedOfUsers !== undefined) addCounts((into.allowedOfUsers ??= {}), more.allowedOfUsers)
  if (more.sideEffects !== undefined) into.sideEffects = addSinkCounts(into.sideEffects, more.sideEffects)
  if (more.conditions !== undefined) into.conditions = addConditionTotals(into.conditions, more.conditions)
  if (more.damage !== undefined) into.damage = worstDamage(into.damage, more.damage)
  if (more.code !== undefined) into.code = addCodeCounts(into.code, more.code)
  if (more.assumptions !== undefined) into.assumptions = mergeAssumptions(into.assumptions, more.assumptions)
  if (more.notes !== undefined) into.notes = mergeNotes([...(into.notes ?? []), ...more.notes])
}
