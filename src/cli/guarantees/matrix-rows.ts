/** Puts the outcome of a row into words, for the table on the terminal, the HTML table and the reporters. */
import type { MatrixIssue } from '../../../reports/footnotes.ts'
import type { MatrixRow, MatrixVerdict } from '../../../reports/html/guarantees-html.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { OutcomeCase } from '../../base/outcome.ts'
import { count, listed } from '../../base/text/words.ts'
import { type GuaranteeRow, QUESTIONS } from '../../campaign/guarantee-row.ts'
import type { RowOutcome } from '../../campaign/measure-row.ts'
import { anomalyWords, HARM_WORDS, type RecordHarm, harmOf } from '../../../checkers/catalogue/record-harms.ts'
import { breaksClaim, harmsToClaim, issuesOfRow } from '../../campaign/row-issues.ts'
import { ISSUE_NEEDS } from '../../catalogue/known-issues/generated/needs.ts'
import { kindOfIssue, needsOfIssue, wasSeenOnKafka } from '../../catalogue/known-issues/issue-needs.ts'
import { KNOWN_ISSUES, type KnownIssue } from '../../catalogue/known-issues/known-issues.ts'
import { needsText } from '../../config/needs.ts'
import { needsOf } from '../../plan/needs.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import type { RowReports } from './row-reports.ts'

export const VERDICTS = {
  loss: { word: HARM_WORDS.loss, tone: 'bad', meaning: 'a trial shows a lost record' },
  duplicate: { word: HARM_WORDS.duplicate, tone: 'warning', meaning: 'a trial shows a duplicate' },
  reorder: { word: HARM_WORDS.reorder, tone: 'warning', meaning: 'a trial shows records out of order' },
  aborted: { word: HARM_WORDS.aborted, tone: 'warning', meaning: 'a consumer got a record of an aborted transaction' },
  stale: { word: HARM_WORDS.stale, tone: 'warning', meaning: 'a trial shows a history that is not linearizable' },
  holds: { word: 'no violation found', tone: 'good', meaning: 'evidence from these trials, and no proof' },
  broken: { word: 'VIOLATION', tone: 'bad', meaning: 'a trial broke what Kafka guarantees' },
  missing: { word: 'NOT SHOWN', tone: 'neutral', meaning: 'no trial showed the expected anomaly' },
  unproven: { word: 'UNPROVEN', tone: 'neutral', meaning: 'the trials prove too little' },
  unavailable: { word: 'not in 3.9', tone: 'neutral', meaning: 'ZooKeeper mode cannot have this configuration' },
} as const satisfies Record<Exclude<RowOutcome['verdict'], 'witnessed'> | RecordHarm, MatrixVerdict>

const STATUSES = {
  holds: 'valid',
  witnessed: 'valid',
  broken: 'invalid',
  missing: 'unknown',
  unproven: 'unknown',
  unavailable: 'skipped',
} as const

export function rowCase(outcome: RowOutcome, reports: Pick<RowReports, 'pageOf'>): OutcomeCase {
  const { row, verdict, totals, witness, knownIssues } = outcome
  const apart = trialsApart(outcome)
  const met = `; ${count(apart, 'other trial')} met the known ${listed(knownIssues.map(({ id }) => id))}`
  const crashed = `the harness failed in ${count(totals.crashes, 'trial')}`
  return {
    name: row.id,
    status: STATUSES[verdict],
    anomaly: witness?.finding.anomaly,
    message: `${row.label}: ${seenIn(outcome)}${apart > 0 && knownIssues.length > 0 ? met : ''}`,
    command: witness?.token && trialCommand('replay', witness.token),
    report: reports.pageOf(row),
    ...(totals.crashes > 0 && { status: 'unknown', message: crashed, exitCode: ExitCode.Internal }),
  }
}

/** A trial that met a known issue of Kafka says nothing about the configuration, unless it is the witness. */
export function trialsApart({ totals, witness }: RowOutcome): number {
  const isWitnessKnown = witness?.result.verdict === 'valid' && witness.result.findings.some(({ known }) => known)
  return Math.max(0, totals.known - (isWitnessKnown ? 1 : 0))
}

/** The command that runs this row alone. */
const rowCommand = ({ id, metadata }: GuaranteeRow, ...flags: string[]): string =>
  trialCommand('guarantees', ...(metadata === undefined ? [] : ['--metadata', metadata]), '--row', id, ...flags)

function controlNotes({ row, verdict, control, faced = [] }: RowOutcome): string[] {
  if (verdict !== 'holds' || control === undefined) return []
  return [
    ...(faced.length === 0 ? [] : [`it also ran under the faults that break ${listed(faced)}`]),
    `control: a plan that passes here fails with ${control.finding.anomaly} after one change: ${row.without!.what}`,
  ]
}

export function matrixRow(outcome: RowOutcome, reports: Pick<RowReports, 'hrefOf'>, baseSeed: string): MatrixRow {
  const { row, verdict, totals, witness, knownIssues, notes } = outcome
  const needs = witness && needsOf(witness.plan, witness.finding.anomaly)
  const footnotes = row.lacks === undefined ? issuesOfRow(row).map(issue => matrixIssue(issue, row)) : []
  return {
    id: row.id,
    question: QUESTIONS[row.question],
    label: row.label,
    claim: row.claim,
    verdict: VERDICTS[verdict === 'witnessed' ? (harmOf(witness!.finding.anomaly) ?? 'broken') : verdict],
    seen: seenIn(outcome),
    trials: totals.trials - trialsApart(outcome),
    trialsApart: trialsApart(outcome),
    notes: [...controlNotes(outcome), ...notes].map(note => `${note[0]!.toUpperCase()}${note.slice(1)}.`),
    witness: witness && {
      faults: witness.after.faults,
      operations: witness.after.operations,
      needs: needs && needsText(needs),
      href: reports.hrefOf(row),
    },
    footnotes,
    met: knownIssues.map(({ id, anomalies, trials }) => ({
      ...matrixIssue(
        KNOWN_ISSUES.find(issue => issue.id === id)!,
        row,
      ),
      anomalies,
      trials,
      breaksClaim: breaksClaim(row, anomalies),
      href: reports.hrefOf(row, id),
      // With an explicit seed the row begins with the same trials, and writes their reports.
      command: rowCommand(row, '--seed', baseSeed),
    })),
  }
}

const matrixIssue = ({ id, symptom, link }: KnownIssue, row: GuaranteeRow): MatrixIssue => ({
  id,
  symptom,
  harms: harmsToClaim(row, ISSUE_NEEDS[id]?.anomalies ?? []),
  link,
  kind: kindOfIssue(id),
  needs: needsOfIssue(id),
  wasSeen: wasSeenOnKafka(id),
})

function seenIn({ row, verdict, totals, witness, missedMarks, control }: RowOutcome): string {
  if (verdict === 'holds') return row.holds ?? row.expected
  if (verdict === 'missing') return 'nothing was found'
  if (row.lacks !== undefined) return row.lacks
  if (verdict !== 'unproven' && witness !== undefined) {
    const { anomaly, known } = witness.finding
    return `${anomalyWords(anomaly)}${known === undefined ? '' : `, caused by ${known.fix}`}`
  }
  if (row.without !== undefined && control === undefined) return 'nothing failed with its safeguard switched off'
  if (missedMarks.length > 0) return `never reached ${listed(missedMarks)}`
  return totals.unknown > 0 ? `${count(totals.unknown, 'trial')} without a verdict` : 'too few trials'
}
