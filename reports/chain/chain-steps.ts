/** Turns a chain into the steps of a story, in the order of time. Adjacent events may share a step. */
import { groupBy } from '../../src/base/group-by.ts'
import { count, duration, listed } from '../../src/base/words.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import { offsets } from '../trace/words/phrases.ts'
import { lastCopyStoryStep } from '../story/leader-appends.ts'
import { commitAfter, commitFact, commitText } from '../story/service-commits.ts'
import type { ServiceRun } from '../story/service-run.ts'
import type { StoryStep } from '../story/story.ts'
import { isSameProcess, processOf } from '../story/observed-events.ts'
import type { EffectChain, ChosenLink } from './chain.ts'
import { type Clause, clauseAt, withSentence } from './clause.ts'
import { type Fetch, isAcknowledged, isLate, isSentAgain, isWrite, LATE_US, type UserRequest } from './effects.ts'
import { endClauses, faultClauses } from './fault-clauses.ts'
import { isDiscarded, lateStartOf } from './positions.ts'
import { brokerText, requestText } from './request-texts.ts'
import { hasTimedOut } from './timeouts.ts'
import { isDirect, isSameWrite } from './trails.ts'

/** A longer chain loses its earliest reads first, and then its earliest other steps. */
const MAX_STEPS = 18

/**
 * @param ofOrigins the beginnings and ends of the operations or inputs
 * @param decisive the index of the event at which the mistake takes effect
 */
export function chainStorySteps(chain: EffectChain, ofOrigins: readonly Clause[], run: ServiceRun, decisive?: number) {
  const effects = [...effectClauses(chain, run), ...commitClauses(chain, run), ...startClauses(chain, run)]
  const own = [...ofOrigins, ...effects]
  const ends = endClauses(own, run)
  const touching = faultClauses(own, chain, run).filter(({ at }) => ends.every(end => end.at !== at))
  const clauses = [...own, ...ends, ...touching].sort((a, b) => a.at - b.at)
  const faults = run.timeline.events.flatMap(({ kind }, index) => (kind === 'fault' ? index : []))
  const joined: Clause[] = []
  for (const clause of clauses) {
    const previous = joined.at(-1)
    const isNext = previous !== undefined && !faults.some(index => index > previous.at && index < clause.at)
    const step = isNext ? clause.joinedTo?.(previous) : undefined
    const isDecisive =
      (decisive !== undefined && clause.step.event === decisive) ||
      (step !== undefined && previous!.step.isDecisive === true)
    if (step !== undefined) joined.pop()
    joined.push({ ...clause, step: { ...(step ?? clause.step), ...(isDecisive && { isDecisive }) } })
  }
  const marked = joined.find(({ step }) => step.isDecisive)
  const spare = joined.slice(0, -1).filter(one => one !== marked && one.step.code !== 'event')
  const isRead = ({ step }: Clause): boolean => step.code === 'row-read'
  const surplus = [...spare.filter(isRead), ...spare.filter(one => !isRead(one))].slice(
    0,
    Math.max(0, joined.length - MAX_STEPS),
  )
  return joined.flatMap((clause): StoryStep[] => {
    const { isDecisive: _, ...step } = clause.step
    return surplus.includes(clause)
      ? []
      : [{ ...step, isOnChain: true, ...(clause === marked && { isDecisive: true }) }]
  })
}

function effectClauses(chain: EffectChain, run: ServiceRun): Clause[] {
  const byEffect = [...groupBy(chain.links, ({ effect }) => effect).values()]
  // A loop may repeat a request or a fetch hundreds of times. The first and the last time show what happens.
  const repeats = groupBy(byEffect, links => `${processOf(links[0]!.effect)} ${summaryOf(links)}`)
  return [...repeats.values()].flatMap(all =>
    (all.length > 2 ? [all[0]!, all.at(-1)!] : all).flatMap((links, nth) => {
      const { effect } = links[0]!
      const times = nth > 0 && all.length > 2 ? ` (${all.length} times in all)` : ''
      return effect.kind === 'fetch'
        ? fetchClause(effect, links, times, chain, run)
        : requestClauses(effect, links, times, chain, run)
    }),
  )
}

function summaryOf(links: readonly ChosenLink[]): string {
  const { effect } = links[0]!
  if (effect.kind === 'fetch') return `${effect.partition} ${links.flatMap(link => link.offsets)}`
  return `${effect.shape} ${effect.given} ${effect.got} ${effect.error} ${effect.outcome}`
}

/** Returns a phrase such as `add 1 and add 2`. */
function originsText(links: readonly ChosenLink[]): string {
  const names = [...new Set(links.flatMap(({ trail }) => trail?.origin.name ?? []))]
  return names.length > 3 ? `${names.slice(0, 2).join(', ')} and ${count(names.length - 2, 'other')}` : listed(names)
}

