/**
 * Builds the story of a user's code, be it a service, a module or the scripts of a workload. The story has all that the
 * code did, with the results, and the faults. It marks the steps that concern the finding, and the faults that a run
 * has shown to be needed.
 */
import { count } from '../../src/base/text/words.ts'
import { LATE_US } from '../chain/effects.ts'
import { actionOf, eventAction, type Action, type UserRun } from './action.ts'
import { exchangeActions, joinedToInvocation, operationActions } from './operation-actions.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import { findingEvents, type LateRead, missingSteps, referenceNote } from './finding-events.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { processActions } from './process-actions.ts'
import { recordActions } from './record-actions.ts'
import { requestActions } from './request-actions.ts'
import { sendCallActions } from './send-calls.ts'
import { sentStorySteps } from './input-steps.ts'
import { untimedStep, withoutRepeats, type StoryStep } from './story.ts'
import type { FindingQuestion } from '../chain/chain.ts'
import { FEW_FAULTS, isFaultStep, isNeededFault, isOnUnusedPath } from './fault-steps.ts'
import { Rank, type RankedAction, shortened } from './shorten-story.ts'

/** With these steps, work passes to another process, or a consumer stops or moves. They rank as high as errors. */
const HANDOVER_CODES: ReadonlySet<StoryStep['code']> = new Set([
  'assigned',
  'deploy',
  'producer-initialized',
  'consumer-controlled',
])

export function userStory(question: FindingQuestion | undefined, run: UserRun): StoryStep[] {
  const { timeline, finding, causes = [] } = run
  const found = findingEvents(question, run)
  const proof = causes.flatMap(one => one.proof)
  const actions = actionsOf(question, found.values, run)
  // Any event can prove a cause, also one that would otherwise have no step.
  const told = new Set(actions.flatMap(({ events }) => events))
  const untold = [...new Set([...proof, ...found.events])].filter(
    index => !told.has(index) && timeline.events[index] !== undefined,
  )
  const all = [...actions, ...untold.map(index => eventAction(index, run))].sort((a, b) =>
    a.at === b.at ? 0 : a.at - b.at,
  )

  const decisive = causes[0]?.steps?.some(({ isDecisive }) => isDecisive) ? undefined : (proof[0] ?? found.decisive)
  const required = new Set([...proof, decisive])
  const marked = new Set(found.events)
  const beside = new Set(found.beside)
  const isStall = finding.anomaly === 'no-progress'
  const ranked = all.map((action): RankedAction => {
    const { events, step, isTrouble = false, isRoutine = false } = action
    if (step.isOnChain || events.some(index => required.has(index))) return { ...action, rank: Rank.Required }
    if (events.some(index => marked.has(index))) return { ...action, rank: Rank.Own }
    if (isRoutine) return { ...action, rank: Rank.Context }
    // Any error may be what keeps a service from making progress.
    if (isStall && question === undefined && isTrouble) return { ...action, rank: Rank.Related }
    const isPreferred = isTrouble || HANDOVER_CODES.has(step.code) || events.some(index => beside.has(index))
    return { ...action, rank: isPreferred ? Rank.Trouble : Rank.Context }
  })
  // What follows a wrong result cannot have led to it, except for a step that should have come before.
  const late = found.late ?? []
  const end =
    question === undefined || isStall
      ? Infinity
      : Math.max(
          found.decisive ?? Infinity,
          found.events.reduce((last, index) => Math.max(last, index), 0),
        )
  const kept = withFaults(ranked, run)
    .map(action => withLateRead(action, late))
    .filter(({ rank, isRoutine, at }) => rank >= Rank.Related || (!isRoutine && at <= end))
  const { shown, omitted } = shortened(joined(kept, run), run)

  const chosen = decisiveAmong(shown, decisive)
  const steps = shown.map((action): StoryStep => {
    const { isDecisive: _, isOnChain: __, ...step } = action.step
    const isOnChain = isFaultStep(step, timeline)
      ? isNeededFault(step, run)
      : action.rank >= Rank.Related || action === chosen
    return {
      ...step,
      text: step.text + referenceNote(step.event, run),
      told: action.events,
      ...(isOnChain && { isOnChain }),
      ...(action === chosen && { isDecisive: true }),
    }
  })
  const rest = `This list leaves out ${count(omitted, 'step')} before, between or after those above.`
  return omitted === 0 ? steps : [...steps, untimedStep({ code: 'left-out' }, rest)]
}

function withLateRead(action: RankedAction, late: readonly LateRead[]): RankedAction {
  const read = late.find(({ index }) => action.events.includes(index))
  if (read === undefined) return action
  return { ...action, rank: Rank.Required, step: { ...action.step, text: `${action.step.text} ${read.text}` } }
}

