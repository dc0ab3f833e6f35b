/** Prints a replay for the terminal, and turns it into the outcome for reporters. */
import { hasRisk } from './recommend-campaign.ts'
import { riskStoryLines, summaryMarkdown } from '../../../reports/text/terminal-digest.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { Outcome, OutcomeCase } from '../../base/outcome.ts'
import { count, timeSpan } from '../../base/text/words.ts'
import { NOT_FAILING } from '../../campaign/campaign-outcome.ts'
import { firstDifference } from '../../campaign/subjects/simulation/nondeterminism.ts'
import type { TracedRun } from '../../replay/failure-report.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import { assumedBy, type Replayed } from '../../campaign/replay/replayed.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { CHECKPOINT_EVERY } from '../../simulator/kernel/digest.ts'
import { THIS_PLATFORM } from '../../stored/platform.ts'
import type { PinCheck } from '../../trial/pins/check-pin.ts'
import { notesOf, noteTexts } from '../../trial/users/notes.ts'
import { checkedParts, sinkCountsOf, sinkLines } from '../../trial/users/sink-counts.ts'
import type { CliOutput } from '../output.ts'
import { printFailure } from '../print-failure.ts'
import { printTokenHint } from '../replay-command.ts'
import { reasonLine } from '../../../checkers/verdict.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { asService } from '../../../workloads/kinds.ts'
import { entryName } from '../../config/expected-failure.ts'

const MAX_HARMLESS = 8
const MISSED_FAULTS = 'A fault or random event of the token did not happen as planned, so the bug may remain.'

/** A fix often removes the point of a fault, so such a replay passes. Its reason says how little that proves. */
const reasonOf = ({ verdict, hasMissedFaults, reason }: Replayed): string | undefined =>
  verdict === 'valid' && hasMissedFaults === true ? MISSED_FAULTS : reason

/** Prints the answer, and then what limits its meaning. */
export function printReplay(replayed: Replayed, output: CliOutput): void {
  const { run, pin, verdict, failures, pendingReport } = replayed
  const reason = reasonLine(replayed)
  for (const failure of failures) {
    printFailure(failure, output)
    printTokenHint(failure, output)
  }
  if (failures.length === 0) printHeadline(replayed, output)
  for (const entry of new Set(replayed.result?.expected?.flatMap(({ entries }) => entries)))
    output.line(output.style('yellow', `failed as expected with ${entryName(entry)}: ${entry.reason}`))
  if (replayed.versionNote !== undefined) output.line(replayed.versionNote)
  if (failures.length === 0 || output.verbose) printChecked(replayed, output)
  for (const text of assumedBy(replayed)) output.line(`  assumed      ${text}`)
  if (run !== undefined) printRun(run, output)
  if (pin !== undefined && !hasRisk(replayed)) printPin(pin, output)
  if (failures.length === 0 && pendingReport !== undefined) output.note(`  report       ${pendingReport.path}`)
  if (replayed.excusesClusterBug) output.line(`${verdict}: ${reason ?? 'nothing else was found'}; ${NOT_FAILING}`)
  else if (failures.length > 0 && reason !== undefined) output.line(`${verdict}: ${reason}`)
}

/** The reader of a built-in workload looks for its anomalies, even if they leave the run valid. */
function printHeadline(replayed: Replayed, output: CliOutput): void {
  const { workload, verdict, reasonCode, run, warnings } = replayed
  const reason = reasonOf(replayed)
  const statuses = run?.home === 'package' ? run.result.findings.map(({ status }) => status) : []
  const ifValid = statuses.includes('known') ? 'KNOWN' : statuses.includes('allowed') ? 'SEEN' : 'PASS'
  const word = { valid: ifValid, invalid: 'FAIL', unknown: 'UNKNOWN' }[verdict]
  const why =
    reasonLine({ reason, reasonCode }) ?? (word === 'PASS' ? undefined : 'The run has anomalies that do not fail it.')
  const headline = output.style(word === 'PASS' ? 'green' : 'yellow', `${word} ${workload}`)
  output.line(why === undefined ? headline : `${headline}  ${why}`)
  for (const line of warnings) output.line(output.style('yellow', line))
  if (run !== undefined && hasRisk(replayed)) for (const line of riskStoryLines(run.model)) output.line(line)
}

