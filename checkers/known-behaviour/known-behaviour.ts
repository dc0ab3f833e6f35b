/**
 * Known behaviours of Kafka 4.3.1 that break a promise. Two conditions must hold before a finding is excused:
 *
 * - The trace shows the mechanism on the partition of the finding and, if the mechanism names a producer id, for a
 *   producer that the finding concerns. Or it shows that a coordinator has lost state after the mechanism.
 * - The trial runner replays the plan with the `--mend` switch of this behaviour. The anomaly disappears, or the trace
 *   of the replay excuses the rest by another switch.
 *
 * The finding is then `known`: reported with a link, never counted as valid. A finding that a server died of its own
 * error names no partition; for this finding, the mechanism must be on that server.
 */
import { MENDS, type MendId } from '../../src/config/mends.ts'
import type { Json } from '../../src/history/operation.ts'
import { canLoseCommitted, CONSEQUENCES, LOSS_OF_COORDINATOR_STATE } from './consequences.ts'
import type { Finding } from '../contract.ts'
import type { Mechanism, Mechanisms } from './mechanisms.ts'

/** A `--mend` switch that might remove the anomaly, and the mechanisms that suggest it. */
export interface Excuse {
  readonly mend: MendId
  readonly link: string
  readonly mechanisms: readonly Mechanism[]
}
/**
 * A `--mend` switch may itself cause the mechanism of another known behaviour. In a replay with this switch, the other
 * behaviour is then no excuse for an anomaly that is left. The keys are the switches that do this, the values the
 * switches of the behaviours that they cause.
 *
 * With the switch of KAFKA-14359 a broker rejects sequences that Kafka accepts from a new producer, and the client then
 * renumbers its batches (KAFKA-14034). Together the two switches would excuse a broker that lost its producer state for
 * any reason.
 */
const PROVOKED: { readonly [first in MendId]?: ReadonlySet<MendId> } = { 'KAFKA-14359': new Set(['KAFKA-14034']) }
/**
 * The `--mend` switches worth a replay, in catalogue order; none for a finding that is not bad. `after`: the switch
 * that was on in this run and did not suffice.
 */
export function excusesFor(finding: Finding, seen: Mechanisms, after?: MendId): readonly Excuse[] {
  if (finding.status !== 'bad') return []
  const concerns = finding.key === undefined ? concernsServer(finding) : concernsPartition(finding, finding.key, seen)
  const excuses: Excuse[] = []
  for (const { id, link } of MENDS) {
    const mend = id as MendId
    if (after !== undefined && PROVOKED[after]?.has(mend) === true) continue
    const mechanisms = seen.list.filter(one => one.mend === mend && canCause(one, finding, seen) && concerns(one))
    if (mechanisms.length > 0) excuses.push({ mend, link, mechanisms })
  }
  return excuses
}

function canCause({ mend, coordinatorTopic, alsoCauses }: Mechanism, finding: Finding, seen: Mechanisms): boolean {
  const { anomaly, key } = finding
  if (alsoCauses?.has(anomaly) === true) return true
  if (coordinatorTopic === undefined)
    return CONSEQUENCES[mend].has(anomaly) || (canLoseCommitted(mend) && isDuplicateAcrossLogs(finding, seen))
  // Missing progress names a partition if its leader or ISR does not recover, and neither depends on a coordinator.
  if (anomaly === 'no-progress' && key !== undefined) return false
  return LOSS_OF_COORDINATOR_STATE.get(coordinatorTopic)?.has(anomaly) === true
}

/**
 * A producer may retry a record that consumers have read from a log that is then lost. The new log gets the record at
 * another offset. The log with the later copy then has another record at the offset of the earlier copy, so leaders
 * have written this offset twice. A loss does not explain two copies in one log.
 */
function isDuplicateAcrossLogs(finding: Finding, seen: Mechanisms): boolean {
  const { anomaly, key, evidence } = finding
  if (anomaly !== 'duplicate' || key === undefined || recordOf(evidence)['inOneLog'] === true) return false
  const offsets = offsetsOf(finding)
  const last = Math.max(...offsets)
  const earlier = offsets.filter(offset => offset < last)
  return earlier.length > 0 && earlier.every(offset => seen.isRewritten(key, offset))
}

function concernsPartition(finding: Finding, key: string, seen: Mechanisms): (mechanism: Mechanism) => boolean {
  // A client may renumber because a broker wrongly rejected a batch that the broker still held. That is the broker's
  // fault, so the renumbering excuses nothing.
  const producers = new Set(
    [...seen.producersAt(key, offsetsOf(finding))].filter(id => !seen.wronglyRefused.has(`${key} ${id}`)),
  )
  const keys = new Set<Json>([key, ...listed(finding, 'partitions')])
  return one => keys.has(one.key) && (one.producerId === undefined || producers.has(one.producerId))
}

/**
 * A server that died of an assertion: only a mechanism on that server at that time. Other findings without a partition:
 * any mechanism that names no partition.
 */
function concernsServer({ anomaly, evidence }: Finding): (mechanism: Mechanism) => boolean {
  const { node, time } = recordOf(evidence)
  return anomaly === 'broker-assertion' ? one => one.node === node && one.time === time : one => one.key === ''
}

export function mendsThatCouldExcuse(finding: Finding, seen: Mechanisms): readonly MendId[] {
  return excusesFor(finding, seen).map(({ mend }) => mend)
}

/**
 * Marks a finding as known, after a replay with the switch on. `others`: the behaviours that explain what is left of
 * the anomaly in the replay.
 */
export function asKnown(finding: Finding, excuse: Excuse, others: readonly string[] = []): Finding {
  const rest =
    others.length === 0
      ? []
      : [{ text: `With this corrected, ${others.join(' and ')} still causes the anomaly, and nothing else does.` }]
  const steps = [
    ...finding.steps,
    ...excuse.mechanisms.slice(0, 2).map(({ text, time, event }) => ({ text, time, event, isCause: true as const })),
    ...rest,
  ]
  return { ...finding, status: 'known', steps, known: { mend: excuse.mend, link: excuse.link } }
}

function offsetsOf(finding: Finding): readonly number[] {
  const offsets = listed(finding, 'offsets').filter(one => typeof one === 'number')
  return finding.offset === undefined ? offsets : [...offsets, finding.offset]
}

function listed({ evidence }: Finding, field: 'offsets' | 'partitions'): readonly Json[] {
  const list = recordOf(evidence)[field]
  return Array.isArray(list) ? (list as readonly Json[]) : []
}

function recordOf(evidence: Json): { readonly [key: string]: Json } {
  return typeof evidence === 'object' && evidence !== null && !Array.isArray(evidence)
    ? (evidence as { readonly [key: string]: Json })
    : {}
}
