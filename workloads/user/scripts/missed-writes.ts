/**
 * Finds the records of a finding of a built-in checker, which itself knows only operations. If a register returns an
 * older value, or a set lacks an element, they are the records that the client sent during the write that was missed.
 */
import type { Breach, RecordPlace } from '../../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { sameValue } from '../../../checkers/linearizability/model.ts'
import type { History, Json, Operation } from '../../../src/history/operation.ts'
import { breachAt } from './cause-of-finding.ts'
import type { ExplainedFinding } from './finished-trial.ts'

/** A record of a user's producer that Kafka has acknowledged. */
export interface AcknowledgedRecord extends RecordPlace {
  /** The invocations of the operations that its process had open when it called `send`. */
  readonly during: readonly number[]
}

/** For each such record of a finding, the breach that has harmed it. */
export const breachesOfMissedWrites =
  (history: History, records: readonly AcknowledgedRecord[]) =>
  (found: ExplainedFinding, breaches: readonly Breach[]): readonly (Breach | undefined)[] | undefined =>
    breaches.length > 0 && found.explanation?.checker.isBuiltIn
      ? recordsOfMissedWrite(found, history, records).map(record => breachAt(breaches, record))
      : undefined

/** Empty for every other finding, and if the write has sent no record itself. */
function recordsOfMissedWrite(
  { anomaly, evidence }: ExplainedFinding,
  history: History,
  records: readonly AcknowledgedRecord[],
): readonly RecordPlace[] {
  const invocations = history.filter(({ type }) => type === 'invoke')
  let writes: History = []
  if (anomaly === 'nonlinearizable') writes = missedWrite(evidence as EvidenceByAnomaly[typeof anomaly], invocations)
  if (anomaly === 'lost-element') {
    const { element } = evidence as EvidenceByAnomaly[typeof anomaly]
    writes = invocations.filter(({ f, value }) => f === 'add' && sameValue(value, element))
  }
  return records.filter(({ during }) => writes.some(({ index }) => during.includes(index)))
}

function missedWrite({ key, impossible, prefix }: EvidenceByAnomaly['nonlinearizable'], invocations: History): History {
  const partOf = (value: Json | undefined, at: number) => (Array.isArray(value) ? (value[at] as Json) : undefined)
  const writtenBy = ({ f, value }: Operation): Json | undefined => {
    const argument = key === null ? value : partOf(value, 1)
    return f === 'cas' ? partOf(argument, 1) : argument
  }
  const explained = (prefix?.end ?? []).flatMap(index => invocations.find(one => one.index === index) ?? [])
  const writes = explained.filter(({ f }) => f !== 'read')
  // Only in a register does the last write alone determine what a read must return.
  if (!writes.every(({ f }) => f === 'write' || f === 'cas')) return []
  const seen =
    impossible.f === 'cas' ? partOf(impossible.value, 0) : 'output' in impossible ? impossible.output : undefined
  if (seen === undefined) return []
  // No loss explains a value that the register has never held. An older value has missed every later write.
  const lastSeen = writes.findLastIndex(write => sameValue(writtenBy(write) ?? null, seen))
  return lastSeen < 0 && seen !== null ? [] : writes.slice(lastSeen + 1)
}
