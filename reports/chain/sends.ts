/** Lists the sends of the user's processes, each with what the broker did with it. */
import { groupBy } from '../../src/base/group-by.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { crcOf } from '../../src/kafka/protocol/records/record-batch.ts'
import { sinkName } from '../../src/base/names/sink-name.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import { hasSucceeded } from '../story/service/attempts.ts'
import { type AppendedRecord, leaderAppends, topicOf } from '../story/cluster/leader-appends.ts'
import { outcomeOfAppend } from '../story/cluster/stored-copies.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from '../story/observed-events.ts'
import { type ObservedRun, attemptLog } from '../story/service/attempt-log.ts'
import type { UserRequest } from './effects.ts'

/** What a leader did with a batch. */
export interface BrokerAction {
  readonly index: number
  readonly event: TimelineEvent
  readonly partition: string
  /** The host of the producer. */
  readonly client: string
  /** The row of the trace at which the request was sent. */
  readonly row: number
  readonly acks: number
  /** The records that it appended. For a duplicate, those of the earlier batch with the same sequence number. */
  readonly records: readonly AppendedRecord[]
  readonly fate: 'stored' | 'lost' | 'aborted' | 'open' | 'duplicate'
}

export interface Send {
  /** The partition, or only the topic if no broker has got the request of a workload's producer. */
  readonly target: string
  readonly records: readonly string[]
  /** Undefined if no leader accepted the request. */
  readonly action: BrokerAction | undefined
  /** Set if the trace proves that the client library repeated the request within one call of the user's code. */
  readonly retriedBy?: string
  /** The exception with which the call of the user's code ended, if this was its last request and had no success. */
  readonly thrown?: TracedEvent<'service-send-threw'>
}