function printChecked({ sideEffects, run }: Replayed, output: CliOutput): void {
  if (run?.result.stats) output.note(`  operations   ${statsLines(run.result.stats).join('; ')}`)
  const counts = sideEffects ?? (run && sinkCountsOf(run.result.results))
  if (counts === undefined) return
  const { checked, notChecked } = checkedParts(counts)
  if (output.verbose) for (const line of sinkLines(counts)) output.note(`  ${line}`)
  else if (checked.length > 0) output.note(`  checked      ${checked.join('; ')}`)
  if (!output.verbose && notChecked.length > 0) output.note(`  not checked  ${notChecked.join('; ')}`)
}

function printPin({ warnings, runs, failed, unknownReason }: PinCheck, output: CliOutput): void {
  for (const sentence of warnings) output.warn(`token: ${sentence}`)
  if (runs > 0 && failed === undefined && unknownReason === undefined)
    output.note(`  token        ${count(runs, 'run')} with its faults at other points did not show the failure either`)
}

function printRun({ plan, result, finding }: TracedRun, output: CliOutput): void {
  const harmless = result.findings.filter(({ status }) => status !== 'bad')
  if (finding === undefined || output.verbose) {
    for (const { status, anomaly, title, known } of harmless.slice(0, MAX_HARMLESS))
      output.note(`  ${status}: ${anomaly}: ${title}${known === undefined ? '' : ` (${known.fix}, ${known.link})`}`)
  } else {
    for (const status of new Set(harmless.map(one => one.status))) {
      const anomalies = new Set([finding, ...harmless].filter(one => one.status === status).map(one => one.anomaly))
      const why = status === 'allowed' ? ', which the configuration does not rule out' : ''
      output.note(`${status}: ${[...anomalies].join(', ')}${why}`)
    }
  }
  if (result.violationWithFix !== undefined) {
    const { anomaly, fixes, token } = result.violationWithFix
    const replay = token === undefined ? '' : `: ${trialCommand('replay', token)}`
    output.warn(`with the fix of ${fixes.map(({ id }) => id).join(' and ')}, the run fails with ${anomaly}${replay}`)
  }
  if (finding === undefined)
    for (const text of noteTexts(notesOf(result.results))) output.note(`  note         ${text}`)
  if (!output.verbose) return
  output.note(
    `${plan.workload}, seed ${plan.seed}: ${result.verdict}; event checksum ${result.digests.events}, history checksum ` +
      `${result.digests.history}, ${count(result.digests.eventCount, 'event')}, ` +
      `${timeSpan(result.virtualUs / 1000)} of virtual time`,
  )
}

/** Prints how the run of a plan compares with the recorded run. */
export function printComparison(expected: Reproduction, replayed: Replayed, output: CliOutput): void {
  const { likeness, divergence } = replayed
  const { digests, checkpoints } = replayed.result!
  for (const difference of asService(expected.workload)?.differences(expected.plan.operations) ?? [])
    output.line(difference)
  const history = expected.matchesHistory(digests) ? 'is the same' : 'differs'
  if (likeness === 'other-build') output.line(`another build recorded this run; the history ${history}`)
  if (likeness === 'other-code') output.note('your code has changed since this run was recorded')
  if (likeness === 'other-librdkafka')
    output.line(
      `this run differs from the one recorded with librdkafka ${expected.librdkafka}. This is ${digests.librdkafka}`,
    )
  if (likeness === 'other-platform')
    output.line(
      `this run differs from the one recorded with ${expected.platform}. This is ${THIS_PLATFORM}, whose \`Math\` ` +
        'may give other results, so your code need not have changed',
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
  const { workload: name, run, failures, reasonCode } = replayed
  const status = replayed.isWitnessed === true ? 'invalid' : replayed.verdict
  const cases = failures.map(({ anomaly, title: message, text: details, command, report }): OutcomeCase => {
    return { name, status: status === 'invalid' ? status : 'warning', anomaly, message, details, command, report }
  })
  if (status !== 'invalid' || cases.length === 0)
    cases.unshift({ name, status, message: reasonOf(replayed), reasonCode, report: replayed.pendingReport?.path })
  const warnings = [...replayed.warnings, ...(replayed.pin?.warnings ?? [])]
  // If the run differs from the recorded run, that matters more than its verdict.
  if (replayed.divergence !== undefined) {
    cases.unshift({ name: 'determinism', status: 'unknown', message: divergenceText(replayed) })
    return { summary: `the replay of ${name} is not deterministic`, cases, warnings, exitCode: ExitCode.Determinism }
  }
  const summary = `the replay of ${name} is ${status}`
  return { summary, cases, warnings, ...(run?.finding && { markdown: () => summaryMarkdown(run.model) }) }
}
