/**
 * Which known issues of Kafka may have caused a finding. The trace must show the mechanism of the issue
 *
 * - before the anomaly,
 * - on a subject of the finding (subjects.ts), or in the coordinator of that subject (coordinator-map.ts),
 * - for a producer that the finding concerns, if the mechanism names one,
 *
 * and the anomaly, or the broken rule, must be among the consequences of the issue. That makes the issue a suspect. It
 * stays one only if the run also shows its harm, and the finding depends on that harm (`withHarm`). The trial runner
 * then confirms it by a run with the fix (src/trial/attribution/attribute-findings.ts).
 */
import type { MetadataMode } from '../../src/config/cluster.ts'
import { KNOWN_ISSUES, type KnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import { belongsTo } from '../../src/config/metadata-modes.ts'
import { canLoseCommitted, harmsOf, losesCommitted } from './consequences.ts'
import type { Harm } from './harms.ts'
import type { Finding } from '../contract.ts'
import { evidenceOf } from '../evidence/evidence.ts'
import { RULE_BOOKS } from '../invariants/rules/rule-books.ts'
import type { Mechanism, Mechanisms } from './mechanisms.ts'
import { joinSubjects, keysOf, offsetsOf, type Subjects, subjectsOf, timeOf } from './subjects.ts'

/** A known issue that may have caused an anomaly, and the mechanisms that suggest it. */
export interface Suspect {
  readonly issue: KnownIssueId
  readonly link: string
  readonly mechanisms: readonly Mechanism[]
  /** When the first mechanism on the subject began. It may have prepared a later one, even if it did no harm. */
  readonly since: number
}

export interface Circumstances {
  /** Absent: KRaft. Code that both modes run may report a mechanism that is an issue in only one of them. */
  readonly metadata?: MetadataMode | undefined
  /** The fix that was on in this run and did not suffice. */
  readonly after?: KnownIssueId | undefined
  /** Subjects that the finding does not name, but its workload knows. */
  readonly subjects?: Subjects
}

/**
 * A fix may itself cause the mechanism of another known issue. In a run with this fix, the other issue then explains no
 * anomaly that is left. The keys are the fixes that do this, the values the issues that they cause.
 *
 * With the fix of KAFKA-14359 a broker rejects sequences that Kafka accepts from a new producer, and the client then
 * renumbers its batches (KAFKA-14034). Together the two would explain a broker that lost its producer state for any
 * reason.
 */
const PROVOKED: { readonly [first in KnownIssueId]?: ReadonlySet<KnownIssueId> } = {
  'KAFKA-14359': new Set(['KAFKA-14034']),
}

/** The anomalies that stand for any rule of a list. */
const OF_RULES: ReadonlySet<string> = new Set(RULE_BOOKS.map(({ anomaly }) => anomaly))

/** Issues by which a client only reacts to what a broker did. The broker's issue is the better answer. */
const REACTIONS: ReadonlySet<KnownIssueId> = new Set(['KAFKA-14034'])

/**
 * Suspects in the order in which to try them. The later a fix begins, the less of the run it changes, and the less
 * likely it is to remove an anomaly by luck.
 */
export function likeliestFirst(suspects: readonly Suspect[]): readonly Suspect[] {
  return suspects.toSorted(
    (a, b) => Number(REACTIONS.has(a.issue)) - Number(REACTIONS.has(b.issue)) || b.since - a.since,
  )
}

/**
 * The suspects, in catalogue order. None for a finding that is not bad, and none for a finding of a user's check: the
 * user chose the name of its anomaly, so the name says nothing about the cause.
 */
export function suspectsFor(finding: Finding, seen: Mechanisms, known: Circumstances = {}): readonly Suspect[] {
  if (finding.status !== 'bad' || finding.isUsers === true) return []
  const { after, subjects = {}, metadata } = known
  const touches =
    finding.anomaly === 'broker-assertion' ? stopsServer(finding) : touchesSubject(finding, subjects, seen)
  const time = timeOf(finding)
  return KNOWN_ISSUES.filter(entry => belongsTo(entry, metadata)).flatMap(({ id, link }) => {
    const issue = id as KnownIssueId
    if (after !== undefined && PROVOKED[after]?.has(issue) === true) return []
    const mechanisms = seen.list.filter(
      one => one.issue === issue && one.harmsFrom <= time && harmsBehind(finding, one, seen).length > 0 && touches(one),
    )
    if (mechanisms.length === 0) return []
    return { issue, link, mechanisms, since: mechanisms.reduce((first, { since }) => Math.min(first, since), time) }
  })
}

/**
 * Keeps the mechanisms of a suspect that did a harm on which the finding depends. Undefined: there is none. A fix
 * changes the timing of the rest of a run, so it can remove any rare failure, also if its mechanism was harmless.
 */
export function withHarm(suspect: Suspect, finding: Finding, seen: Mechanisms): Suspect | undefined {
  const mechanisms = suspect.mechanisms.filter(
    one =>
      one.harmsFrom <= timeOf(finding) &&
      harmsBehind(finding, one, seen).some(({ depends }) => depends(finding, one, seen)),
  )
  return mechanisms.length === 0 ? undefined : { ...suspect, mechanisms }
}

/** The harms of a mechanism from which the anomaly of the finding can follow. */
function harmsBehind(finding: Finding, mechanism: Mechanism, seen: Mechanisms): readonly Harm[] {
  const { anomaly, key } = finding
  if (OF_RULES.has(anomaly))
    return harmsOf(mechanism).filter(({ rules }) => rules.includes(String(evidenceOf(finding).rule)))
  // Missing progress names a partition if its leader or ISR does not recover, and neither depends on a coordinator.
  if (mechanism.coordinatorTopic !== undefined && anomaly === 'no-progress' && key !== undefined) return []
  const followsLoss = canLoseCommitted(mechanism.issue) && isDuplicateAcrossLogs(finding, seen)
  return harmsOf(mechanism).filter(harm => harm.anomalies.includes(anomaly) || (followsLoss && losesCommitted(harm)))
}

/**
 * A producer may retry a record that consumers have read from a log that is then lost. The new log gets the record at
 * another offset. The log with the later copy then has another record at the offset of the earlier copy, so leaders
 * have written this offset twice. A loss does not explain two copies in one log.
 */
function isDuplicateAcrossLogs(finding: Finding, seen: Mechanisms): boolean {
  const { anomaly, key } = finding
  if (anomaly !== 'duplicate' || key === undefined || evidenceOf(finding).inOneLog === true) return false
  const offsets = offsetsOf(finding)
  const last = Math.max(...offsets)
  const earlier = offsets.filter(offset => offset < last)
  return earlier.length > 0 && earlier.every(offset => seen.isRewritten(key, offset))
}

function touchesSubject(finding: Finding, further: Subjects, seen: Mechanisms): (mechanism: Mechanism) => boolean {
  const { anomaly, key } = finding
  const named = subjectsOf(finding)
  const subjects = joinSubjects([named, further])
  const keys = new Set(keysOf(subjects))
  // A finding that names a group is about the state of that group, not about the records of its partitions.
  const logs = seen.coordinators.logsBehind(subjects, named.groups.length === 0)
  // Whoever needs a coordinator waits while its log has no leader, or commits nothing.
  const isWaiting = anomaly === 'no-progress' && key === undefined
  const offsets = offsetsOf(finding)
  // A finding about a producer of which the log has no batch can only name it.
  const concerns = (id: number, partition: string): boolean =>
    offsets.length === 0 ? evidenceOf(finding).producerId === id : seen.producersAt(partition, offsets).has(id)
  // A client may renumber because a broker wrongly rejected a batch that the broker still held. That is the broker's
  // fault, so the renumbering explains nothing.
  const isOfProducer = (id: number): boolean =>
    key !== undefined && concerns(id, key) && !seen.wronglyRefused.has(`${key} ${id}`)
  return one =>
    (keys.has(one.key) || (logs.has(one.key) && (isWaiting || one.affectsCoordinator === true))) &&
    (one.producerId === undefined || isOfProducer(one.producerId))
}

/** A server that died of an assertion: only a mechanism on that server at that time. */
function stopsServer(finding: Finding): (mechanism: Mechanism) => boolean {
  const { node, time } = evidenceOf(finding)
  return one => one.node === node && one.time === time
}

export function suspectedIssues(finding: Finding, seen: Mechanisms, subjects: Subjects = {}): readonly KnownIssueId[] {
  return suspectsFor(finding, seen, { subjects }).map(({ issue }) => issue)
}

/**
 * Marks a finding as known, after a run with the fix. `others`: the known issues that explain what is left of the
 * anomaly in that run.
 */
export function asKnown(finding: Finding, suspect: Suspect, others: readonly string[] = []): Finding {
  const rest =
    others.length === 0
      ? []
      : [{ text: `With this corrected, ${others.join(' and ')} still causes the anomaly, and nothing else does.` }]
  // One event is listed once for each subject that it touches.
  const events = suspect.mechanisms.filter((one, index, all) => one.event !== all[index - 1]?.event)
  const steps = [
    ...finding.steps,
    ...events.slice(0, 2).map(({ text, time, event }) => ({ text, time, event, isCause: true as const })),
    ...rest,
  ]
  return { ...finding, status: 'known', steps, known: { source: 'kafka', fix: suspect.issue, link: suspect.link } }
}
