/** Gives a report the writes in the record of a service's run, each with the ids by which the verdict counts it. */
import type { RecordedWrite } from '../../../reports/story/service/service-writes.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { RunRecord } from '../../../workloads/run-record.ts'
import { sinkName } from '../../base/names/sink-name.ts'
import { isService } from '../../config/workload-kind.ts'
import type { ServiceRecord } from '../../service/record/service-record.ts'
import { idsIn, isStored, type SideEffect } from '../../service/side-effects.ts'

/** The result has no contents and no URL, because a record is not masked. */
export function recordedWrites(workload: Workload, record: RunRecord): readonly RecordedWrite[] {
  if (!isService(workload)) return []
  const { rowWrites, effects, finalState } = record as ServiceRecord
  const rows = rowWrites.flatMap(({ table, ids, time, hasChanged }): RecordedWrite[] =>
    hasChanged ? [{ kind: 'statement', ids, sink: isStored(table) ? table : sinkName('table', table), time }] : [],
  )
  return [...rows, ...[...effects, ...(finalState.forwarded ?? [])].flatMap(sendOrCall)]
}

function sendOrCall({ text, position, process, time }: SideEffect): RecordedWrite[] {
  if (position !== undefined) return [{ kind: 'send', ids: idsIn(text), ...position }]
  return process === undefined || time === undefined ? [] : [{ kind: 'call', ids: idsIn(text), process, time }]
}