function fetchClause(
  fetch: Fetch,
  links: readonly ChosenLink[],
  times: string,
  chain: EffectChain,
  run: ServiceRun,
): Clause {
  const earlier = chain.links.filter(
    ({ effect, offsets: held }) =>
      effect.kind === 'fetch' &&
      effect.index < fetch.index &&
      effect.partition === fetch.partition &&
      links.some(link => link.offsets?.some(offset => held?.includes(offset))),
  )
  const isRepeat = earlier.some(({ effect }) => isSameProcess(effect, fetch))
  const late = isDiscarded(fetch, run) ? ', but has already lost that partition' : ''
  const sentence = (all: readonly ChosenLink[]): string => {
    const held = [...new Set(all.flatMap(link => link.offsets ?? []))].sort((a, b) => a - b)
    const where = held.length === 1 ? offsets(held[0]!, held[0]!) : `offsets ${listed(held.map(String))}`
    const [who, offsetsText] = [run.nameOf(fetch.event.host), `${where} of ${fetch.partition}`]
    return links[0]!.trail?.origin.operation === undefined
      ? `${who} reads ${originsText(all)}${earlier.length > 0 ? ' again' : ''}, at ${offsetsText}${times}.`
      : `${who} fetches ${offsetsText}${isRepeat ? ' again' : ''}, with ${originsText(all)}${late}${times}.`
  }
  const clause = clauseAt({ code: 'polled', isRepeat: earlier.length > 0 }, sentence(links), fetch)
  return {
    ...clause,
    effect: fetch,
    joinedTo({ effect, step }) {
      if (earlier.length > 0 || late !== '' || effect?.kind !== 'fetch' || effect.partition !== fetch.partition)
        return undefined
      const isJoined = ({ effect: one }: ChosenLink): boolean =>
        one.kind === 'fetch' &&
        one.partition === fetch.partition &&
        one.index >= step.event! &&
        one.index <= fetch.index
      return isSameProcess(effect, fetch) ? { ...step, text: sentence(chain.links.filter(isJoined)) } : undefined
    },
  }
}

function requestClauses(
  request: UserRequest,
  links: readonly ChosenLink[],
  times: string,
  chain: EffectChain,
  run: ServiceRun,
) {
  const { send, event } = request
  const who = run.nameOf(event.host)
  const { trail, value } = { ...links.find(link => link.value), trail: (links.find(isDirect) ?? links[0]!).trail }
  const operation = trail?.origin.operation
  const isOwn = links.some(isDirect)
  const isRepeat = chain.links.some(
    ({ effect, trail: other }) =>
      links.some(link => link.trail === other) &&
      effect.index < request.index &&
      isSameProcess(effect, request) &&
      isSameWrite(effect, request),
  )
  const what = send?.records.length === 1 ? 'record' : 'records'
  const verb = isRepeat && send ? `sends the same ${what} again` : requestText(request, value)
  const isUnstored = send !== undefined && send.action === undefined && !isAcknowledged(request)
  const but = isUnstored ? `, but ${request.error ? `gets ${request.error}` : 'no broker stores it'}` : ''
  const ran = chain.trails[0]?.origin.operation && run.timeline.events[request.ran ?? -1]
  const text = `${verb}${but}${times}.${ran ? serverText(request, ran) : ''}`
  const names = trail === undefined ? (request.attempt?.deliveries ?? []).map(({ input }) => input.name) : []
  const whose =
    names.length === 1
      ? `For ${names[0]}, `
      : trail === undefined || (isOwn && operation && chain.shown.includes(trail) && request.index < operation.until)
        ? ''
        : isOwn && operation && request.index > operation.until
          ? `After ${trail.origin.name} has returned, `
          : `For ${isOwn && operation ? trail.origin.name : originsText(links)}, `
  const subject = send?.retriedBy && isRepeat ? `${send.retriedBy} in ${who} retries by itself, and` : `${whose}${who}`
  const code = isWrite(request) ? 'written' : isAcknowledged(request) ? 'row-read' : 'query-failed'
  const { step } = clauseAt({ code }, `${subject} ${text}`, request)
  const clause = ran ? { step: { ...step, time: ran.time }, at: request.ran! } : { step, at: request.index }
  const sent: Clause = {
    ...clause,
    effect: request,
    trail: isOwn ? trail : undefined,
    joinedTo: previous =>
      previous.step.code === 'invoked' && previous.trail === trail && isOwn
        ? {
            ...clause.step,
            operation: previous.step.operation,
            text: `${previous.step.text.slice(0, -1)}, and ${text}`,
          }
        : undefined,
  }
  const thrown = operation === undefined ? [] : thrownClauses(request, run)
  return [sent, ...(send?.action === undefined ? [] : brokerClauses(request, sent, run)), ...thrown]
}

