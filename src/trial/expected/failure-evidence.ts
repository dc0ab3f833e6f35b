/**
 * Reads from a finding and its traced run the evidence that an entry of `expectedFailures` names. None of it is a line,
 * an id or a time, so it outlasts edits and other seeds. The kind of fault is not part of it either: a bug that loses a record
 * at a crash also loses it at a refused write, and random faults have no injection point.
 */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { builtInEvidence } from '../../../checkers/evidence/evidence.ts'
import { withholdingNothing } from '../../../reports/causes/harmless-damage.ts'
import { endOfProcess } from '../../../reports/causes/process-ends.ts'
import { impossibleOperation } from '../../../reports/history/cycle-story.ts'
import { attemptLog, mayBelongTo } from '../../../reports/story/service/attempt-log.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import type { FailureEvidence } from '../../config/expected-failure.ts'
import type { History } from '../../history/operation.ts'
import { explain, runOfFinding, type SeenRun } from '../explain/explain-finding.ts'
import { filesIn } from '../explain/user-files.ts'
import { callOf, isSameEndpoint } from './named-call.ts'
import { stableMessage, stableName } from './stable-names.ts'

type Alternatives = readonly Partial<FailureEvidence>[]

/** No field if there is no value. */
const each = (field: keyof FailureEvidence, values: readonly (string | undefined)[]): Alternatives => {
  const distinct = [...new Set(values)].filter(value => value !== undefined && value !== '')
  return distinct.length === 0 ? [{}] : distinct.map(value => ({ [field]: value }))
}

const combined = (all: readonly FailureEvidence[], more: Alternatives): readonly FailureEvidence[] =>
  all.flatMap(one => more.map(fields => ({ ...one, ...fields })))

/** What the finding says by itself. One that names several sinks, columns or crashes needs an entry for each. */
export function statedEvidence(finding: Finding, history: History): readonly FailureEvidence[] {
  const { anomaly, title, isUsers, isBuiltIn, historyChecker } = finding
  const { topic, request, place, missed, places, values, differsIn, crashes, impossible, difference } =
    builtInEvidence(finding)
  const hasOwnWords = anomaly === 'client-error' || (isUsers && !isBuiltIn && historyChecker?.isBuiltIn !== true)
  const operation = historyChecker && impossibleOperation(finding)
  return [
    // A row may have several writers, of which the finding names any.
    each('input', difference === undefined ? [request ?? topic] : []),
    each('sink', (missed ?? places ?? (place ? [place] : [])).map(stableName)),
    each('column', values?.map(({ column }) => column) ?? []),
    each('differsIn', differsIn ?? []),
    each('checker', [historyChecker?.name]),
    each('operation', [impossible?.f ?? history.find(({ index }) => index === operation)?.f]),
    each('message', (hasOwnWords ? [title] : (crashes?.map(({ reason }) => reason) ?? [])).map(stableMessage)),
  ].reduce(combined, [{ anomaly }])
}

/** @param call the request that the cause names. Without one, it may name the sink of a write. */
export function withCause(stated: FailureEvidence, { code, evidence: { place } }: Cause, call?: string) {
  const name = call ?? (typeof place === 'string' ? stableName(place) : undefined)
  const isNamed = name === undefined || (stated.sink !== undefined && isSameEndpoint(stated.sink, name))
  return { ...stated, cause: code, ...(!isNamed && { call: name }) }
}

/**
 * Adds the cause of this very finding. It needs no reference run, which a recording could not make. A cause that a
 * report withholds counts too: whether a control run passes differs from seed to seed, and an entry must not.
 */
export function evidenceIn(finding: Finding, seen: SeenRun, workload: Workload): readonly FailureEvidence[] {
  const run = { ...seen, references: [], control: withholdingNothing(seen.control) }
  const stated = statedEvidence(finding, seen.history)
  const { causes } = explain(finding, run, workload)
  if (causes.length === 0) return combined(stated, each('after', [disturbanceOf(finding, seen)]))
  const textOf = filesIn(asUserWorkload(workload)!.userCode.folder)
  return causes.flatMap(found => stated.map(one => withCause(one, found.cause, callOf(found, seen, textOf))))
}

function disturbanceOf(finding: Finding, seen: SeenRun): FailureEvidence['after'] {
  const run = runOfFinding(finding, seen)
  const { deliveries, attempts } = attemptLog(run)
  const own = deliveries.filter(({ input }) => input.id === String(builtInEvidence(finding).id))
  const [first] = own
  if (first === undefined) return undefined
  if (new Set(own.map(({ topicAndProgram }) => topicAndProgram)).size < own.length) return 'redelivery'
  if (attempts.some(one => one.error !== undefined && mayBelongTo(one, first.input))) return 'error'
  return own.some(({ start }) => endOfProcess(start, run) !== undefined) ? 'crash' : undefined
}
