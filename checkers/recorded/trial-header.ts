/**
 * The history of a trial on a running cluster begins with an operation `trial` of the nemesis, which says how it is
 * judged. The trial and `trial check` both get their verdict from `checkAsTrial`, so they cannot differ.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import { findWrongValue, isFlag, isListOf, isOneOf, isOptional, isShaped, isText } from '../../src/base/value-checks.ts'
import type { History, Operation } from '../../src/history/operation.ts'
import { requireGuarantees, runCheckersOnTrial } from '../compose.ts'
import type { CheckResult } from '../contract.ts'
import { type GuaranteeConfig, type GuaranteeId, guaranteesFor } from '../guarantees.ts'
import { findChecker } from '../index.ts'

export const TRIAL = 'trial'

export interface TrialHeader {
  readonly format: 1
  readonly checkers: readonly string[]
  readonly config: GuaranteeConfig
  /** The guarantees on which the data type of the workload depends. */
  readonly requires: readonly GuaranteeId[]
  /** Every partition was read to its end after the faults. */
  readonly drained: boolean
  /** Why the absence of anomalies proves nothing. */
  readonly unknown?: string
  /** Why an anomaly proves nothing. */
  readonly excuse?: string
}

const isHeader = isShaped({
  format: isOneOf(1),
  checkers: isListOf(isText),
  config: isShaped({ acks: isOneOf(0, 1, -1), uncleanLeaderElection: isFlag, idempotence: isFlag }),
  requires: isListOf(isText),
  drained: isFlag,
  unknown: isOptional(isText),
  excuse: isOptional(isText),
})

export const isTrialHeader = ({ process, f }: Operation): boolean => process === 'nemesis' && f === TRIAL

/** @throws TrialError('input') */
export function checkAsTrial(history: History): CheckResult[] {
  const { value } = history[0]!
  if (findWrongValue(value, isHeader) !== undefined)
    throw new TrialError('input', `the operation '${TRIAL}' is damaged, or of a newer release`, 'name --checkers')
  const { checkers, config, requires, drained, unknown, excuse } = value as unknown as TrialHeader
  const guarantees = guaranteesFor({ ...config, heals: false })
  // No topic is created or changed during such a trial.
  const owed = [...guarantees.owed].filter(id => id !== 'metadata-durable')
  const results = runCheckersOnTrial(checkers.map(findChecker), history, { guarantees, drained, logStart: {} }).map(
    result => ({
      ...(result.checker === 'kafka-log' ? result : requireGuarantees(result, requires, guarantees)),
      owed,
    }),
  )
  const undecided = (reason: string): CheckResult => ({
    checker: TRIAL,
    verdict: 'unknown',
    findings: [],
    counts: {},
    reason,
    owed,
  })
  if (excuse !== undefined && results.some(({ verdict }) => verdict === 'invalid')) return [undecided(excuse)]
  return unknown === undefined ? results : [undecided(unknown), ...results]
}