function actionsOf(question: FindingQuestion | undefined, values: readonly string[], run: UserRun): Action[] {
  const { timeline, causes = [] } = run
  const own = [
    ...requestActions(values, run),
    ...recordActions(values, run),
    ...sendCallActions(run),
    ...operationActions(question, run),
    ...exchangeActions(run),
  ]
  const actions = [...own, ...processActions(new Set(own.flatMap(({ events }) => events)), values, run)]
  // A cause has steps of its own for what Kafka did to a record.
  const told = new Set(actions.flatMap(({ events }) => events))
  const ofKafka = withoutRepeats(causes.flatMap(({ steps = [] }) => steps))
  const isTold = ({ event }: StoryStep): boolean => event !== null && told.has(event)
  const withFlags = (action: Action): Action => {
    const same =
      ofKafka.find(({ event }) => event !== null && action.events.at(-1) === event) ??
      ofKafka.find(({ event }) => event === action.at)
    return same === undefined
      ? action
      : { ...action, step: { ...action.step, isOnChain: true, ...(same.isDecisive && { isDecisive: true }) } }
  }
  const others = [...sentStorySteps(run), ...ofKafka.filter(step => !isTold(step)), ...missingSteps(run)]
  return [...others.map(step => actionOf({ ...step, isOnChain: true }, timeline)), ...actions.map(withFlags)]
}

/**
 * Ranks the faults. Of a plan that is not shrunk, those count that hit a process, or a server for which it was waiting,
 * between its marked steps. So do the end of such a process, the error on which it acts, the rebalance after which it
 * reads, and the new epoch with which it sends.
 */
function withFaults(actions: readonly RankedAction[], run: UserRun): RankedAction[] {
  const { timeline, isMinimal } = run
  const { events } = timeline
  const marked = actions.filter(({ rank, at }) => rank >= Rank.Related && events[at] !== undefined)
  const byHost = groupBy(marked, ({ at }) => events[at]!.host)
  const lastAt = marked.at(-1)?.at ?? -1
  const isFault = ({ at, isRoutine }: Action): boolean =>
    !isRoutine && (events[at]?.kind === 'fault' || events[at]?.code === 'random-choice')
  const hasFew = actions.filter(isFault).length <= FEW_FAULTS
  const needsAll = isMinimal === true || hasFew
  const isVain = ({ at, step }: Action): boolean =>
    !hasFew && isOnUnusedPath(events[at]!, run) && !isNeededFault(step, run)
  const isBetween = (host: string, at: number): boolean => (byHost.get(host)?.[0]?.at ?? Infinity) < at && at < lastAt
  const hasJustActed = (host: string, at: number): boolean =>
    byHost.get(host)?.some(one => one.at < at && events[at]!.time - one.step.time! < LATE_US) === true
  const hasHit = (at: number): boolean => {
    const { host, involved, time } = events[at]!
    const until = timeline.faults.find(({ id, from }) => id === faultBegunIn(events[at]!) && from === time)?.to ?? time
    const clients = [host, ...involved].filter(one => one.startsWith('client'))
    const isAffected = ({ at: begin, step, isTrouble }: Action): boolean =>
      isTrouble === true &&
      (clients.length === 0 || clients.includes(events[begin]!.host)) &&
      step.time! <= until &&
      time <= (events[step.end ?? -1]?.time ?? step.time! + LATE_US)
    return clients.some(client => isBetween(client, at) || hasJustActed(client, at)) || marked.some(isAffected)
  }
  const hasLedOn = ({ at, step: { code, time }, isTrouble }: Action): boolean => {
    const host = events[at]?.host ?? ''
    const next = byHost.get(host)?.find(one => one.at > at)
    if (code === 'process-ended') return isBetween(host, at) || hasJustActed(host, at)
    if (code === 'assigned')
      return next?.step.code === 'polled' && marked.some(one => one.at < at && one.step.code === 'polled')
    if (code === 'logged') return isTrouble === true && next?.step.time === time
    if (code !== 'producer-initialized' || next?.step.code !== 'written' || !isBetween(host, at)) return false
    return !actions.some(
      one => one.step.code === code && at < one.at && one.at < next.at && events[one.at]!.host === host,
    )
  }
  return actions.map(action => {
    const { at, rank } = action
    if (isFault(action) && isVain(action)) return { ...action, isRoutine: true }
    if (isFault(action))
      return needsAll || hasHit(at)
        ? { ...action, rank: Math.max(rank, needsAll ? Rank.Required : Rank.Related) }
        : action
    return !action.isRoutine && hasLedOn(action) ? { ...action, rank: Math.max(rank, Rank.Related) } : action
  })
}

function joined(actions: readonly RankedAction[], run: UserRun): RankedAction[] {
  const all: RankedAction[] = []
  for (const action of actions) {
    const previous = all.at(-1)
    const step = previous && (action.joinedTo?.(previous) ?? joinedToInvocation(previous, action, run))
    if (step === undefined) all.push(action)
    else
      all[all.length - 1] = {
        ...action,
        step,
        key: undefined,
        events: [...previous!.events, ...action.events],
        rank: Math.max(previous!.rank, action.rank),
      }
  }
  return all
}

/** Without a cause or a wrong result, the last marked step that changes something is taken to be decisive. */
function decisiveAmong(actions: readonly RankedAction[], event: number | undefined): RankedAction | undefined {
  const timed = actions.filter(({ step }) => step.time !== null)
  const marked = timed.filter(({ rank }) => rank >= Rank.Related)
  return (
    timed.find(({ step }) => step.isDecisive) ??
    timed.find(({ step }) => step.event === event) ??
    timed.find(({ events }) => events.includes(event ?? -1)) ??
    marked.findLast(({ step, isTrouble }) => isTrouble === true || step.code === 'written') ??
    marked.findLast(({ step }) => step.code !== 'event') ??
    marked.at(-1) ??
    timed.at(-1)
  )
}
