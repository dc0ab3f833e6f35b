/** The known issues of Kafka that can break the claim of a row, whether or not its trials have met them. */
import { ISSUE_NEEDS } from '../catalogue/known-issues/generated/needs.ts'
import { KNOWN_ISSUES, type KnownIssue } from '../catalogue/known-issues/known-issues.ts'
import { byNeeds } from '../catalogue/known-issues/issue-needs.ts'
import { belongsTo } from '../config/metadata-modes.ts'
import { type PinnedConfig, PROFILES } from '../plan/generate-options.ts'
import type { GuaranteeRow } from './guarantee-row.ts'
import { harmOf, type RecordHarm, stageOf } from '../../checkers/catalogue/record-harms.ts'

/** Every row relies on these. */
const OF_EVERY_ROW: readonly KnownIssue['area'][] = ['producers', 'logs', 'controller', 'zookeeper']

/** How far the claims of each question follow a record. */
const STAGES: Readonly<Record<GuaranteeRow['question'], readonly ReturnType<typeof stageOf>[]>> = {
  retries: ['log'],
  durable: ['log', 'reader'],
  reads: ['log', 'reader'],
  linearizable: ['log'],
  processing: ['log', 'reader', 'application'],
  database: ['log', 'reader', 'application'],
}

/** The harms of these anomalies that the claim of the row rules out. */
export const harmsToClaim = ({ rulesOut = [], question }: GuaranteeRow, anomalies: readonly string[]): RecordHarm[] =>
  rulesOut.filter(harm => anomalies.some(one => harmOf(one) === harm && STAGES[question].includes(stageOf(one))))

export const breaksClaim = (row: GuaranteeRow, anomalies: readonly string[]): boolean =>
  harmsToClaim(row, anomalies).length > 0

/** Those that need least come first. */
export function issuesOfRow(row: GuaranteeRow): KnownIssue[] {
  const areas = [...OF_EVERY_ROW, ...(row.uses ?? [])]
  const pinned = pinnedSettings(PROFILES[row.profile])
  const issues: readonly KnownIssue[] = KNOWN_ISSUES
  return byNeeds(issues).filter(issue => {
    const needs = ISSUE_NEEDS[issue.id]
    if (needs === undefined || !belongsTo(issue, row.metadata ?? 'kraft') || !areas.includes(issue.area)) return false
    const isRuledOut = needs.settings.some(({ name, value }) => String(pinned[name] ?? value) !== value)
    return !isRuledOut && breaksClaim(row, needs.anomalies)
  })
}

const pinnedSettings = (pinned: PinnedConfig): Readonly<Record<string, unknown>> => ({
  acks: pinned.acks === -1 ? 'all' : pinned.acks,
  'enable.idempotence': pinned.idempotence,
  'min.insync.replicas': pinned.minInsyncReplicas,
  'unclean.leader.election.enable': pinned.uncleanLeaderElection,
  'transaction.version': pinned.transactionVersion,
})
