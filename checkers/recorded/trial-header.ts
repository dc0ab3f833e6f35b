/**
 * The history of a trial on a running cluster begins with an operation `trial` of the nemesis, which says how it is
 * checked. The trial and `trial check` both get their verdict from `checkAsTrial`, so they cannot differ.
 */
import * as z from 'zod/mini'
import { count, fits, text } from '../../src/base/schema.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import type { History, Operation } from '../../src/history/operation.ts'
import { requireGuarantees, runCheckersOnTrial } from '../compose.ts'
import type { CheckResult } from '../contract.ts'
import { type GuaranteeConfig, type GuaranteeId, guaranteesFor } from '../guarantees.ts'
import { findChecker } from '../index.ts'
import { coded, unknownResult } from '../verdict.ts'

export const TRIAL = 'trial'

export interface TrialHeader {
  readonly format: 1
  /** The length of the whole history. */
  readonly events: number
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

const headerSchema = z.object({
  format: z.literal(1),
  events: count,
  checkers: z.array(text),
  config: z.object({ acks: z.literal([0, 1, -1]), uncleanLeaderElection: z.boolean(), idempotence: z.boolean() }),
  requires: z.array(text),
  drained: z.boolean(),
  unknown: z.optional(text),
  excuse: z.optional(text),
})

export const isTrialHeader = ({ process, f }: Operation): boolean => process === 'nemesis' && f === TRIAL

/** @throws TrialError('input') */
export function checkAsTrial(history: History): CheckResult[] {
  const { value } = history[0]!
  if (!fits(headerSchema, value))
    throw new TrialError('input', `the operation '${TRIAL}' is damaged, or of a newer release`, 'name --checkers')
  const header = value as unknown as TrialHeader
  const { config, excuse } = header
  const isWhole = history.length === header.events
  const checkWith = (given: GuaranteeConfig): CheckResult[] => {
    const context = { guarantees: guaranteesFor(given), drained: header.drained && isWhole, logStart: {} }
    return runCheckersOnTrial(header.checkers.map(findChecker), history, context).map(result =>
      result.checker === 'kafka-log' ? result : requireGuarantees(result, header.requires, context.guarantees),
    )
  }
  const results = checkWith(config)
  // The history does not show whether an unclean election has happened.
  const ifClean = config.uncleanLeaderElection && firstAnomaly(checkWith({ ...config, uncleanLeaderElection: false }))
  const isInvalid = firstAnomaly(results) !== undefined
  const why =
    coded('cause-unknown', (isInvalid && excuse) || undefined) ??
    coded(
      'incomplete-history',
      isWhole ? undefined : `the file has ${history.length} of the ${header.events} events of its trial`,
    ) ??
    coded(
      'cause-unknown',
      !isInvalid && ifClean ? `it shows ${ifClean}, which unclean.leader.election.enable=true may explain` : undefined,
    ) ??
    coded('disturbed-run', header.unknown || undefined)
  const unknown = why === undefined ? [] : [unknownResult(TRIAL, why)]
  // Nothing but records is checked, and a stall is never a violation.
  const owed = [...guaranteesFor(config).owed].filter(id => id !== 'metadata-durable' && id !== 'liveness')
  return [...unknown, ...(isInvalid && excuse ? [] : results)].map(result => ({ ...result, owed }))
}

const firstAnomaly = (results: readonly CheckResult[]): string | undefined =>
  results.flatMap(({ findings }) => findings).find(({ status }) => status === 'bad')?.anomaly
