/** Passes the records of two dumps to the checker of pipelines, as the histories that they stand for. */
import { type DeliverySemantics, exactlyOnceChecker } from '../../../checkers/collections/exactly-once-checker.ts'
import type { CheckContext, CheckResult, Finding } from '../../../checkers/contract.ts'
import { KEPT_INSTANCES } from '../../../checkers/finding-collector.ts'
import type { History, Json, Operation, OperationType } from '../../history/operation.ts'
import type { PairedRecord } from '../../../checkers/pairing/pair-records.ts'
import type { KeptRecord } from '../../formats/dumps/read-dump.ts'
import { reasonIn, type UnknownReason } from '../../../checkers/verdict.ts'

export interface CheckedPairs extends Pick<CheckResult, 'counts' | 'reason' | 'reasonCode'> {
  readonly bad: Readonly<Record<string, number>>
  readonly found: readonly { readonly finding: Finding; readonly pair: PairedRecord<KeptRecord> }[]
}

/** The checker checks each input by itself, so short histories give the same result as one long one in less memory. */
const PAIRS_OF_HISTORY = 512

export function checkPairs(
  pairs: Iterable<PairedRecord<KeptRecord>>,
  semantics: DeliverySemantics,
  context: CheckContext,
): CheckedPairs {
  const checker = exactlyOnceChecker(semantics)
  const counts: Record<string, number> = {}
  const bad: Record<string, number> = {}
  const found: CheckedPairs['found'][number][] = []
  let why: UnknownReason | undefined
  for (const batch of batchesOf(pairs)) {
    const result = checker.check(historyOf(batch), context)
    why ??= reasonIn(result)
    for (const [anomaly, count] of Object.entries(result.counts)) {
      counts[anomaly] = (counts[anomaly] ?? 0) + count
      bad[anomaly] = (bad[anomaly] ?? 0) + (result.bad?.[anomaly] ?? 0)
    }
    for (const finding of result.findings)
      if (found.filter(kept => kept.finding.anomaly === finding.anomaly).length < KEPT_INSTANCES)
        found.push({ finding, pair: batch[(finding.evidence as { readonly input: number }).input]! })
  }
  return { counts, bad, found, ...why }
}

function* batchesOf(pairs: Iterable<PairedRecord<KeptRecord>>): Generator<readonly PairedRecord<KeptRecord>[]> {
  let batch: PairedRecord<KeptRecord>[] = []
  for (const pair of pairs) {
    if (batch.push(pair) < PAIRS_OF_HISTORY) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}

/** Each input is named by its position in `pairs`. Each of its outputs in the dump was a commit that succeeded. */
function historyOf(pairs: readonly PairedRecord<KeptRecord>[]): History {
  const history: Operation[] = []
  const add = (type: OperationType, f: string, value: Json): void =>
    void history.push({ index: history.length, time: 0, process: 0, type, f, value })
  const succeed = (f: string, value: Json): void => {
    add('invoke', f, value)
    add('ok', f, value)
  }
  const read: number[] = []
  pairs.forEach(({ isInput, outputs }, at) => {
    if (isInput) succeed('input', at)
    for (let n = 0; n < outputs; n++) {
      if (isInput) succeed('output', at)
      read.push(at)
    }
  })
  succeed('read-outputs', read)
  return history
}
