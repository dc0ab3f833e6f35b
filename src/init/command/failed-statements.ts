/**
 * Selects the SQL errors that matter from a run of real processes, so that `trial init` can correct its draft config.
 * Errors during start-up, and those that a migration tool expects, are mostly harmless.
 */
import type { CommandSurvey } from '../../trial/process/survey-result.ts'
import type { Observed } from '../draft.ts'
import { missingName } from '../learners/database-errors.ts'
import { isMissingColumn, isMissingTable, isMissingType } from '../learners/error-codes.ts'
import type { FailedStatement } from '../../service/record/writes.ts'

const missingNameOf = ({ code, message }: FailedStatement) => missingName(code, message)?.toLowerCase()

/** Recognises an expected error: a migration tool queries its history table, and creates the table if that fails. */
const isProbeIn = (runState: Observed['runState'], one: FailedStatement): boolean =>
  !isMissingColumn(one.code) &&
  runState.rowWrites.committed.some(({ table, time }) => table === missingNameOf(one) && time > one.time)

/** Returns whether a table, column or type was missing. Unlike `failedStatementsOf`, this includes start-up errors. */
export const missesTable = ({ runState }: Observed): boolean =>
  runState.rowWrites.failed.some(
    one => [isMissingTable, isMissingColumn, isMissingType].some(is => is(one.code)) && !isProbeIn(runState, one),
  )

/** Returns the harmful errors, first the one that ended a process, and the output without the harmless errors. */
export function failedStatementsOf(survey: CommandSurvey): Pick<Observed, 'failedStatements'> & CommandOutput {
  const { run, output, reason = '' } = survey
  if (run === undefined) return { failedStatements: [], output }
  const { failed } = run.runState.rowWrites
  const firstInput = run.record.history.find(({ f }) => f === 'send' || f === 'request')?.time
  const isOfStart = ({ time }: FailedStatement): boolean => firstInput !== undefined && time < firstInput
  const isProbe = (one: FailedStatement): boolean => isProbeIn(run.runState, one)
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
