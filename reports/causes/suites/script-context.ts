/** Shows the detectors what the scripts of a workload did for its records, in the form that they know from services. */
import type { Cause, CauseCode } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { type Effect, effectsOf, isRequest, isWrite, type UserRequest } from '../../chain/effects.ts'
import { requestedCommits } from '../../story/service/requested-commits.ts'
import type { Attempt } from '../../story/service/attempts.ts'
import {
  findSubject,
  matchScore,
  containsRecord,
  ID_MATCH,
  isRowOf,
  type PartitionOffset,
  parsePartitionOffset,
} from '../../story/find-subject.ts'
import type { RecordActivity, ServiceRun } from '../../story/service/service-run.ts'
import type { ServiceWrite } from '../../story/service/service-writes.ts'
import { type StoredCopy, copiesOf } from '../../story/cluster/stored-copies.ts'
import { isHarness } from '../../story/host-names.ts'
import { observedEvents, isSameProcess, clientActivity } from '../../story/observed-events.ts'
import type { DetectorContext } from '../detector.ts'

interface Input {
  readonly id: string
  readonly record: PartitionOffset
}

/** Returns undefined unless a script has polled the input that the finding is about. */
export function scriptContext(run: ServiceRun): DetectorContext | undefined {
  const { finding, timeline, trace } = run
  const { polls, writes: rows } = clientActivity(timeline, trace)
  const reads = polls.filter(({ data, event }) => data.isFetched !== true && !isHarness(event.host))
  if (reads.length === 0 || finding.anomaly === 'no-progress') return undefined
  const inputs = (run.inputs ?? []).flatMap(({ id, record }): Input[] => (record ? [{ id: String(id), record }] : []))
  const inputAt = (partition: string, offset: number): Input | undefined =>
    inputs.find(({ record }) => record.partition === partition && record.offset === offset)
  const [given] = finding.records ?? []
  const named = given ? { partition: given.key, offset: given.offset } : findSubject(finding, rows, timeline)?.record
  const input = named ? inputAt(named.partition, named.offset) : undefined
  const own = reads.filter(read => input !== undefined && containsRecord(read, input.record))
  if (input === undefined || own.length === 0) return undefined

  const received = new Map(inputs.map(one => [one, reads.filter(read => containsRecord(read, one.record))]))
  const idsOf = (request: UserRequest): string[] =>
    inputs
      .filter(one => received.get(one)!.some(read => read.index < request.index && isSameProcess(read, request)))
      .filter(one => isFor(request, one, run))
      .map(({ id }) => id)
  const requests = effectsOf(run).filter(isOfScript)
  const attempts = requests.map(request => attemptOf(request, idsOf(request), run))
  const copies = copiesOf(input.id, input.record, timeline)
  const writes = requests
    .filter((one, at) => isWrite(one) && attempts[at]!.ids.includes(input.id))
    .map(one => writeOf(one, copies, run))
  const activity: RecordActivity = {
    name: `record ${input.id}`,
    id: input.id,
    record: input.record,
    reads: own,
    writes,
    missedSinksText: '',
    otherWrites: [],
    isReportedSink: () => true,
    queries: [],
  }
  return { ...run, activity, reads, attempts, textOf: () => undefined, idAt: (...record) => inputAt(...record)?.id }
}

const isOfScript = (effect: Effect): effect is UserRequest =>
  isRequest(effect) && effect.attempt === undefined && !isHarness(effect.event.host)

const rowOf = ({ given }: UserRequest): string | undefined => /^(?:get|put|delete) (\S+)/.exec(given)?.[1]

/** The ids of a workload are small numbers, which may also be offsets or amounts. So they count only as ids. */
function isFor(request: UserRequest, { id, record }: Input, { timeline }: ServiceRun): boolean {
  const row = request.send === undefined ? rowOf(request) : undefined
  if (row === undefined)
    return request.send !== undefined && matchScore(request.given.replaceAll("'", ''), id) === ID_MATCH
  const named = parsePartitionOffset(row, timeline)
  if (named !== null) return named.partition === record.partition && named.offset === record.offset
  return isRowOf(row, id)
}

function attemptOf(request: UserRequest, ids: readonly string[], { timeline }: ServiceRun): Attempt {
  const { index, event, incarnation, kind, given, writes, ended, error, send, shape } = request
  return {
    index,
    event,
    incarnation,
    kind,
    detail: send === undefined ? given : `to ${send.target}, ${given}`,
    sink: writes.at(-1) ?? '',
    template: shape,
    contents: [given],
    isWrite: writes.length > 0,
    ids,
    end: ended === undefined ? undefined : { index: ended, event: timeline.events[ended]! },
    result: undefined,
    error,
    isRefused: false,
    isInjected: false,
  }
}

function writeOf(request: UserRequest, copies: readonly StoredCopy[], { timeline }: ServiceRun): ServiceWrite {
  const { index, event, shape, writes, outcome, send, ended } = request
  // An append that has waited for the transaction coordinator does not lead back to its request, but the result does.
  const end = timeline.events[ended ?? -1]
  const result = end?.code === 'call-ended' ? end.fields.result : ''
  const returned = copies.find(one => one.outcome === 'stored' && result === `${one.partition}: ${one.offset}`)
  const stored = outcome === 'done' ? send?.action?.records[0] : returned
  return { index, event, template: shape, sink: writes[0]!, isDone: outcome === 'done' || stored !== undefined }
}

/**
 * A script that seeks, looks its records up or commits offsets in its transactions already guards against repeats. It
 * has another mistake, and the advice would name what it does.
 */
export function holdsForScripts({ code }: Cause, { activity, attempts, timeline, trace }: DetectorContext): boolean {
  if (!REPEATS.has(code)) return true
  const { id, record } = activity!
  const seeks = observedEvents('call-begun', 'call', timeline, trace).some(({ data }) => data.call.startsWith('seek'))
  const looksUp = attempts.some(({ isWrite: writes, ids }) => !writes && ids.includes(id))
  const isTransactional = requestedCommits(timeline, trace).some(
    ({ data }) =>
      data.transactionalId !== null &&
      data.offsets.some(one => partitionName(one.topic, one.partition) === record.partition),
  )
  return !seeks && !looksUp && !isTransactional
}

const REPEATS: ReadonlySet<CauseCode> = new Set(['not-idempotent', 'never-commits', 'commit-off-by-one'])
