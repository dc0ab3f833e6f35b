/** Describes the statements, commands and HTTP calls of the user's code, each with its result. */
import {
  LATE_US,
  effectsOf,
  isAcknowledged,
  isOfSession,
  isRequest,
  isWrite,
  type UserRequest,
} from '../chain/effects.ts'
import { actionAt, itemsText, short, type Action, type UserRun } from './action.ts'
import { attemptLog } from './service/attempt-log.ts'
import { changesNothing, isCommit, rowsChanged, verbOf } from './service/service-queries.ts'
import { count, duration } from '../../src/base/text/words.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { heldRequestOf } from './held-request.ts'
import { isHarness } from './host-names.ts'
import { isSameProcess, observedEvents, processOf } from './observed-events.ts'
import { lostConnectionOf } from './service/lost-connections.ts'
import { operationsIn } from '../chain/operations.ts'
import { rowsIn } from '../chain/values.ts'
import type { ServiceRun } from './service/service-run.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'

/** The responses of the supported databases to a read that finds nothing. */
const NO_ROWS = /^(?:SELECT 0|0 (?:rows|documents)|nil|\[\])$/
/** HTTP clients add these by themselves. */
const USUAL_HEADER =
  /^(?:host|connection|accept[\w-]*|user-agent|content-(?:type|length)|sec-[\w-]+|transfer-encoding):/i
/** A request that an idle process makes at least this often comes from a timer. */
const MIN_POLLS = 3

/** @param values the ids and values that the finding is about */
export function requestActions(values: readonly string[], run: UserRun): Action[] {
  const requests = effectsOf(run).filter(
    (one): one is UserRequest => one.kind !== 'send' && isRequest(one) && !!one.attempt,
  )
  const { routine, ofTimers } = routineAmong(requests, run)
  return requests.flatMap((request, nth) => {
    const { event, ended, error, attempt } = request
    // That such a request gets no response is the doing of a later fault, which has a step of its own.
    const isHeld = heldRequestOf(event, run)?.lostAt !== undefined
    const what = request.kind === 'call' ? callText(request) : statementText(request, values, isHeld, run)
    const text = `${run.nameOf(event.host)} ${what}${isHeld ? '' : delayText(request, run)}`
    const code = isWrite(request) ? 'written' : isAcknowledged(request) ? 'row-read' : 'query-failed'
    const action: Action = {
      ...actionAt({ code }, text, request, ended),
      isRoutine: routine.has(request),
      isTrouble: !isAcknowledged(request),
      // A timer may put the time into each of its requests. Others may differ in a part that the text leaves out.
      key: ofTimers.has(request) ? `${event.host} ${request.shape} ${error ?? request.got}` : text + request.given,
    }
    const step = attempt!.query?.end ? { ...action.step, end: ended! } : action.step
    return [{ ...action, step }, ...executionActions(request, requests.slice(nth + 1, nth + OVERTAKERS), run)]
  })
}

/** So many later requests are searched for one that the database has run earlier. */
const OVERTAKERS = 20

/** A statement gets a second step if the database ran it after a later one, much later, or without a response. */
function executionActions(request: UserRequest, later: readonly UserRequest[], run: UserRun): Action[] {
  const { ran, error, ended, given, event: sent } = request
  const event = run.timeline.events[ran ?? -1]
  if (event?.code !== 'database-statement' || error !== undefined) return []
  const isSlow = event.time - sent.time >= LATE_US
  const isLate = isSlow || later.some(one => (one.ran ?? Infinity) < ran!)
  if (ended !== undefined && (!isLate || (isOfSession(request) && !isCommit(request.attempt!.query!)))) return []
  const when = isLate ? `only now, ${duration(event.time - sent.time)} after it was sent` : 'all the same'
  const text = `${event.host} runs the ${verbOf(request.attempt!.query!.data)} of ${run.nameOf(sent.host)} ${when} → ${short(event.fields.result)}`
  const action = actionAt({ code: 'event' }, text, { index: ran!, event }, request.index)
  return [{ ...action, isRoutine: ended === undefined ? !isWrite(request) : !isSlow, key: `${event.host} ${given}` }]
}

/** Says how long a response or the end of its connection has taken, or how long both were missing, if that is long. */
function delayText(request: UserRequest, run: ServiceRun): string {
  const { timeline, trace } = run
  const endedAt = (timeline.events[request.ended ?? -1] ?? lostConnectionOf(request.attempt!.query, run))?.time
  const stop = observedEvents('process-stopped', 'stopped', timeline, trace).find(one => isSameProcess(one, request))
  const waited = (endedAt ?? stop?.event.time ?? timeline.end) - request.event.time
  if (waited < LATE_US) return ''
  if (endedAt === undefined) return ` in ${duration(waited)}`
  // The server may have run the request long before, as when the process is paused.
  const ranAt = timeline.events[request.ran ?? -1]?.time ?? request.event.time
  const isResponseLate = isAcknowledged(request) && ranAt - request.event.time < LATE_US
  return isResponseLate ? ` (it gets the response after ${duration(waited)})` : ` (after ${duration(waited)})`
}

export function headersText(headers: readonly string[] = []): string {
  const own = headers.filter(line => !USUAL_HEADER.test(line))
  return own.length === 0 ? '' : ` [${short(own.join(', '))}]`
}

