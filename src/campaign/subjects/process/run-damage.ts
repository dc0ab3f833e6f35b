/** The damage that a valid run of real processes has allowed, as plain data that a worker thread can send. */
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { faultsOf } from '../../../plan/sweep/experiment.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import { damageIn, type DamageRisk } from '../../../trial/users/damage-risks.ts'
import { experimentIndexOfRecord } from './run-findings.ts'
import { wholeRunCandidate } from './shrink-candidates.ts'
import type { Failure } from './sweep-failures.ts'

export interface FoundDamage {
  readonly damage: Omit<DamageRisk, 'token' | 'command'>
  /** The experiments and input that repeat the run. */
  readonly candidate: ProcessCandidate
  readonly run: Failure['run']
}

export function damageOfRun(run: ProcessRun): FoundDamage[] {
  const { plan, result, baseline, relayNotAwaited, crossesWindow, finished } = run
  if (result.verdict !== 'valid') return []
  // Damage that names no record can be placed only in a run with one experiment.
  const experimentOf = (id: number | undefined) =>
    id === undefined ? (finished.length === 1 ? finished[0] : undefined) : finished[experimentIndexOfRecord(run, id)]
  return damageIn(result.results).map(damage => ({
    damage: { ...damage, ...faultsOf({ scenario: experimentOf(damage.id)?.experiment }) },
    candidate: wholeRunCandidate(run),
    run: { plan, result, baseline, relayNotAwaited, crossesWindow },
  }))
}
