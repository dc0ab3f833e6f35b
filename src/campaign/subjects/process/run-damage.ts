/** The damage that a valid run of real processes has allowed, as plain data that a worker thread can send. */
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { experimentText, faultsOf } from '../../../plan/sweep/experiment.ts'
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
  const originOf = (id: number | undefined): Pick<DamageRisk, 'faults' | 'candidates'> =>
    id === undefined && finished.length > 1
      ? { candidates: finished.map(({ experiment }) => experimentText(experiment)) }
      : faultsOf({ scenario: finished[id === undefined ? 0 : experimentIndexOfRecord(run, id)]?.experiment })
  return damageIn(result.results).map(damage => ({
    damage: { ...damage, ...originOf(damage.id) },
    candidate: wholeRunCandidate(run),
    run: { plan, result, baseline, relayNotAwaited, crossesWindow },
  }))
}