/** A retry in the user's code shows only by its requests, so the step says when there are none. */
function thrownClauses(request: UserRequest, run: ServiceRun): Clause[] {
  const { thrown, records } = request.send ?? {}
  if (thrown === undefined) return []
  const who = run.nameOf(request.event.host)
  const what = records!.length > 1 ? 'these records' : 'this record'
  const rest = isSentAgain(request, run) ? '' : ` No retry sends ${what} again.`
  const text = `The send of ${who} throws ${thrown.data.error.replace(/\.$/, '')}.${rest}`
  const { source } = request.event
  return [clauseAt({ code: 'query-failed' }, text, { ...thrown, event: { ...thrown.event, source } })]
}

function serverText({ event, ended }: UserRequest, { host, time }: TimelineEvent): string {
  if (time - event.time >= LATE_US) return ` It takes effect only now, ${duration(time - event.time)} after the call.`
  return ended === undefined ? ` ${host} has run it all the same.` : ''
}

function brokerClauses(request: UserRequest, sent: Clause, run: ServiceRun): Clause[] {
  const { timeline, nameOf } = run
  const action = request.send!.action!
  const who = nameOf(request.event.host)
  const sentence = `${brokerText(request, timeline)}${responseText(request, who, run)}.`
  const apart = sentence.replace(
    / (it|them)\b/,
    ` the ${request.send!.records.length > 1 ? 'batch' : 'record'} of ${who}`,
  )
  const appended: Clause = {
    ...clauseAt({ code: 'appended' }, apart, action),
    trail: sent.trail,
    joinedTo: ({ effect, step }) => (effect === request ? withSentence(step, sentence) : undefined),
  }
  if (action.fate !== 'lost') return [appended]
  const step = lastCopyStoryStep(action.records[0]!, 'No broker has the record any more.', timeline)
  return [appended, { step, at: step.event ?? timeline.events.findIndex(({ time }) => time >= step.time) }]
}

function responseText(request: UserRequest, who: string, run: ServiceRun): string {
  const { timeline } = run
  const { acks, fate } = request.send!.action!
  if (acks === 0) return ' (acks=0)'
  const but = hasTimedOut(request, run) ? ', but the send times out:' : ', but'
  if (!isAcknowledged(request)) return `${but} ${who} gets ${request.error ?? 'no response'}`
  if (acks === 1 && fate === 'lost') return ', and acknowledges it before any follower has it (acks=1)'
  const waited = timeline.events[request.ended!]!.time - request.event.time
  return isLate(request, timeline) ? `${but} ${who} gets the response only after ${duration(waited)}` : ''
}

/** A commit decides whether a record comes again. */
function commitClauses({ links }: EffectChain, { timeline, trace, nameOf, isReal }: ServiceRun): Clause[] {
  const fetches = links.filter(({ effect }) => effect.kind === 'fetch')
  const clauses = fetches.flatMap(({ effect, offsets: held = [], trail }): Clause[] => {
    const record = { partition: (effect as Fetch).partition, offset: held[0] ?? Infinity }
    const again = fetches.find(
      one =>
        one.effect.index > effect.index &&
        one.offsets?.[0] === held[0] &&
        one.trail === trail &&
        isSameProcess(one.effect, effect),
    )
    const commit = commitAfter(effect, record, timeline, trace, again?.effect.index)
    return [commit?.refusedBefore, commit].flatMap(one => {
      if (one === undefined) return []
      const how = one.data.source === null && isReal !== true ? ' automatically' : ''
      const { name, operation } = trail!.origin
      const whose = operation === undefined ? name : `the record of ${name}`
      const text = commitText(one, `offset ${one.offset} of ${record.partition}${how}`, whose)
      return clauseAt(commitFact(one, record), `${nameOf(one.event.host)} ${text}.`, one)
    })
  })
  return [...new Map(clauses.map(clause => [clause.at, clause])).values()]
}

function startClauses({ readers, shown }: EffectChain, run: ServiceRun): Clause[] {
  const starts = readers.flatMap(reader => shown.flatMap(writer => lateStartOf(reader, writer, run) ?? []))
  return starts.slice(0, 1).map(start => {
    const { record, offset, isAtEnd } = start
    const how = isAtEnd ? `begins at the end of ${record.partition},` : `reads ${record.partition} from`
    const text = `${run.nameOf(start.event.host)} ${how} offset ${offset}, and so skips offset ${record.offset}.`
    return clauseAt({ code: 'record-missed' }, text, start)
  })
}
