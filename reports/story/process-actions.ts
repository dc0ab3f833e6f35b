/**
 * Describes all else that the user's processes do or suffer: errors, files, other calls of their clients, what a client library
 * does by itself, rebalances, signals, their ends, and the faults.
 */
import { KAFKA_CLIENT_LOG } from './service/service-failures.ts'
import { actionAt, actionOf, eventAction, short, type Action, type UserRun } from './action.ts'
import { checkerStorySteps } from './checker-steps.ts'
import { effectsOf, isRequest } from '../chain/effects.ts'
import { eventsAt } from './events-at.ts'
import { firstInputIn } from './request-actions.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { howEnded, isEndOfTrial } from './service/service-run.ts'
import {
  idsIn,
  isSameProcess,
  observedEvents,
  processOf,
  type EventOfProcess,
  type TracedEvent,
} from './observed-events.ts'
import { isHarness } from './host-names.ts'
import { isLoggedError } from '../../src/base/text/log-message.ts'
import { operationsIn } from '../chain/operations.ts'
import { partitionList, partitionNameOf } from '../trace/words/phrases.ts'
import type { DependencyFailure } from '../../src/simulator/api/observations/dependency.ts'
import type { EventCode } from '../trace/timeline/event-codes.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import { earlyDisconnects, fetchControlCalls, isNeverResumed } from './service/client-calls.ts'
import { FEW_FAULTS } from './fault-steps.ts'

/** These events are steps in the words of the timeline. */
const ALWAYS: ReadonlySet<EventCode> = new Set([
  'service-begins-at-end',
  'service-delivery-failed',
  'service-records-dropped',
  'service-records-resent',
  'service-send-threw',
  'client-truncation-detected',
  'client-renumbered',
])

/**
 * @param told the indices of the events that other actions tell
 * @param values the ids and values that the finding is about
 */
export function processActions(told: ReadonlySet<number>, values: readonly string[], run: UserRun): Action[] {
  const { events } = run.timeline
  const hosts = userHosts(run)
  const start = firstInputIn(run)
  // A plan that is not shrunk has hundreds of short delays and the like.
  const needsChoices =
    (run.isMinimal === true && run.plan.choices.mode === 'explicit') ||
    events.filter(({ code }) => code === 'random-choice').length <= FEW_FAULTS
  const own = events.flatMap((event, index): Action[] => {
    if (told.has(index)) return []
    const action = (isTrouble = false): Action[] => [{ ...eventAction(index, run), isTrouble }]
    if (event.code === 'random-choice') return [{ ...eventAction(index, run), isRoutine: !needsChoices }]
    if (event.kind === 'fault')
      return event.code === 'fault'
        ? [{ ...eventAction(index, run), events: [index, ...effectsOfFault(event, run)] }]
        : []
    if (event.code === 'offsets-removed') return action()
    if (event.code === 'dependency-failed') return isOfRequest(index, event.fields, run) ? [] : action(true)
    if (!hosts.has(event.host)) return []
    if (event.code === 'database-read' || event.code === 'database-written')
      return [eventAction(index, run, event.code === 'database-read' ? 'row-read' : 'written')]
    if (ALWAYS.has(event.code)) return action(event.kind === 'failed' || event.kind === 'retry')
    if (event.code === 'service-used-file') return [{ ...eventAction(index, run), isRoutine: index < start }]
    if (event.code === 'service-signalled')
      return isHitAt(event, run)
        ? []
        : [
            actionAt({ code: 'deploy' }, `${run.nameOf(event.host)} ${event.text}`, {
              index,
              event: { ...event, source: null },
            }),
          ]
    if (event.code === 'process-stopped') return endActions(index, run)
    if (event.code === 'client-position-reset') return resetActions({ index, event }, event.fields, run)
    if (event.code !== 'client-transaction') return []
    // A script's own calls show the beginning and the end of its transactions.
    const isImplied =
      event.kind !== 'failed' &&
      (index < start ||
        (event.fields.phase !== 'initialized' &&
          events.some(({ code, host }) => code === 'call-begun' && host === event.host)))
    if (isImplied) return []
    const code = event.fields.phase === 'initialized' ? 'producer-initialized' : 'event'
    return [
      {
        ...actionAt({ code }, `${run.nameOf(event.host)} ${event.text}`, { index, event }),
        isTrouble: event.kind === 'failed',
      },
    ]
  })
  // Only the finding knows of a consumer that has left its group because it polled too slowly, or of a topic's return.
  const steps = run.finding.steps.filter(({ event }) => event?.kind === 'mark' || event?.kind === 'topic-created')
  const ofFinding = checkerStorySteps({ ...run.finding, steps }, run).map(step => actionOf(step, run.timeline))
  return [
    ...own,
    ...ofFinding,
    ...callActions(told, start, run),
    ...controlActions(run),
    ...errorActions(values, run),
    ...groupActions(start, run),
  ]
}

const userHosts = ({ timeline, programs }: UserRun): ReadonlySet<string> =>
  new Set([
    ...(programs?.keys() ?? []),
    ...timeline.events.flatMap(({ code, host }) =>
      /^(?:service-|call-begun|client-polled)/.test(code) && !isHarness(host) ? host : [],
    ),
  ])

