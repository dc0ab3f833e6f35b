/** Chooses the operations and faults to draw for a consistency violation, such as a non-linearizable history. */
import { type ApiCall, callsIn, historyOf } from '../checkers/consistency/calls.ts'
import type { Finding } from '../checkers/contract.ts'
import { callEvidenceOf, evidenceFor, evidenceOf } from '../checkers/evidence/evidence.ts'
import type { Operation } from '../src/history/operation.ts'
import { masked } from '../src/base/secrets/secrets.ts'
import type { Plan } from '../src/plan/plan.ts'
import { cycleOf } from './history/cycle.ts'
import { drawnOperations } from './history/drawn-operations.ts'
import type { OperationBar } from './history/operations-svg.ts'
import { OperationList, partsIn } from './page/page-operations.ts'
import { callerName, positionText } from './story/service/api-calls.ts'
import type { FindingRun } from './story/checker-steps.ts'
import { programsOf } from './story/host-names.ts'
import type { OperationsPicture } from './report-model.ts'

const MAX_FAULTS = 4

export function operationsPicture(
  finding: Finding | undefined,
  run: FindingRun & { readonly plan: Plan },
): OperationsPicture | undefined {
  if (finding?.historyChecker !== undefined) return recordedPicture(finding, run, programsOf(run.plan))
  const ofApi = finding && callEvidenceOf(finding)
  if (finding === undefined || (ofApi ?? evidenceFor('nonlinearizable', finding)) === undefined) return undefined
  const calls = callsIn(run.history).filter(({ key }) => key === ofApi?.key)
  const list = new OperationList(partsIn([finding]), { timeOf: ({ index }) => index })
  for (const operation of ofApi === undefined ? ofSameKind(finding, run.history) : historyOf(calls))
    list.add(masked(operation))
  const operations = list.finish()
  // All these calls have the key of the finding, so the concurrent ones matter too.
  const drawn = drawnOperations(operations, finding, ofApi === undefined ? undefined : false)
  const bars = drawn.map((one): OperationBar => {
    const call = calls.find(({ invoked }) => invoked.index === one.index)
    return call === undefined ? { ...one, lane: one.host, note: '' } : { ...one, ...served(call, run) }
  })
  return bars.length === 0 ? undefined : { bars: [...bars, ...faultBars(bars, run)], total: operations.length }
}

/** Builds the same picture as `trial check`, from the operations that the clients of a user's workload recorded. */
function recordedPicture(
  finding: Finding,
  run: FindingRun,
  clients: ReadonlyMap<string, string>,
): OperationsPicture | undefined {
  // The evidence of a user's own checker may have any fields.
  const own = finding.historyChecker!.isBuiltIn ? finding : { ...finding, evidence: null }
  const cycle = cycleOf(own)
  // Drop the links to operations. They use history indices, whereas a trial's report navigates by time.
  const transactions =
    cycle?.transactions.map(one => ({ ...one, client: run.history[one.operation ?? -1]?.node, operation: null })) ?? []
  if (cycle !== null) return { bars: [], total: 0, cycle: { ...cycle, transactions } }
  const list = new OperationList(partsIn([own]), { timeOf: ({ index }) => index })
  for (const operation of run.history) if (clients.has(operation.node ?? '')) list.add(masked(operation))
  const operations = list.finish()
  const bars = drawnOperations(operations, own).map((one): OperationBar => ({ ...one, lane: one.host, note: '' }))
  return bars.length === 0 ? undefined : { bars: [...bars, ...faultBars(bars, run)], total: operations.length }
}

/** Keeps the kinds of operation that the finding names, without the sends and polls that implement them. */
function ofSameKind(finding: Finding, history: readonly Operation[]): readonly Operation[] {
  const { impossible, against = [], prefix } = evidenceOf(finding)
  const indices = [impossible?.index, ...against.map(({ index }) => index), ...(prefix?.end ?? [])]
  const kinds = new Set(indices.map(index => history[index ?? -1]?.f))
  return history.filter(({ f }) => kinds.has(f))
}

function served(call: ApiCall, run: FindingRun): Pick<OperationBar, 'lane' | 'note'> {
  const position = positionText(call.id, run)
  return {
    lane: callerName(call),
    note: `${call.host ?? 'no instance'}${position === undefined ? '' : `, ${position}`}`,
  }
}

/** The axis counts the events of the history, so a fault lies between two of them. */
function faultBars(bars: readonly OperationBar[], { history, timeline }: FindingRun): readonly OperationBar[] {
  const last = Math.max(...bars.map(({ from, to }) => to ?? from))
  const faults = timeline.faults.filter(({ from, isHold }) => !isHold && from <= history[last]!.time).slice(-MAX_FAULTS)
  return faults.map(({ text, from, to }, at): OperationBar => {
    const placeOf = (time: number, side: number): number =>
      history.findLastIndex(operation => operation.time < time) + (2 * at + side) / (2 * MAX_FAULTS + 1)
    const place = { index: -1, from: placeOf(from, 1), to: to === null ? null : placeOf(to, 2) }
    const blank = { host: '', value: '', result: '', part: 'none', order: null, source: null } as const
    return {
      ...place,
      ...blank,
      process: `fault ${at}`,
      lane: 'fault',
      note: '',
      // The text of a picture has no markup for code.
      f: text.replaceAll('`', ''),
      outcome: 'fail',
      isFault: true,
    }
  })
}
