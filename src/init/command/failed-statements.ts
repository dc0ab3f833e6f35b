/**
 * Selects the SQL errors that matter from a run of real processes, so that `trial init` can correct its draft config.
 * Errors during start-up, and those that a migration tool expects, are mostly harmless.
 */
import type { CommandSurvey } from '../../trial/process/survey-result.ts'
import { type FailedStatement, ROW_WRITES } from '../../service/hosting/row-writes.ts'
import type { Observed } from '../draft.ts'
import { missingName } from '../learners/database-errors.ts'
import { isMissingColumn, isMissingTable, isMissingType } from '../learners/error-codes.ts'

const missingNameOf = ({ code, message }: FailedStatement) => missingName(code, message)?.toLowerCase()

/** Recognises an expected error: a migration tool queries its history table, and creates the table if that fails. */
const isProbeIn = (outside: Observed['outside'], one: FailedStatement): boolean =>
  !isMissingColumn(one.code) &&
  ROW_WRITES.in(outside).committed.some(({ table, time }) => table === missingNameOf(one) && time > one.time)

/** Returns whether a table, column or type was missing. Unlike `failedStatementsOf`, this includes start-up errors. */
export const missesTable = ({ outside }: Observed): boolean =>
  ROW_WRITES.in(outside).failed.some(
    one => [isMissingTable, isMissingColumn, isMissingType].some(is => is(one.code)) && !isProbeIn(outside, one),
  )

/** Returns the harmful errors, first the one that ended a process, and the output without the harmless errors. */
export function failedStatementsOf(survey: CommandSurvey): Pick<Observed, 'failedStatements'> & CommandOutput {
  const { run, output, reason = '' } = survey
  if (run === undefined) return { failedStatements: [], output }
  const { failed } = ROW_WRITES.in(run.outside)
  const firstInput = run.history.find(({ f }) => f === 'send' || f === 'request')?.time
  const isOfStart = ({ time }: FailedStatement): boolean => firstInput !== undefined && time < firstInput
  const isProbe = (one: FailedStatement): boolean => isProbeIn(run.outside, one)
  const harmful = failed.filter(one => !isProbe(one) && !isOfStart(one))
  // A table that is missing at the start may still be missing later, so its line stays.
  const shown = failed.filter(one => !isProbe(one) && (!isOfStart(one) || missingNameOf(one) !== undefined))
  const messagesOf = (all: readonly FailedStatement[]) => new Set(all.map(({ message }) => message))
  const kept = messagesOf(shown)
  const hidden = [...messagesOf(failed)].filter(message => message !== '' && !kept.has(message))
  return {
    failedStatements: harmful
      .toSorted((a, b) => Number(reason.includes(b.message)) - Number(reason.includes(a.message)))
      .map(({ code, message }) => ({ sql: '', fields: new Map(Object.entries({ C: code, M: message })) })),
    output: output.filter(line => !hidden.some(message => line.includes(message))),
  }
}

type CommandOutput = Pick<CommandSurvey, 'output'>