/** An injected error that hits no request, such as a refused connection, shows nowhere else. */
const isOfRequest = (index: number, { operation, client }: DependencyFailure, run: UserRun): boolean =>
  operation === 'call' ||
  effectsOf(run).some(
    one =>
      isRequest(one) &&
      one.event.host === client &&
      one.index < index &&
      index < (one.ended ?? (one.attempt?.isInjected ? Infinity : 0)),
  )

/** The step of a crash or a deploy already says that the process ends or gets SIGTERM. */
const isHitAt = ({ host, time }: TimelineEvent, { timeline: { events } }: UserRun): boolean =>
  eventsAt(events, time).some(
    at => events[at]!.code === 'fault' && events[at]!.kind === 'fault' && events[at]!.host === host,
  )

const effectsOfFault = ({ host, time }: TimelineEvent, { timeline: { events } }: UserRun): number[] =>
  eventsAt(events, time).filter(
    at =>
      events[at]!.host === host &&
      ['process-stopped', 'service-signalled', 'service-exited'].includes(events[at]!.code),
  )

function endActions(index: number, run: UserRun): Action[] {
  const { timeline, trace, nameOf } = run
  const event = timeline.events[index]!
  if (isEndOfTrial(index, run) || isHitAt(event, run)) return []
  const exit = observedEvents('service-exited', 'note', timeline, trace).find(
    one => one.event.host === event.host && one.event.time === event.time,
  )
  const ended = { index, event: { ...event, source: exit?.data.source ?? null } }
  const text = `${nameOf(event.host)} ${howEnded(event, trace)}`
  return [{ ...actionAt({ code: 'process-ended' }, text, ended, exit?.index), isTrouble: true }]
}

function resetActions(
  observed: Pick<EventOfProcess, 'index' | 'event'>,
  { reason, to, strategy, hasNoGroup, source }: ObservationOf<'client-position-reset'>,
  { nameOf }: UserRun,
): Action[] {
  const { index, event } = observed
  const why = reason === 'initial' && !hasNoGroup ? ', because its group has no committed offset' : ''
  const setting = strategy === undefined || reason === 'truncation' ? '' : ` (auto.offset.reset=${strategy})`
  const action = actionAt({ code: 'event' }, `${nameOf(event.host)} ${event.text}${why}${setting}`, {
    index,
    event: { ...event, source: source ?? event.source },
  })
  return [{ ...action, isRoutine: reason === 'initial' && to === 0 }]
}

/** Describes the calls that the script of a workload makes, other than its sends, polls and commits. */
function callActions(told: ReadonlySet<number>, start: number, { timeline, trace, nameOf }: UserRun): Action[] {
  const keyOf = (one: TracedEvent<'call-begun'> | TracedEvent<'call-ended'>): string =>
    `${processOf(one)} ${one.data.id}`
  const ends = new Map(
    (['call', 'failed'] as const)
      .flatMap(kind => observedEvents('call-ended', kind, timeline, trace))
      .map(end => [keyOf(end), end]),
  )
  const calls = observedEvents('call-begun', 'call', timeline, trace)
  const atStart = new Set(calls.filter(({ index }) => index < start).map(({ event }) => event.text))
  const actions = calls.flatMap((call): Action[] => {
    const end = ends.get(keyOf(call))
    ends.delete(keyOf(call))
    if (told.has(call.index)) return []
    const { error = null, result = '', definite = true } = end?.data ?? {}
    const failure = `, which fails with ${short(error ?? '')}${definite ? '' : ', and may still have taken effect'}`
    const outcome =
      end === undefined ? ', which never returns' : error !== null ? failure : result && ` → ${short(result)}`

    const action = actionAt(
      { code: 'client-call' },
      `${nameOf(call.event.host)} ${call.event.text}${outcome}`,
      call,
      end?.index,
    )
    const isTrouble = end === undefined || error !== null
    // A commit without a request has nothing to commit. What the other calls achieve has steps of its own.
    const isVain =
      /^(?:commit(?!Transaction)|close|shutDown|onPartitions|initTransactions|transaction|sql)/.test(call.data.call) ||
      (/^(?:subscribe|assign)/.test(call.data.call) && atStart.has(call.event.text))
    return [{ ...action, isTrouble, isRoutine: !isTrouble && isVain }]
  })
  // The timeline has no event for the beginning of a poll.
  const failedPolls = [...ends.values()].map(end => ({
    ...actionAt({ code: 'client-call' }, `In ${nameOf(end.event.host)}, ${end.event.text}`, end),
    isTrouble: true,
  }))
  return [...actions, ...failedPolls]
}

/** Describes the calls of pause(), resume(), seek() and disconnect(). */
function controlActions(run: UserRun): Action[] {
  const controls = fetchControlCalls(run).map(call => {
    const rest = isNeverResumed(call, run) ? ', and no `resume` follows' : ''
    return actionAt({ code: 'consumer-controlled' }, `${run.nameOf(call.event.host)} ${call.event.text}${rest}`, call)
  })
  return [...controls, ...earlyDisconnects(run).map(({ index }) => eventAction(index, run, 'consumer-controlled'))]
}

