/** The statements of real processes that have failed in a try, without those that did no harm. */
import type { CommandSurvey } from '../../subjects/process/command-survey.ts'
import { type FailedStatement, ROW_WRITES } from '../../service/row-writes.ts'
import type { Observed } from '../draft.ts'
import { missingName } from '../learners/database-errors.ts'
import { isMissingColumn, isMissingTable, isMissingType } from '../learners/error-codes.ts'

const missed = ({ code, message }: FailedStatement) => missingName(code, message)?.toLowerCase()

/** A migration tool asks for its own table, and creates the table if the statement fails. */
const isProbeIn = (outside: Observed['outside'], one: FailedStatement): boolean =>
  !isMissingColumn(one.code) &&
  ROW_WRITES.in(outside).committed.some(({ table, time }) => table === missed(one) && time > one.time)

/** Also counts the statements of its start, which `failedStatements` leaves out. */
export const missesTable = ({ outside }: Observed): boolean =>
  ROW_WRITES.in(outside).failed.some(
    one => [isMissingTable, isMissingColumn, isMissingType].some(is => is(one.code)) && !isProbeIn(outside, one),
  )

/** @returns first the error that has ended a process; the output lacks the lines about harmless errors */
export function failedStatementsOf(survey: CommandSurvey): Pick<Observed, 'failedStatements'> & CommandOutput {
  const { run, output, reason = '' } = survey
  if (run === undefined) return { failedStatements: [], output }
  const { failed } = ROW_WRITES.in(run.outside)
  const firstInput = run.history.find(({ f }) => f === 'send' || f === 'request')?.time
  const isOfStart = ({ time }: FailedStatement): boolean => firstInput !== undefined && time < firstInput
  const isProbe = (one: FailedStatement): boolean => isProbeIn(run.outside, one)
  const harmful = failed.filter(one => !isProbe(one) && !isOfStart(one))
  // A table that is missing at the start may still be missing later, so its line stays.
  const shown = failed.filter(one => !isProbe(one) && (!isOfStart(one) || missed(one) !== undefined))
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