function callText({ attempt, given, got, error, ended }: UserRequest): string {
  const call = `calls ${attempt!.template} ${short(given)}${headersText(attempt!.headers)}`
  if (error === undefined && ended !== undefined) return `${call} → ${short(got)}`
  return `${call}, but gets ${error?.startsWith('status') === true && got !== '' ? short(got) : (error ?? 'no response')}`
}

function noResponseText({ attempt }: UserRequest, run: ServiceRun): string {
  const how = lostConnectionOf(attempt!.query, run)?.how
  if (how === undefined) return 'gets no response'
  // A real process sees only that its connection to the trial ends, and its runtime chooses the error.
  if (how === 'closed' || run.isReal === true) return 'gets no response before its connection ends'
  return `gets the error ${how === 'reset' ? 'ECONNRESET' : 'ETIMEDOUT'}`
}

function statementText(request: UserRequest, values: readonly string[], isHeld: boolean, run: ServiceRun): string {
  const { given, got, error, ended } = request
  const { query, transaction, outcome } = request.attempt!
  const statement = `runs \`${short(given)}\`${transaction ? ` in transaction ${transaction.number}` : ''}`
  if (error !== undefined) return `${statement}, but gets the error ${short(error)}`
  if (ended === undefined)
    return `${statement}, but ${isHeld ? 'the request is held up' : noResponseText(request, run)}`
  if (isOfSession(request) && given.toUpperCase().startsWith(got)) return statement
  const rows = got.includes('{') ? rowsIn(got) : []
  // The trace keeps only the first rows of a long result.
  const total = Number(/^\D*(\d+)/.exec(got.replace(/^INSERT 0|\{.*/gs, ''))?.[1] ?? 0)
  const result = rows.length === 0 ? short(got).replace(/^SELECT 0$/, 'no row') : itemsText(rows, values)
  if (!isWrite(request))
    return `${statement} → ${total > rows.length && rows.length > 0 ? `${total} rows: ` : ''}${result}`
  const changed = rowsChanged(query!) ?? (got.startsWith('INSERT ') ? total : undefined)
  if (changesNothing(query!))
    return `${statement}${changed === undefined ? ` → ${result}` : ''}, which changes ${changed === undefined ? 'nothing' : 'no row'}`
  const change = changed === undefined ? '' : `, which changes ${count(changed, 'row')}`
  const returned = changed === undefined || rows.length > 0 ? ` → ${result}` : ''
  return `${statement}${change}${returned}${outcome === undefined ? '' : `, but ${outcome}`}`
}

/** Finds the requests with which a process starts up or polls in vain, and the BEGIN that other steps imply. */
function routineAmong(requests: readonly UserRequest[], run: UserRun) {
  const start = firstInputIn(run)
  const operations = groupBy(operationsIn(run), ({ begin }) => processOf(begin))
  // Records without an id have no deliveries.
  const fetches = groupBy(
    effectsOf(run).filter(({ kind }) => kind === 'fetch'),
    processOf,
  )
  const delivering = new Set(attemptLog(run).deliveries.map(({ start }) => start.index))
  const hasJustFetched = (one: UserRequest): boolean => {
    const last = fetches.get(processOf(one))?.findLast(({ index }) => index < one.index)
    return last !== undefined && !delivering.has(last.index) && one.event.time - last.event.time < LATE_US
  }
  const isIdle = (one: UserRequest): boolean =>
    one.attempt!.deliveries.length === 0 &&
    !hasJustFetched(one) &&
    !operations.get(processOf(one))?.some(({ begin, until }) => begin.index < one.index && one.index < until)
  const anonymous = requests.filter(({ attempt }) => attempt!.ids.length === 0)
  const ofTimers = new Set(
    [...groupBy(anonymous, ({ shape }) => shape).values()]
      .filter(same => same.filter(isIdle).length >= MIN_POLLS)
      .flat(),
  )
  // A process that is started again repeats these requests. They matter only if it gets another result.
  const exchangeOf = ({ given, got }: UserRequest): string => `${given} ${got}`
  const atStart = new Set(requests.filter(({ index }) => index < start).map(exchangeOf))
  const isEmpty = ({ got, attempt }: UserRequest): boolean =>
    NO_ROWS.test(got) || (!!attempt!.query && changesNothing(attempt!.query))
  const routine = new Set(
    requests.filter(
      one =>
        isAcknowledged(one) && ((atStart.has(exchangeOf(one)) && isIdle(one)) || (ofTimers.has(one) && isEmpty(one))),
    ),
  )
  for (const [transaction, all] of groupBy(requests, ({ attempt }) => attempt!.transaction)) {
    const work = all.filter(one => !isOfSession(one))
    if (transaction === undefined || work.length === 0) continue
    const isVain = work.every(one => routine.has(one))
    for (const one of all.filter(isOfSession).filter(isAcknowledged)) {
      if (isVain || (one === all[0] && /^(?:BEGIN|MULTI|START TRANSACTION);?$/i.test(one.given))) routine.add(one)
      else routine.delete(one)
    }
  }
  return { routine, ofTimers }
}

/** Returns the index of the event with which the user's code first gets work. All before it is starting up. */
export function firstInputIn({ timeline }: ServiceRun): number {
  const isInput = ({ code, host }: TimelineEvent): boolean =>
    code === 'service-requested' || code === 'operation-recorded' || (code === 'client-polled' && !isHarness(host))
  return Math.max(0, timeline.events.findIndex(isInput))
}
