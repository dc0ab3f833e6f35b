/** Describes the records that the user's code reads and sends, what the brokers do with them, and its offset commits. */
import {
  LATE_US,
  effectsOf,
  isAcknowledged,
  isLate,
  type Fetch,
  type UserRequest,
  isRequest,
} from '../chain/effects.ts'
import { actionAt, actionOf, itemsText, short, type Action, type UserRun } from './action.ts'
import { duration, listed } from '../../src/base/text/words.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { hasTimedOut } from '../chain/timeouts.ts'
import { isDiscarded } from '../chain/positions.ts'
import { isMistakenForDuplicate, type BrokerAction } from '../chain/sends.ts'
import { isRepeated, lastCopyStoryStep, leaderAppends, producerText } from './cluster/leader-appends.ts'
import { offsets, partitionNameOf } from '../trace/words/phrases.ts'
import { requestedCommits } from './service/requested-commits.ts'
import { withOutcome, type ServiceCommit } from './service/service-commits.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'

/** @param values the ids and values that the finding is about */
export const recordActions = (values: readonly string[], run: UserRun): Action[] => [
  ...readActions(values, run),
  ...effectsOf(run).flatMap(one => (one.kind === 'send' ? sendActions(one, values, run) : [])),
  ...lossActions(values, run),
  ...commitActions(run),
]

function readActions(values: readonly string[], run: UserRun): Action[] {
  const { timeline, inputs = [], nameOf, programs } = run
  const appends = groupBy(leaderAppends(timeline), ({ partition, offset }) => `${partition} ${offset}`)
  const ids = new Map(inputs.map(({ id, record }) => [`${record?.partition} ${record?.offset}`, id]))
  const isSuite = inputs.length === 0 && timeline.events.some(({ code }) => code === 'operation-recorded')
  const groups = Object.entries(timeline.groups)
  const groupsOf = (host: string): string =>
    groups.flatMap(([id, { members }]) => (Object.values(members).some(one => one.host === host) ? id : [])).join()
  const seen = new Set<string>()
  const phraseOf = (fetch: Fetch): string => {
    const { partition, firstOffset, lastOffset, event } = fetch
    const keys = Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth) => `${partition} ${firstOffset + nth}`)
    // After a truncation, several records have had one offset. A transaction marker has no text.
    const texts = keys.map(
      (key, nth) =>
        appends.get(key)?.findLast(one => one.batch.from <= event.time && fetch.hasBrought(one))?.text ??
        timeline.partitions[partition]?.records[firstOffset + nth],
    )
    // The clients of a suite each read all records, whereas the processes of a service share them within a group.
    const reader = isSuite ? event.host : `${programs?.get(event.host) ?? ''} ${groupsOf(event.host)}`
    const records = keys.flatMap((key, nth) => (texts[nth] === undefined ? [] : `${reader} ${key} ${texts[nth]}`))
    const repeats = records.filter(one => seen.has(one)).length
    for (const one of records) seen.add(one)
    const again = repeats === 0 ? '' : repeats === records.length ? ' again' : ` (${repeats} of them again)`
    const known = keys.flatMap(key => ids.get(key) ?? [])
    const named = known.length > MAX_NAMES ? known.filter(id => values.includes(String(id))).slice(0, MAX_NAMES) : known
    const names =
      named.length === 0
        ? ''
        : `, ${named.length < keys.length ? 'with ' : ''}record${named.length > 1 ? 's' : ''} ${listed(named.map(String))}`
    // A record need not contain its id.
    const own = texts.flatMap((text, nth) => (values.includes(String(ids.get(keys[nth]!))) ? (text ?? []) : []))
    const contents =
      records.length === 0
        ? ''
        : `: ${itemsText(
            texts.filter(text => text !== undefined),
            [...values, ...own],
          )}`
    const late = isDiscarded(fetch, run) ? ', but has already lost that partition' : ''
    return `${offsets(firstOffset, lastOffset)} of ${partition}${again}${names}${contents}${late}`
  }
  const fetches = effectsOf(run).filter(one => one.kind === 'fetch')
  return [...groupBy(fetches, ({ index }) => index).values()].map(own =>
    actionAt({ code: 'polled' }, `${nameOf(own[0]!.event.host)} reads ${own.map(phraseOf).join(', and ')}`, own[0]!),
  )
}

