/** Compares what libraries have told their callers with the log. */
import type { CheckContext, CheckResult, Finding } from '../../../../checkers/contract.ts'
import { evidenceOf } from '../../../../checkers/evidence/evidence.ts'
import { FindingCollector } from '../../../../checkers/finding-collector.ts'
import { guaranteesFor } from '../../../../checkers/guarantees.ts'
import { kafkaLogChecker } from '../../../../checkers/kafka-log/kafka-log-checker.ts'
import type { History } from '../../../history/operation.ts'
import type { TimedPlace, LibraryReports } from './reported.ts'
import { roleAtFault } from './role-at-fault.ts'
import type { ClientRole } from './verifiable-protocol.ts'
import { coded, firstReason, withVerdict } from '../../../../checkers/verdict.ts'

const CHECKER = 'trial-client'

/** By partition, its first offset when the clients start. */
type LogStarts = ReadonlyMap<string, number>

/** A producer promises what its requests show: only an idempotent one writes each record once and in order. */
export function checkLibrary(
  history: History,
  context: CheckContext,
  reported: LibraryReports,
  logStarts: LogStarts = new Map(),
): CheckResult {
  const { acks, isIdempotent: idempotence, outcome, problem, isHidden } = reported
  const guarantees = guaranteesFor({ ...context.guarantees.config, acks, idempotence, retries: true, maxInFlight: 5 })
  const found = new FindingCollector(CHECKER, guarantees)
  // A program whose write isolation has refused is not at fault for what follows.
  if (outcome.reasonCode === 'read-only-path') return found.result(coded(outcome.reasonCode, outcome.unknownReason))
  // Lines that cannot be read would look like lost records.
  if (problem !== undefined) return found.result(coded('client-protocol', problem))
  const ofLog = kafkaLogChecker.check(history, {
    ...context,
    guarantees,
    mayOmitOffsets: true,
    hasLateInvocations: true,
    isHidden,
  })
  // A program that never prints a record fails the baseline, which leaves the verdict unknown.
  if (reported.delivered.size > 0) findUndelivered(reported, logStarts, found)
  findAborted(reported, found)
  for (const commit of reported.unconfirmed) found.add('unconfirmed-commit', () => unconfirmed(commit))
  if (outcome.stall !== undefined) found.add('no-progress', () => stalled(outcome.stall!, reported), [])
  const own = found.result(firstReason([{ reason: outcome.unknownReason, reasonCode: outcome.reasonCode }, ofLog]))
  return withVerdict({
    ...own,
    findings: [
      ...ofLog.findings.map(one =>
        one.status === 'bad' ? withRole(one, roleAtFault(one, history, context.drained)) : one,
      ),
      ...own.findings.map(one => withRole(one, one.anomaly === 'no-progress' ? outcome.stalledRole : 'consumer')),
    ],
    counts: { ...ofLog.counts, ...own.counts },
    bad: { ...ofLog.bad, ...own.bad },
    owed: [...guarantees.owed],
  })
}

const withRole = (finding: Finding, role: ClientRole | undefined): Finding =>
  role === undefined ? finding : { ...finding, evidence: { ...evidenceOf(finding), role } }

/** Gaps lie within batches, so a consumer passes an offset only after a Fetch response has shown what it holds. */
function findUndelivered(
  { delivered, confirmed, isHidden }: LibraryReports,
  logStarts: LogStarts,
  found: FindingCollector,
): void {
  for (const key of new Set([...delivered.keys(), ...confirmed.keys()])) {
    const commit = confirmed.get(key)
    const deliveries = [...(delivered.get(key)?.values() ?? [])].sort((a, b) => a.offset - b.offset)
    let next = logStarts.get(key) ?? 0
    for (const later of [...deliveries, ...(commit === undefined ? [] : [commit])]) {
      while (isHidden(key, next)) next++
      const first = next
      const did = later === commit ? 'commits offset' : 'gets the record at offset'
      if (later.offset > next) found.add('skipped-record', () => undelivered(first, later, did))
      next = later.offset + 1
    }
  }
}

function findAborted({ delivered, hidden }: LibraryReports, found: FindingCollector): void {
  for (const [key, places] of delivered)
    for (const place of places.values())
      if (hidden.get(key)?.get(place.offset) === 'aborted') found.add('aborted-read', () => aborted(place), [])
}

function aborted({ key, offset, host, time }: TimedPlace) {
  const text = `${host} gets the record at offset ${offset} of ${key}`
  return {
    title: `${text}, although its transaction was aborted.`,
    evidence: { offsets: [offset], node: host },
    steps: [{ text: `${text}.`, time }],
    contradiction: `The response to a read_committed fetch has listed the transaction as aborted; however, ${text}.`,
    key,
    offset,
  }
}

function undelivered(first: number, { key, offset, host, time }: TimedPlace, did: string) {
  const records = first === offset - 1 ? `the record at offset ${first}` : `offsets ${first} to ${offset - 1}`
  const text = `${host} ${did} ${offset} of ${key}`
  return {
    title: `No consumer got ${records} of ${key} from its library.`,
    evidence: { offsets: [first, offset - 1], node: host },
    steps: [{ text: `${text}.`, time }],
    contradiction: `A group gets every record at least once; however, ${text}, and nobody got ${records}.`,
    key,
    offset: first,
  }
}

function unconfirmed({ key, offset, host, time }: TimedPlace) {
  const text = `The library tells ${host} that offset ${offset} of ${key} is committed`
  return {
    title: `${text}, but no coordinator has confirmed that.`,
    evidence: { offsets: [offset], node: host },
    steps: [{ text: `${text}.`, time }],
    contradiction: `${text}; however, no OffsetCommit response has confirmed this offset or a later one.`,
    key,
    offset,
  }
}

function stalled(title: string, { outcome: { stalledKey: key }, delivered }: LibraryReports) {
  const last = key === undefined ? undefined : [...(delivered.get(key)?.values() ?? [])].at(-1)
  const text = `${last?.host} gets offset ${last?.offset} of ${key}, and no consumer gets a later record of it.`
  return {
    title,
    evidence: last === undefined ? null : { node: last.host, lastOffset: last.offset },
    steps: last === undefined ? [] : [{ text, time: last.time }],
    contradiction: `A client must recover when the faults have ended; however: ${title}`,
    ...(key !== undefined && { key }),
  }
}
