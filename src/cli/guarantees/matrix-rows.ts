/** Puts the outcome of a row into words, for the table on the terminal and for the page. */
import { ANOMALIES } from '../../../checkers/anomalies.ts'
import { CHECKER_GROUPS } from '../../../checkers/index.ts'
import type { MatrixIssue, MatrixRow, MatrixVerdict } from '../../../reports/html/guarantees-html.ts'
import { count, listed } from '../../base/words.ts'
import type { RowOutcome } from '../../campaign/guarantees.ts'
import { KNOWN_ISSUES } from '../../config/known-issues/known-issues.ts'
import type { RowReports } from './row-reports.ts'

export const VERDICTS = {
  holds: { word: 'HOLDS', tone: 'good', meaning: 'no trial broke the guarantee' },
  known: { word: 'KNOWN ISSUE', tone: 'warning', meaning: 'known bugs of Kafka broke it' },
  witnessed: { word: 'WITNESSED', tone: 'neutral', meaning: 'a trial shows the anomaly' },
  broken: { word: 'BROKEN', tone: 'bad', meaning: 'a trial broke the guarantee' },
  missing: { word: 'NO WITNESS', tone: 'bad', meaning: 'no trial showed the expected anomaly' },
  unproven: { word: 'UNPROVEN', tone: 'bad', meaning: 'the trials prove too little' },
  unavailable: { word: 'NOT IN 3.9', tone: 'neutral', meaning: 'ZooKeeper mode cannot have this configuration' },
} as const satisfies Record<RowOutcome['verdict'] | 'known', MatrixVerdict>

/** Other anomalies are shown by their id. */
const ANOMALY_WORDS: Readonly<Record<string, string>> = {
  'unconfirmed-loss': 'a record is lost without an error',
  'lost-write': 'an acknowledged record is lost',
  unseen: 'an acknowledged record is lost',
  'vanished-read': 'a record that was read disappears',
  duplicate: 'a record is written twice',
  'inconsistent-offsets': 'one offset holds two records',
  reorder: 'records are out of order',
  'duplicate-output': 'an input is processed twice',
  'missing-output': 'an input is never processed',
  'repeated-delivery': 'a record is delivered twice',
  'fenced-commit': 'a zombie commits its offsets',
  'aborted-read': 'an aborted record is read',
}

export function matrixRow(outcome: RowOutcome, reports: Pick<RowReports, 'hrefOf'>): MatrixRow {
  const { row, verdict, totals, witness, knownIssues, notes } = outcome
  const issues = knownIssues.map(({ id, link, anomalies, trials }): MatrixIssue => ({
    id,
    link,
    anomalies,
    trials,
    harmedClients: anomalies.some(harmsClients),
    mechanism: KNOWN_ISSUES.find(issue => issue.id === id)?.mechanism ?? '',
    href: reports.hrefOf(row, id),
  }))
  return {
    id: row.id,
    label: row.label,
    claim: row.claim,
    verdict: VERDICTS[verdict === 'holds' && issues.some(({ harmedClients }) => harmedClients) ? 'known' : verdict],
    seen: seenIn(outcome, issues),
    trials: totals.trials,
    notes: notes.map(note => `${note[0]!.toUpperCase()}${note.slice(1)}.`),
    witness: witness && {
      faults: witness.after.faults,
      operations: witness.after.operations,
      href: reports.hrefOf(row),
    },
    knownIssues: issues,
  }
}

/** False for anomalies in the state of brokers. A record that is lost or repeated by one is a further anomaly. */
const harmsClients = (anomaly: string): boolean =>
  anomaly !== 'forgotten-producer' &&
  !CHECKER_GROUPS['invariants']!.includes(ANOMALIES.find(({ id }) => id === anomaly)?.checker ?? '')

/** At most two, and those about records first. */
function inBrief(anomalies: readonly string[]): string {
  const sorted = [...new Set([...Object.keys(ANOMALY_WORDS).filter(id => anomalies.includes(id)), ...anomalies])]
  return listed(sorted.length <= 2 ? sorted : [...sorted.slice(0, 2), `${sorted.length - 2} more`])
}

function seenIn({ row, verdict, totals, witness, missedMarks }: RowOutcome, issues: readonly MatrixIssue[]): string {
  const harms = [...new Set(issues.flatMap(({ anomalies }) => anomalies.filter(harmsClients)))]
  if (verdict === 'holds') return harms.length === 0 ? (row.holds ?? row.expected) : inBrief(harms)
  if (verdict === 'missing') return 'nothing was found'
  if (row.lacks !== undefined) return row.lacks
  if (verdict !== 'unproven' && witness !== undefined) {
    const { anomaly, known } = witness.finding
    return `${ANOMALY_WORDS[anomaly] ?? anomaly}${known === undefined ? '' : `, caused by ${known.mend}`}`
  }
  if (missedMarks.length > 0) return `never reached ${listed(missedMarks)}`
  return totals.unknown > 0 ? `${count(totals.unknown, 'trial')} without a verdict` : 'too few trials'
}
