/**
 * Handles a random trial in which Kafka has broken a guarantee that the user's workload `requires`, so that a finding
 * has no known cause. If nobody has asked for such settings, that run lies beyond the definition, and is a gap as any
 * such run without a verdict is. Its seed then runs with settings that give the guarantee, where nothing is excused.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { seedOf } from '../../replay/portable-seed.ts'
import { originOf } from '../../replay/seed-origin.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { WorkerOptions } from './options.ts'

export async function withRequiredGuarantees(
  workload: Workload,
  options: WorkerOptions,
  run: (options: WorkerOptions) => Promise<TrialSummary>,
): Promise<TrialSummary> {
  const first = await run(options)
  const lackedBy = ({ owed }: TrialSummary) => (workload.requiredByUser ?? []).filter(one => !owed.includes(one))
  const isUndecided = first.verdict === 'unknown' && first.reasonCode === 'cause-unknown'
  const showsMore = (first.failure ?? first.clusterBug ?? first.nondeterminism) !== undefined
  const { profile, beyondBudget } = options.generate
  if (!isUndecided || showsMore || profile !== 'any' || beyondBudget || lackedBy(first).length === 0) return first
  const safe: WorkerOptions = { ...options, generate: { ...options.generate, profile: 'safe' } }
  const second = await run(safe)
  // The definition itself has the weak settings, so the first run was a required one.
  if (lackedBy(second).length > 0 && (second.failure ?? second.clusterBug) === undefined) return first
  const text =
    `a finding has no known cause, because random settings let Kafka break ${lackedBy(first).join(' or ')}, which ` +
    "the workload `requires`. The verdict is that of a second run with `configuration: 'safe'`."
  const note = { kind: 'guarantee', amount: 1, text, portableSeed: seedOf(first) } as const
  return { origin: originOf(second, safe, workload), ...second, notes: [...(second.notes ?? []), note] }
}
