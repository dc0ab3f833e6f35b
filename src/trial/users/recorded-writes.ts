/** Gives a report the writes in the record of a service's run, each with its inputs according to the verdict. */
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { RunRecord } from '../../../workloads/run-record.ts'
import { withoutRecorded } from '../../../workloads/user/scripts/run-checkers.ts'
import { groupBy } from '../../base/group-by.ts'
import { sinkName } from '../../base/names/sink-name.ts'
import { isService } from '../../config/workload-kind.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import type { ServiceRecord } from '../../service/record/service-record.ts'
import type { RowWrite, SinkWrite } from '../../service/record/writes.ts'
import { idsIn, isStored } from '../../service/side-effects.ts'
import { observeRun } from '../../service/verdict/observation/observe-run.ts'
import { attributeWrites } from '../../service/verdict/observation/step-writes.ts'
import { learnedIn } from '../../service/hosting/workload/command-workload.ts'

/** The result has no contents and no URL, because a record is not masked. */
export function recordedWrites(workload: Workload, run: RunRecord): readonly RecordedWrite[] {
  if (!isService(workload)) return []
  const record = run as ServiceRecord
  const { rowWrites, lostRowWrites, writes, effects, finalState } = record
  const rows = rowWrites.map(withSink)
  const origins = originsIn(record, workload.serviceDefinition as ResolvedService, [...rows, ...writes])
  const statement = (write: SinkWrite, fate: 'kept' | 'unchanged' | 'lost'): RecordedWrite[] => {
    const { ids, sink, traced } = write
    return traced === undefined ? [] : [{ kind: 'statement', ids, sink, fate, ...traced, origin: origins.get(write) }]
  }
  // Only a side effect has the ids that are in binary data.
  const decoded = new Map(effects.flatMap(({ traced, text }) => (traced ? [[traced.row, idsIn(text)] as const] : [])))
  const calls = writes.flatMap((write): RecordedWrite[] => {
    const row = write.traced?.row
    return row === undefined
      ? []
      : [{ kind: 'call', ids: decoded.get(row) ?? write.ids, row, origin: origins.get(write) }]
  })
  const batches = groupBy(writes, ({ stored }) => stored?.partition)
  const sends = [...effects, ...(finalState.forwarded ?? [])].flatMap(({ text, position }): RecordedWrite[] => {
    if (position === undefined) return []
    const { partition, offset } = position
    const batch = batches
      .get(partition)
      ?.findLast(({ stored, recordCount = 1 }) => stored!.offset <= offset && offset < stored!.offset + recordCount)
    return [{ kind: 'send', ids: idsIn(text), ...position, origin: batch && origins.get(batch) }]
  })
  return [
    ...rows.flatMap(write => statement(write, write.hasChanged || write.isUncounted ? 'kept' : 'unchanged')),
    ...lostRowWrites.map(withSink).flatMap(write => statement(write, write.hasChanged ? 'lost' : 'unchanged')),
    ...calls,
    ...sends,
  ]
}

const withSink = (write: RowWrite): SinkWrite => ({
  ...write,
  sink: isStored(write.table) ? write.table : sinkName('table', write.table),
})

/** The verdict attributes a write without an id only in a serial run, because no other has the times of its steps. */
function originsIn(record: ServiceRecord, definition: ResolvedService, writes: readonly SinkWrite[]) {
  // An operation of a suite may be called `send` or `request` too, but is no input of the trial.
  const run = observeRun(learnedIn(record, definition), { ...record, history: withoutRecorded(record) })
  const changes = writes.filter(({ hasChanged }) => hasChanged).sort((a, b) => a.time - b.time)
  const isSerial = run.intervals.length > 0 && run.steps.length > 0
  return new Map(
    attributeWrites(run, changes).origins.flatMap(({ write, ...origin }) =>
      isSerial || origin.by === 'id' ? [[write, origin] as const] : [],
    ),
  )
}