/** `console.error` prints the stack and the fields of an error on such lines. */
const CONTINUED = /^(?:\s|}$)/

/** Describes thrown errors, and the lines that are logged as errors, directly after one, or about the finding's input. */
function errorActions(values: readonly string[], run: UserRun): Action[] {
  const { timeline, trace } = run
  const failed = new Map<string, string>()
  const instantOf = ({ host, time }: TimelineEvent): string => `${host} ${time}`
  for (const one of effectsOf(run))
    if (isRequest(one) && one.error !== undefined && one.ended !== undefined)
      failed.set(instantOf(timeline.events[one.ended]!), one.error)
  // The step that ends an operation has its error.
  const outcomes = new Map(
    operationsIn(run).flatMap(({ end, completed }) => (end ? [[instantOf(end.event), String(completed?.error)]] : [])),
  )
  const thrown = observedEvents('service-threw', 'note', timeline, trace)
  const thrownAt = groupBy(thrown, ({ event }) => instantOf(event))
  const bare = (error: string): string => error.replace(/^\w+: /, '')
  // Numbers in a message are often times or counts of attempts.
  const withKey = (action: Action): Action => ({
    ...action,
    key: action.step.text.replace(/(?<![\w-])\d{1,6}(?!\d)/g, ''),
  })
  const exceptions = thrown.map(({ index, event, data }): Action => {
    const isShown = failed.get(instantOf(event))?.includes(bare(data.error)) === true
    const isOutcome = outcomes.get(instantOf(event))?.includes(bare(data.error)) === true
    return withKey({
      ...eventAction(index, run, 'logged'),
      isTrouble: true,
      isRoutine: isOutcome || (isShown && data.caughtBy === undefined),
    })
  })
  const ids = values.filter(value => idsIn(value).length > 0)
  const lines = observedEvents('service-wrote', 'note', timeline, trace).flatMap(({ index, event, data }, nth, all) => {
    const line = data.line.split('\n', 1)[0]!
    // kafkajs also logs the errors that it retries by itself.
    if (KAFKA_CLIENT_LOG.test(line) && !line.includes('Crash')) return []
    const isContinued = CONTINUED.test(line) && nth > 0 && instantOf(all[nth - 1]!.event) === instantOf(event)
    const isTrouble = !isContinued && (isLoggedError(line) || failed.has(instantOf(event)))
    if (!isTrouble && !ids.some(id => hasName(line, id))) return []
    const isRoutine = thrownAt.get(instantOf(event))?.some(one => line.includes(bare(one.data.error))) === true
    return withKey({ ...eventAction(index, run, 'logged'), isTrouble, isRoutine })
  })
  return [...exceptions, ...lines]
}

/** Describes how a partition that has been read passes to another process or is lost. */
function groupActions(start: number, run: UserRun): Action[] {
  const { timeline, trace, nameOf } = run
  const fetches = effectsOf(run).filter(one => one.kind === 'fetch')
  const read = new Set(fetches.map(({ partition }) => partition))
  const owners = new Map<string, TracedEvent<'client-rebalance'>>()
  return observedEvents('client-rebalance', 'group', timeline, trace).flatMap((change): Action[] => {
    const { index, event, data } = change
    const partitions = data.partitions.filter(one => read.has(partitionNameOf(one)))
    const keys = partitions.map(one => `${data.groupId} ${partitionNameOf(one)}`)
    const formers = keys.map(key => owners.get(key))
    const former = formers.find(one => one !== undefined && one.event.host !== event.host)
    for (const key of keys) owners.set(key, change)
    if (index < start || partitions.length === 0 || isHarness(event.host)) return []
    const who = nameOf(event.host)
    const list = partitionList(partitions)
    if (data.change === 'lost')
      return [{ ...actionAt({ code: 'revoked' }, `${who} learns that it has lost ${list}`, change), isTrouble: true }]
    if (data.change !== 'assigned') return []
    const next = fetches.find(
      one => one.index > index && isSameProcess(one, change) && event.about.includes(one.partition),
    )
    // A process that keeps its partition goes back to the committed offset.
    const goesBack = fetches.some(
      one =>
        one.index < index &&
        isSameProcess(one, change) &&
        one.partition === next?.partition &&
        one.lastOffset >= next.firstOffset,
    )
    if (former === undefined && !goesBack) return []
    // It may keep some of these partitions, and get others from a third process.
    const taken = partitions.filter((_, nth) => formers[nth]?.event.host === former?.event.host)
    const text = former
      ? `${who} takes over ${partitionList(taken)} from ${nameOf(former.event.host)}`
      : `${who} gets ${list} again in a rebalance`
    const action = actionAt({ code: 'assigned' }, text, { index, event: { ...event, source: null } })
    // It matters only if the new owner reads the partition.
    return [{ ...action, isRoutine: next === undefined }]
  })
}
