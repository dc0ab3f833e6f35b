/** Prints a replay for the terminal, and turns it into the outcome for reporters. */
import { summaryMarkdown } from '../../../reports/text/terminal-digest.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { Outcome, OutcomeCase } from '../../base/outcome.ts'
import { count, timeSpan } from '../../base/words.ts'
import { NOT_FAILING } from '../../campaign/campaign-outcome.ts'
import { firstDifference } from '../../subjects/simulation/simulated-trial.ts'
import type { TracedRun } from '../../replay/failure-report.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import type { Replayed } from '../../replay/run/replayed.ts'
import { masked } from '../../secrets/secrets.ts'
import { CHECKPOINT_EVERY } from '../../sim/digest.ts'
import type { PinCheck } from '../../trial/pins/check-pin.ts'
import { notesOf, noteTexts } from '../../trial/users/notes.ts'
import { placeCountsOf, placeLines } from '../../trial/users/place-counts.ts'
import type { CliOutput } from '../output.ts'
import { printFailure } from '../print-failure.ts'

export async function printReplay(replayed: Replayed, output: CliOutput): Promise<void> {
  const { run, pin, verdict, reason, failures, pendingReport } = replayed
  if (pin !== undefined) printPin(pin, output)
  if (run !== undefined) printRun(run, reason, output)
  // The text of a failure includes the warnings.
  if (failures.length === 0) for (const line of replayed.warnings) output.line(output.style('yellow', line))
  const harmless = run?.result.findings.filter(({ status }) => status !== 'bad') ?? []
  for (const { status, anomaly, title, known } of harmless.slice(0, 8))
    output.note(`  ${status}: ${anomaly}: ${title}${known === undefined ? '' : ` (${known.link})`}`)
  for (const failure of failures) printFailure(failure, output)
  for (const line of await replayed.corrections()) output.line(line)
  if (failures.length === 0 && pendingReport !== undefined) output.note(`report ${pendingReport.path}`)
  if (replayed.isWitnessed === true && run?.finding?.status === 'allowed')
    output.note('  The configuration allows this anomaly: the token shows what it does not guarantee.')
  if (replayed.excusesClusterBug)
    output.line(masked(`${verdict}: ${reason ?? 'nothing else was found'}; ${NOT_FAILING}`))
  else if (run === undefined && reason !== undefined) output.line(masked(`${verdict}: ${reason}`))
}

function printPin({ warnings, runs, failed, unknownReason }: PinCheck, output: CliOutput): void {
  for (const sentence of warnings) output.warn(`pin: ${sentence}`)
  if (runs > 0 && failed === undefined && unknownReason === undefined)
    output.note(`pin: ${count(runs, 'run')} with its faults at other points did not show the failure either`)
}

function printRun({ plan, result, finding }: TracedRun, reason: string | undefined, output: CliOutput): void {
  output.note(
    `${plan.workload}, seed ${plan.seed}: ${result.verdict}; event digest ${result.digests.events}, history digest ` +
      `${result.digests.history}, ${count(result.digests.eventCount, 'event')}, ` +
      `${timeSpan(result.virtualUs / 1000)} of virtual time`,
  )
  if (result.verdict === 'unknown' && reason !== undefined) output.note(`  ${reason}`)
  const sideEffects = placeCountsOf(result.results)
  if (sideEffects !== undefined) for (const line of placeLines(sideEffects)) output.note(`  ${line}`)
  if (finding === undefined) for (const text of noteTexts(notesOf(result.results))) output.note(`  note: ${text}`)
}

/** Prints how the run of a plan compares with the recorded run. */
export function printComparison(expected: Reproduction, replayed: Replayed, output: CliOutput): void {
  const { likeness, divergence } = replayed
  const { digests, checkpoints } = replayed.result!
  for (const difference of expected.workload.differences?.(expected.plan.operations) ?? []) output.line(difference)
  const history = expected.matchesHistory(digests) ? 'is the same' : 'differs'
  if (likeness === 'other-build') output.line(`other build: event digests are not comparable; the history ${history}`)
  if (likeness === 'other-code')
    output.note(
      'your code has changed since this was recorded, so digests are not comparable; two runs of it were the same',
    )
  if (divergence !== undefined) output.line(divergenceText(replayed))
  if (likeness !== 'diverged' || expected.checkpoints === undefined) return
  const index = firstDifference(expected.checkpoints, checkpoints)
  output.line(
    `first divergent checkpoint: ${index}, after event ${index * CHECKPOINT_EVERY}; \`trial diff\` names the event` +
      ' when both runs are at hand',
  )
}

const divergenceText = ({ likeness, divergence }: Replayed): string =>
  `${likeness === 'unsteady' ? 'two runs of the same plan differ' : 'the run differs'}: ${divergence}`

export function outcomeOfReplay(replayed: Replayed): Outcome {
  const { workload: name, run, failures, reason } = replayed
  const status = replayed.isWitnessed === true ? 'invalid' : replayed.verdict
  const cases = failures.map(({ anomaly, title: message, text: details, command, report }): OutcomeCase => {
    return { name, status: status === 'invalid' ? status : 'warning', anomaly, message, details, command, report }
  })
  if (status !== 'invalid' || cases.length === 0)
    cases.unshift({ name, status, message: reason, report: replayed.pendingReport?.path })
  const warnings = [...replayed.warnings, ...(replayed.pin?.warnings ?? [])]
  // If the run differs from the recorded run, that matters more than its verdict.
  if (replayed.divergence !== undefined) {
    cases.unshift({ name: 'determinism', status: 'unknown', message: divergenceText(replayed) })
    return { summary: `the replay of ${name} is not deterministic`, cases, warnings, exitCode: ExitCode.Determinism }
  }
  const summary = `the replay of ${name} is ${status}`
  return { summary, cases, warnings, ...(run?.finding && { markdown: () => summaryMarkdown(run.model) }) }
}
