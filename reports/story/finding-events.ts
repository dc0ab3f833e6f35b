/** Finds the events that a finding about the user's code concerns, and what the run lacks. */
import { attemptLog, type ServiceAttempt, type ServiceLog } from './service/attempt-log.ts'
import { attemptText, hasSucceeded } from './service/attempts.ts'
import { builtInEvidence, callEvidenceOf, serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { chainOf, type EffectChain, type FindingQuestion } from '../chain/chain.ts'
import { checkerStorySteps } from './checker-steps.ts'
import { clientActivity, idsIn, observedEvents, type EventOfProcess, isSameProcess } from './observed-events.ts'
import { commitAfter } from './service/service-commits.ts'
import { containsRecord, findSubject, type PartitionOffset } from './find-subject.ts'
import { effectsOf, type Fetch, isRequest, isWrite, mayHaveWritten, type UserRequest } from '../chain/effects.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { isHarness } from './host-names.ts'
import { fetchesOf, lateStartOf, storedRecords } from '../chain/positions.ts'
import { isStoredFor } from '../chain/trails.ts'
import { listed } from '../../src/base/text/words.ts'
import { operationOf } from '../chain/suite-question.ts'
import { partitionNameOf } from '../trace/words/phrases.ts'
import { removalOf, type FirstDifference } from './service/first-difference.ts'
import { removalsOf } from './cluster/removals.ts'
import { isInSink, reportedIds, reportsMissingResult, MAX_INPUTS, mostInputs, ownRecords } from './finding-fields.ts'
import { responseTo } from './service/api-calls.ts'
import { resultOf, surelyBelongsTo, tokensOf } from './service/compare-runs.ts'
import { serviceQuestion } from '../chain/service-question.ts'
import { short, type UserRun } from './action.ts'
import { untimedStep, type StoryStep } from './story.ts'
import { earlyDisconnects, fetchControlCalls, SHUTDOWN_US, storeFor } from './service/client-calls.ts'
import { rewindOf } from './service/rewinding-commit.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { requestedCommits } from './service/requested-commits.ts'
import { rowsIn, valuesIn } from '../chain/values.ts'
import { namingValues } from './service/row-match.ts'
import { mayResume, requestsWithKey, unrelatedOperations } from './user-findings.ts'

const REFERENCE = 'a serial run without faults'

export interface FindingEvents {
  /** The indices of the events. */
  readonly events: readonly number[]
  /** The event at which the failure shows first, if that is known without a cause. */
  readonly decisive?: number | undefined
  /** The ids and values that the finding is about. A long list of records or rows shows these. */
  readonly values: readonly string[]
  readonly late?: readonly LateRead[]
  /** The events of operations that the story follows, although nothing connects them with the finding. */
  readonly beside?: readonly number[]
}

/** A fetch that came only after a wrong result, with a sentence that says so. */
export interface LateRead {
  readonly index: number
  readonly text: string
}

export function findingEvents(question: FindingQuestion | undefined, run: UserRun): FindingEvents {
  const parts =
    question === undefined
      ? [ofCalls(run), ofInputs(run), ofRecords(run), ofRow(run), ofDifference(run), ofRewind(run), ofStall(run)]
      : [ofOperations(question, run), ofStall(run)]
  const named = checkerStorySteps(
    { ...run.finding, steps: run.finding.steps.filter(({ time }) => time === undefined) },
    run,
  )
  const events = [...parts.flatMap(one => one.events), ...named.flatMap(({ event }) => event ?? [])]
  const values = [...new Set(parts.flatMap(one => one.values))]
  const failedDeliveries = observedEvents('service-delivery-failed', 'failed', run.timeline, run.trace)
    .filter(({ data }) => idsIn(data.record).some(id => values.includes(id)))
    .map(({ index }) => index)
  return {
    events: [...events, ...groundsOf(new Set(events), run), ...failedDeliveries],
    decisive: parts.find(({ decisive }) => decisive !== undefined)?.decisive,
    values,
    late: parts.flatMap(({ late = [] }) => late),
    beside: parts.flatMap(({ beside = [] }) => beside),
  }
}

/** The rows that a transaction has read before one of these writes, and the statements that had written them. */
function groundsOf(events: ReadonlySet<number>, run: UserRun): number[] {
  const requests = effectsOf(run).filter(isRequest)
  const writes = requests.filter(one => events.has(one.index) && isWrite(one) && one.attempt?.transaction)
  const isGround = ({ index, attempt }: UserRequest): boolean =>
    writes.some(write => write.attempt!.transaction === attempt?.transaction && index < write.index)
  return requests
    .filter(one => one.writes.length === 0 && one.got.includes('{') && isGround(one))
    .flatMap(read => {
      const row = [...valuesIn(rowsIn(read.got)[0]!)]
      const write = requests.findLast(
        one => one.index < read.index && mayHaveWritten(one) && one.writes.some(read.reads),
      )
      return write && row.every(value => valuesIn(write.given).has(value)) ? [write.index, read.index] : read.index
    })
}

const NONE: FindingEvents = { events: [], values: [] }

/** A commit decides whether a record comes again. */
function commitsAfter(read: EventOfProcess, record: PartitionOffset, run: UserRun): number[] {
  const commit = commitAfter(read, record, run.timeline, run.trace)
  const store = commit && storeFor(commit, read, record, run)
  return [store?.index, commit?.refusedBefore?.toldAt, commit?.toldAt].filter(index => index !== undefined)
}

const eventsOfChain = ({ links }: Pick<EffectChain, 'links'>, run: UserRun, hasCommits = true): number[] =>
  links.flatMap(({ effect, offsets: [offset] = [] }) => [
    effect.index,
    ...(hasCommits && effect.kind === 'fetch' && offset !== undefined
      ? commitsAfter(effect, { partition: effect.partition, offset }, run)
      : []),
    ...(isRequest(effect)
      ? [effect.send?.thrown?.index ?? [], isWrite(effect) && effect.attempt?.transaction ? effect.settled : []].flat()
      : []),
  ])

function ofOperations(question: FindingQuestion, run: UserRun): FindingEvents {
  const chain = chainOf(question, run, run.causes?.[0]?.trails)
  const unrelated = unrelatedOperations(chain, run)
  const links = chain.links.filter(({ trail }) => !unrelated.includes(trail!))
  const operations = chain.shown.filter(trail => !unrelated.includes(trail)).map(operationOf)
  const starts = chain.readers.flatMap(reader =>
    chain.shown.flatMap(writer => lateStartOf(reader, writer, run)?.index ?? []),
  )
  const reader = chain.readers.at(-1) && operationOf(chain.readers.at(-1)!)
  // An input without an output could have come again until its offset was committed.
  const input =
    run.finding.anomaly === 'missing-output' ? operations.find(({ invoked }) => invoked.f === 'input') : undefined
  const commit =
    input &&
    requestedCommits(run.timeline, run.trace).find(
      one => one.index > input.begin.index && isSameProcess(one, input.begin) && one.data.source !== null,
    )
  return {
    events: [
      ...eventsOfChain({ links }, run, mayResume(run)),
      ...starts,
      ...earlierReads(chain, run),
      ...operations.flatMap(({ begin, end }) => [begin.index, end?.index ?? begin.index]),
    ],
    decisive: (commit ?? reader?.end ?? reader?.begin)?.index,
    values: chain.shown.flatMap(({ origin }) => origin.values),
    late: question.isStall ? [] : lateReads(chain, run),
    beside: eventsOfChain(chain, run, false),
  }
}

/** A process that reads records again may still hold those of its previous read, also if other operations sent them. */
function earlierReads({ links }: EffectChain, run: UserRun): number[] {
  const fetches = effectsOf(run).filter(one => one.kind === 'fetch')
  return links.flatMap(({ effect: again }) => {
    if (again.kind !== 'fetch') return []
    const isRepeated = (one: Fetch): boolean =>
      one.index < again.index &&
      one.partition === again.partition &&
      isSameProcess(one, again) &&
      again.firstOffset <= one.lastOffset
    return fetches.findLast(isRepeated)?.index ?? []
  })
}

/** The process of the wrong result may have read a record of another operation only after it had responded. */
function lateReads({ readers, shown }: EffectChain, run: UserRun): LateRead[] {
  const reader = readers.at(-1)
  if (reader === undefined || operationOf(reader).end === undefined) return []
  const { until } = operationOf(reader)
  return shown
    .filter(writer => writer !== reader && !isStoredFor([reader], writer.links))
    .flatMap(storedRecords)
    .flatMap(({ record, write }) => {
      const first = fetchesOf(reader, record.partition, run).find(fetch => fetch.hasBrought(record))
      if (write.index > until || first === undefined || first.index < until) return []
      const text = `This process had not read offset ${record.offset} when its ${reader.origin.name} returned.`
      return { index: first.index, text }
    })
}

const exchangeOf = (ids: readonly string[], { timeline, trace }: UserRun): number[] =>
  (['service-requested', 'service-responded'] as const)
    .flatMap(kind => observedEvents(kind, 'call', timeline, trace))
    .flatMap(({ index, data }) => (ids.includes(String(data.id)) ? index : []))

function ofCalls(run: UserRun): FindingEvents {
  const evidence = callEvidenceOf(run.finding)
  if (evidence === undefined) return NONE
  const ids = [...evidence.against, evidence.impossible].map(({ id }) => String(id))
  return { events: exchangeOf(ids, run), decisive: responseTo(evidence.id, run)?.index, values: [] }
}

function ofInputs(run: UserRun): FindingEvents {
  const { finding, timeline, trace } = run
  const question = callEvidenceOf(finding) ? undefined : serviceQuestion({ ...run, cause: run.causes?.[0]?.cause })
  const { stall, sameKeyAs, missed = [] } = serviceEvidence(finding)
  const first = attemptLog(run).attempts.find(
    ({ ids, sink }) => ids.includes(String(sameKeyAs)) && missed.some(one => isInSink(sink, one)),
  )
  const values = [
    ...(question?.named.flatMap(({ origin }) => origin.values) ?? []),
    ...(stall ? [String(stall.id)] : []),
  ]
  const chain = question && chainOf(question, run)
  // A library that has left a record out, or sent it twice, has done so within a send of the chain.
  const isInSend = ({ index, event }: EventOfProcess): boolean =>
    chain?.links.some(
      ({ effect }) => effect.kind === 'send' && effect.index < index && effect.event.host === event.host,
    ) === true
  const ofLibrary = [
    ...observedEvents('service-records-dropped', 'failed', timeline, trace),
    ...observedEvents('service-records-resent', 'retry', timeline, trace),
  ].filter(isInSend)
  return {
    events: [
      ...(chain ? eventsOfChain(chain, run) : []),
      ...exchangeOf(values, run),
      ...(first ? [first.index] : []),
      ...ofLibrary.map(({ index }) => index),
    ],
    values,
  }
}

/** Returns the records that the finding names, and those at which partitions are stuck. */
export function namedRecords({ finding, timeline, trace, inputs = [] }: UserRun): PartitionOffset[] {
  const { unread, limit } = builtInEvidence(finding)
  if (unread !== undefined) return unread.map(({ partition, offset }) => ({ partition, offset }))
  const { polls, writes } = clientActivity(timeline, trace)
  const subject =
    limit === undefined && ownRecords(finding).length < 2 ? findSubject(finding, writes, timeline) : undefined
  if (subject?.record) return [subject.record]
  const given = (finding.records ?? []).map(({ key, offset }) => ({ partition: key, offset }))
  if (given.length > 0 || finding.isBuiltIn || subject !== undefined) return given.slice(0, mostInputs(finding))
  // The finding names no input. Shrinking has left few, or else those that came again are the most likely.
  const all = inputs.flatMap(({ record }) => record ?? [])
  const isRepeated = (record: PartitionOffset): boolean =>
    polls.filter(poll => containsRecord(poll, record) && !isHarness(poll.event.host)).length > 1
  return (all.length <= MAX_INPUTS ? all : all.filter(isRepeated)).slice(0, MAX_INPUTS)
}

/** The reads and commits of the named records, and what the scripts of a workload did with their ids and rows. */
function ofRecords(run: UserRun): FindingEvents {
  const { finding, timeline, trace } = run
  const { polls, writes } = clientActivity(timeline, trace)
  const subject = finding.anomaly === 'no-progress' ? undefined : findSubject(finding, writes, timeline)
  const values = [subject?.id ?? [], subject?.row ?? []].flat()
  const ofScripts = effectsOf(run).filter(
    one => isRequest(one) && one.attempt === undefined && values.some(value => hasName(one.given, value)),
  )
  const reads = namedRecords(run).flatMap(record => {
    const own = polls.filter(poll => containsRecord(poll, record) && !isHarness(poll.event.host))
    if (own.length > 0)
      return own.flatMap(poll => [
        poll.index,
        ...commitsAfter(poll, record, run),
        ...requestsWithKey(poll, record, run),
      ])
    if (finding.records === undefined && !isOfInput(record, run)) return []
    // No process got the record, so one may have begun after it, or a broker may have removed it first.
    const resets = observedEvents('client-position-reset', 'polled', timeline, trace).filter(
      ({ data, event }) =>
        partitionNameOf(data) === record.partition && data.to > record.offset && !isHarness(event.host),
    )
    return [
      ...resets.map(({ index }) => index),
      ...removalsOf(record, timeline, trace)
        .slice(0, 1)
        .flatMap(({ event, how }) => (how === 'deleted' || how === 'compacted' ? event : [])),
    ]
  })
  return { events: [...reads, ...ofScripts.map(({ index }) => index)], values }
}

/** The requests that name the wrong row or the input by one of its values, or get that in their result. */
function ofRow(run: UserRun): FindingEvents {
  const values = namingValues(run)
  const hasRow = (text: string): boolean => values.some(value => hasName(text, value))
  const requests = observedEvents('service-requested', 'call', run.timeline, run.trace).filter(({ data }) =>
    hasRow(`${data.path} ${data.body}`),
  )
  const effects = effectsOf(run).filter(one => isRequest(one) && hasRow(`${one.given} ${one.got}`))
  return {
    events: [
      ...exchangeOf(
        requests.map(({ data }) => String(data.id)),
        run,
      ),
      ...effects.map(({ index }) => index),
    ],
    values,
  }
}

function ofRewind(run: UserRun): FindingEvents {
  const rewind = rewindOf(run.finding, run)
  return rewind === undefined ? NONE : { events: [rewind.highest, rewind.back], decisive: rewind.back, values: [] }
}

/** For each process, the last call that controls its consumer, and the last refusal since its last read. */
function ofStall(run: UserRun): FindingEvents {
  const { finding, timeline, trace } = run
  if (finding.anomaly !== 'no-progress') return NONE
  const { polls } = clientActivity(timeline, trace)
  const stops = observedEvents('process-stopped', 'stopped', timeline, trace)
  const refusals = observedEvents('service-refused', 'retry', timeline, trace).filter(
    one =>
      (stops.find(stop => isSameProcess(stop, one))?.event.time ?? timeline.end) - one.event.time >= SHUTDOWN_US &&
      !polls.some(poll => poll.index > one.index && poll.event.host === one.event.host),
  )
  const lastOfEach = (all: readonly EventOfProcess[]): number[] =>
    [...groupBy(all, ({ event }) => event.host).values()].map(own => own.at(-1)!.index)
  const calls = [...fetchControlCalls(run), ...earlyDisconnects(run)].sort((a, b) => a.index - b.index)
  return { events: [...lastOfEach(refusals), ...lastOfEach(calls)], values: [] }
}

function ofDifference(run: UserRun): FindingEvents {
  const { difference, finding } = run
  const [id] = reportsMissingResult(finding) ? reportedIds(finding) : []
  const deleted = id === undefined ? undefined : removalOf(id, run, difference?.comparison.reference)
  if (deleted !== undefined)
    return { events: [deleted.stored.index, deleted.removal.index], decisive: deleted.removal.index, values: [] }
  // The comparison counts writes, and would mistake a late retry for a duplicate.
  if (difference === undefined || finding.anomaly === 'out-of-order') return NONE
  const { kind, write, counterpart, reason, overwritten, delivery, input } = difference
  const own = kind === 'missing' ? writesLike(difference, attemptLog(run)).at(-1) : write
  const attempts = [
    own,
    kind === 'surplus' ? counterpart : undefined,
    reason?.attempt,
    reason?.racingWrite?.own,
    overwritten,
  ]
  return {
    events: [delivery?.start, ...attempts].flatMap(one => one?.index ?? []),
    decisive: (reason?.attempt ?? own)?.index,
    values: [input.id],
  }
}

/** The writes of a run that are of the same kind as the one that differs, and for the same record. */
const writesLike = ({ write, input: { id } }: FirstDifference, { attempts }: ServiceLog): ServiceAttempt[] =>
  attempts.filter(
    one =>
      one.isWrite &&
      one.writeKind === write.writeKind &&
      (one.ids.includes(id) || one.deliveries.some(({ input }) => input.id === id)),
  )

/** Returns a sentence for the step of this event, if the reference run has another result or other values there. */
export function referenceNote(event: number | null, { difference }: UserRun): string {
  if (difference?.kind === 'changed' && difference.write.index === event) {
    const [own = [], usual = []] = [difference.write, difference.counterpart!].map(({ contents }) =>
      tokensOf(contents.join()),
    )
    const changes = usual.flatMap((token, at) => (token === own[at] ? [] : `${token} instead of ${own[at]}`))
    return own.length === usual.length ? ` In ${REFERENCE}, it has ${short(listed(changes))}.` : ''
  }
  const { attempt, reference } = difference?.reason ?? {}
  if (attempt?.index !== event || reference === undefined || !hasSucceeded(attempt)) return ''
  // Within a batch, it may be the statement for another record.
  if (!surelyBelongsTo(attempt, difference!.input.id)) return ''
  const isChange = attempt.effect === 'none' && reference.isWrite && reference.effect === 'done'
  const result = short(
    resultOf(reference)
      .replace(/^SELECT 1 (?=\{)/, '')
      .replace(/^SELECT 0$/, 'no row'),
  )
  return ` In ${REFERENCE}, it ${isChange ? 'takes effect' : `returns ${result}`}.`
}

/** A finding may also name an output, which no process is meant to read. */
const isOfInput = ({ partition }: PartitionOffset, { inputs = [] }: UserRun): boolean =>
  inputs.some(({ record }) => record?.partition === partition)

/** Says what never happens: that no process reads a named record, or makes a write of the reference run. */
export function missingSteps(run: UserRun): StoryStep[] {
  const { difference, timeline, trace } = run
  const polls = clientActivity(timeline, trace).polls.filter(({ event }) => !isHarness(event.host))
  const unread = namedRecords(run).filter(
    record => isOfInput(record, run) && !polls.some(poll => containsRecord(poll, record)),
  )
  const where = listed(
    unread.slice(0, MAX_INPUTS).map(({ partition, offset }) => `offset ${offset} of ${partition}`),
    'or',
  )
  const steps = unread.length === 0 ? [] : [untimedStep({ code: 'record-missed' }, `No process reads ${where}.`)]
  // A write that the run lacks for one record may be part of its write for several.
  if (difference?.kind !== 'missing' || writesLike(difference, attemptLog(run)).length > 0) return steps
  const { write, input } = difference
  const what = write.query ? `runs \`${short(write.contents[0]!)}\`` : `makes the ${attemptText(write)}`
  const text = `No process ${what} for ${input.name}. In ${REFERENCE}, one does.`
  return [...steps, { ...untimedStep({ code: 'not-written' }, text), source: write.event.source }]
}