const MAX_NAMES = 3

function sendActions(request: UserRequest, values: readonly string[], run: UserRun): Action[] {
  const { timeline, nameOf } = run
  const { event, index, ended, error } = request
  const { records, target, action, retriedBy } = request.send!
  const who = nameOf(event.host)
  const what = `${itemsText(records, values)} to ${target}`
  const sends =
    retriedBy === undefined
      ? `${who} sends ${what}`
      : `${retriedBy} in ${who} retries by itself, and sends ${what} again`
  const sent = (rest: string, ...others: (number | undefined)[]): Action => {
    const own = actionAt({ code: 'written' }, sends + rest, request, ended, ...others)
    const step = { ...own.step, ...(ended !== undefined && { end: ended }) }
    return { ...own, step, isTrouble: error !== undefined, key: step.text + request.given }
  }
  const end = timeline.events[ended ?? -1]
  const offset =
    end?.code === 'service-stored'
      ? end.fields.firstOffset
      : end?.code === 'call-ended'
        ? /\d+$/.exec(end.fields.result)?.[0]
        : undefined
  if (action === undefined)
    return [
      sent(
        isAcknowledged(request)
          ? `, which is acknowledged${offset === undefined ? '' : ` at offset ${offset}`}`
          : `, but gets ${error ?? 'no response'}`,
      ),
    ]
  const response = responseText(request, who, run)
  const apart = actionAt(
    { code: 'appended' },
    brokerText(request, `the ${records.length > 1 ? 'batch' : 'record'} of ${who}`, timeline, ` of ${target}`) +
      response,
    action,
    index,
  )
  // The trace shows the retry of a workload's own producer only where a broker has accepted it.
  if (index === action.index)
    return [{ ...apart, step: { ...apart.step, text: `${apart.step.text} Its producer has retried it.` } }]
  const isInterrupted = timeline.events
    .slice(index, action.index)
    .some(({ kind, code, host }) => kind === 'fault' || (code === 'service-sent' && host !== event.host))
  return isInterrupted || action.event.time - event.time >= LATE_US
    ? [sent(''), apart]
    : [sent(`. ${brokerText(request, records.length > 1 ? 'them' : 'it', timeline)}${response}`, action.index)]
}

/** Shows where the last replica loses records that the user's code has sent. */
function lossActions(values: readonly string[], run: UserRun): Action[] {
  const lost = effectsOf(run)
    .filter(isRequest)
    .filter(({ send }) => send?.action?.fate === 'lost')
  const stepOf = (send: UserRequest, meaning = '') =>
    lastCopyStoryStep(send.send!.action!.records[0]!, meaning, run.timeline)
  return [...groupBy(lost, send => `${stepOf(send).time} ${stepOf(send).text}`).values()].map(sends => {
    const records = itemsText(
      sends.flatMap(({ send }) => send!.records),
      values,
    )
    const action = actionOf(stepOf(sends[0]!, `No broker has ${records} any more.`), run.timeline)
    return { ...action, events: [...action.events, ...sends.map(({ index }) => index)] }
  })
}

const TRANSACTIONS: Partial<Record<BrokerAction['fate'], string>> = {
  aborted: ', in a transaction that is aborted',
  open: ', in a transaction that is never committed',
}

/** Says what the leader did with a send that it has accepted. */
function brokerText(request: UserRequest, what: string, timeline: Timeline, partition = ''): string {
  const { event, records, fate } = request.send!.action!
  const first = records[0]!
  const where = offsets(first.offset, records.at(-1)!.offset) + partition
  // The sequence numbers show why an idempotent producer has not prevented a second copy.
  const producer = first.batch.producerId >= 0 && isRepeated(first, timeline) ? producerText(first) : ''
  if (fate !== 'duplicate') return `${event.host} appends ${what} at ${where}${producer}${TRANSACTIONS[fate] ?? ''}`
  const other = isMistakenForDuplicate(request) ? `, which has \`${short(first.text)}\`` : ''
  return `${event.host} takes ${what} for a duplicate of ${where}${producerText(first)}${other}, and appends nothing`
}