/** The text of a call shows at least this many letters and digits of a long record. */
const COMPARED = 24
/** The text of a record in a log ends with its headers, which that of a call lacks. */
const HEADERS = / \[[^[]*\]$/

export function sendsIn(run: ObservedRun): UserRequest[] {
  const actions = groupBy(brokerActions(run), ({ client }) => client)
  return [...sendsOfServices(run, actions), ...sendsOfScripts(run, actions)]
}

interface ProduceBody {
  readonly acks: number
  readonly topicData: readonly { readonly partitionData: readonly { readonly records: Uint8Array | null }[] }[]
}

/** Lists the batches in these Produce requests, each with its broker and its checksum. */
const batchesIn = (requests: readonly number[], { timeline, trace }: ObservedRun) =>
  requests.flatMap(message => {
    const sent = trace.at(timeline.messages.row[message]!)
    if (sent.type !== 'frame') return []
    return (sent.frame.body as ProduceBody).topicData
      .flatMap(({ partitionData }) => partitionData)
      .flatMap(({ records }) => (records ? { message, key: `${sent.to} ${crcOf(records, 0)}` } : []))
  })

function brokerActions(run: ObservedRun): BrokerAction[] {
  const { timeline, trace } = run
  const { events, messages } = timeline
  const isProduce = (message: number): boolean => messages.api[message] === messages.apis.indexOf('Produce') * 2
  let requests: ReadonlyMap<string, readonly { readonly message: number }[]> | undefined
  // A leader appends the first batch of a transaction only when the coordinator has confirmed the partition.
  const requestWith = (crc: number, { host, time }: TimelineEvent): number | undefined => {
    requests ??= groupBy(batchesIn([...Array(messages.length).keys()].filter(isProduce), run), ({ key }) => key)
    return requests
      .get(`${host} ${crc}`)
      ?.findLast(({ message }) => messages.arrivedAt[message]! >= 0 && messages.arrivedAt[message]! <= time)?.message
  }
  const batches = groupBy(leaderAppends(timeline), ({ partition, batch }) => `${partition} ${batch.firstOffset}`)
  return events.flatMap((event, index): BrokerAction[] => {
    if (event.code !== 'duplicate-batch' && (event.code !== 'log-append' || !event.fields.asLeader)) return []
    const { fields, time } = event
    const isVerified = fields.kind === 'log-append' && fields.batch.producerId >= 0 && !fields.batch.isControl
    const message = isProduce(event.message) ? event.message : isVerified && requestWith(fields.batch.crc, event)
    if (typeof message !== 'number') return []
    const partition = partitionName(fields.topic, fields.partition)
    const offset = fields.kind === 'log-append' ? fields.batch.baseOffset : fields.baseOffset
    // After a truncation, several batches have had this offset.
    const earlier = (batches.get(`${partition} ${offset}`) ?? []).filter(({ batch }) => batch.from <= time)
    const records = earlier.filter(({ batch }) => batch === earlier.at(-1)!.batch)
    const row = messages.row[message]!
    const request = trace.at(row)
    if (records.length === 0 || request.type !== 'frame') return []
    const { acks } = request.frame.body as ProduceBody
    const kept = outcomeOfAppend(records[0]!, timeline)
    const fate = fields.kind === 'duplicate-batch' ? 'duplicate' : kept
    return [{ index, event, partition, client: request.from, row, acks, records, fate }]
  })
}

type ActionsByHost = ReadonlyMap<string, readonly BrokerAction[]>

function sendsOfServices(run: ObservedRun, actions: ActionsByHost): UserRequest[] {
  const { timeline, trace } = run
  const attemptsByIndex = groupBy(attemptLog(run).attempts, ({ index }) => index)
  const retries = [
    ...observedEvents('service-retries-send', 'retry', timeline, trace).map(one => ({ ...one, by: one.data.software })),
    ...observedEvents('client-retry', 'retry', timeline, trace).map(one => ({ ...one, by: 'The client library' })),
  ]
  const exceptions = observedEvents('service-send-threw', 'retry', timeline, trace)
  const sent = observedEvents('service-sent', 'call', timeline, trace).flatMap(({ data, ...observed }) =>
    data.batches.map(({ topic, partition, records }, nth) => ({
      ...observed,
      target: partitionName(topic, partition),
      records,
      attempt: attemptsByIndex.get(observed.index)![nth]!,
    })),
  )
  return [...groupBy(sent, ({ event, target }) => `${event.host} ${target}`).values()].flatMap(own =>
    own.map(({ target, records, attempt, ...observed }, nth): UserRequest => {
      const until = own[nth + 1]?.event.row ?? Infinity
      const action = actions
        .get(observed.event.host)
        ?.find(({ partition, row }) => partition === target && row > observed.event.row && row < until)
      const first = own.findLast((one, at) => at < nth && one.records[0] === records[0] && isSameProcess(one, observed))
      // kafkajs reports a retry before its request, and the tap directly after it.
      const retry = retries.find(
        one => first && one.index > first.index + 1 && one.index <= observed.index + 1 && isSameProcess(one, observed),
      )
      const thrown = (hasSucceeded(attempt) ? [] : exceptions).find(
        one =>
          one.index > observed.index &&
          one.event.row < until &&
          isSameProcess(one, observed) &&
          one.data.partitions.includes(target),
      )
      const send = { target, records, action, ...(retry && { retriedBy: retry.by }), ...(thrown && { thrown }) }
      // An error names no request, so one that comes after the next send to the partition is taken to be of that send.
      const end = attempt.error === undefined || attempt.end!.event.row < until ? attempt.end : undefined
      return { ...requestOf(observed, send, attempt.sink), ended: end?.index, error: end && attempt.error, attempt }
    }),
  )
}

/** A workload's producer batches the records of several calls, so each record is matched to its call by its text. */
function sendsOfScripts({ timeline, trace }: ObservedRun, actions: ActionsByHost): UserRequest[] {
  const lettersOf = (text: string): string => text.replace(/[^\p{L}\p{N}]/gu, '').slice(0, COMPARED)
  const ends = (['call', 'failed'] as const).flatMap(kind => observedEvents('call-ended', kind, timeline, trace))
  const calls = observedEvents('call-begun', 'call', timeline, trace)
    .filter(({ data }) => data.call === 'send')
    .map(({ data: { id, given }, ...observed }) => {
      const [, target = '', text = ''] = /^(\S+), (.*)$/s.exec(given) ?? []
      return { ...observed, id, target, text, letters: lettersOf(text) }
    })
  return calls.flatMap(({ id, target, text, letters, ...observed }) => {
    const isAlike = (one: (typeof calls)[number]): boolean =>
      one.event.host === observed.event.host && one.target === target && one.letters === letters
    const until = calls.find(one => one.index > observed.index && isAlike(one))?.event.row ?? Infinity
    const own = (actions.get(observed.event.host) ?? []).flatMap(action => {
      const records = action.records.filter(record =>
        [record.text, record.text.replace(HEADERS, '')].some(one => lettersOf(one) === letters),
      )
      const isInTime = action.row > observed.event.row && action.row < until
      return isInTime && records.length > 0 && [action.partition, topicOf(action)].includes(target)
        ? { ...action, records }
        : []
    })
    const end = ends.find(one => one.data.id === id && isSameProcess(one, observed))
    return (own.length > 0 ? own : [undefined]).map((action, nth, all): UserRequest => {
      const records = [action?.records[0]!.text ?? text]
      const send = {
        target: action?.partition ?? target,
        records,
        action,
        ...(nth > 0 && { retriedBy: 'The producer' }),
      }
      const last = nth === all.length - 1 ? end : undefined
      const start =
        nth === 0
          ? observed
          : { ...observed, index: action!.index, event: { ...observed.event, time: action!.event.time } }
      const request = requestOf(start, send, sinkName('topic', action ? topicOf(action) : target))
      return { ...request, ended: last?.index, error: last?.data.error ?? undefined }
    })
  })
}

function requestOf(observed: EventOfProcess, send: Send, sink: string): Omit<UserRequest, 'ended' | 'error'> {
  const { action, records } = send
  return {
    ...observed,
    kind: 'send',
    shape: `${observed.event.source} ${sink}`,
    given: records.join(' '),
    got: '',
    writes: [sink],
    reads: () => false,
    settled: action?.index ?? observed.index,
    outcome: action?.fate === 'stored' ? 'done' : 'none',
    send,
  }
}

/** The records that the send has put into a log, even if they were lost or aborted later. */
export const appendedBy = ({ send }: UserRequest): readonly AppendedRecord[] =>
  send?.action === undefined || send.action.fate === 'duplicate' ? [] : send.action.records

/** Whether the broker skipped the batch as a duplicate, although the earlier batch had other records. */
export const isMistakenForDuplicate = ({ send }: UserRequest): boolean =>
  send?.action?.fate === 'duplicate' && !send.action.records.some(({ text }) => text === send.records[0])