function responseText(request: UserRequest, who: string, run: UserRun): string {
  const { acks, fate } = request.send!.action!
  if (acks === 0) return ' (acks=0)'
  const isPrompt = isAcknowledged(request) && !isLate(request, run.timeline)
  const but = !isPrompt && hasTimedOut(request, run) ? ', but the send times out:' : ', but'
  if (!isAcknowledged(request)) return `${but} ${who} gets ${request.error ?? 'no response'}`
  if (acks === 1 && fate === 'lost') return ', and acknowledges it with acks=1'
  const waited = run.timeline.events[request.ended!]!.time - request.event.time
  return isPrompt ? '' : `${but} ${who} gets the response only after ${duration(waited)}`
}

function commitActions(run: UserRun): Action[] {
  const { timeline, trace, nameOf } = run
  // Only if other events have lines does a commit without one come from the library.
  const hasLines = effectsOf(run).some(({ event }) => event.source !== null)
  const fetches = groupBy(
    effectsOf(run).filter(one => one.kind === 'fetch'),
    ({ partition }) => partition,
  )
  const last = new Map<string, { readonly offset: number; readonly index: number }>()
  return requestedCommits(timeline, trace).flatMap(requested => {
    const { data, event } = requested
    if (data.offsets.length === 0) return []
    const commit = withOutcome(requested, partitionNameOf(data.offsets[0]!), timeline, trace)
    const { toldAt, ended } = commit
    if (toldAt === undefined) return []
    const all = listed(data.offsets.map(one => `offset ${one.offset} of ${partitionNameOf(one)}`))
    const text = `${nameOf(event.host)} ${commitText(commit, all + (hasLines && data.source === null ? ' automatically' : ''))}`
    const isDone = commit.isConfirmed || (commit.isStored && commit.mayHaveSucceeded && data.transactionalId === null)
    const fact = isDone
      ? ({
          code: 'committed',
          client: event.host,
          partition: partitionNameOf(data.offsets[0]!),
          offset: commit.offset,
        } as const)
      : ({ code: 'commit-requested' } as const)
    const told = { index: toldAt, event: { ...timeline.events[toldAt]!, source: data.source } }
    const action = actionAt(fact, text, told, ended)
    // A loop or a timer repeats its offsets while no records come, also those at which the consumer has begun.
    const isRepeat = (one: (typeof data.offsets)[number]): boolean => {
      const { offset = 0, index = -1 } = last.get(`${data.groupId} ${partitionNameOf(one)}`) ?? {}
      return (
        offset === one.offset &&
        !fetches.get(partitionNameOf(one))?.some(fetch => fetch.index > index && fetch.index < commit.index)
      )
    }
    const isRoutine = data.offsets.every(isRepeat) && (isDone || data.source === null)
    if (isDone)
      for (const one of data.offsets)
        last.set(`${data.groupId} ${partitionNameOf(one)}`, { offset: one.offset, index: commit.index })
    return {
      ...action,
      step: { ...action.step, ...(ended !== undefined && { end: ended }) },
      isRoutine,
      isTrouble: !isDone,
    }
  })
}

function commitText({ data, isConfirmed, isStored, error, isAborted }: ServiceCommit, what: string): string {
  const within = data.transactionalId === null ? '' : ' in a transaction'
  if (isConfirmed) return `commits ${what}${within}`
  if (error !== undefined) return `asks to commit ${what}${within}, but gets the error ${error}`
  if (within !== '')
    return `asks to commit ${what}${within}, ${isAborted ? 'but that fails' : 'and never learns how that ends'}`
  return isStored ? `commits ${what}, but gets no response` : `asks to commit ${what}, but gets no response`
}
