/** Shortens the story of a user's code. It folds repeats, then steps that are alike, and only then leaves any out. */
import { groupBy } from '../../src/base/group-by.ts'
import { shapeOf } from '../../src/base/text/text-shape.ts'
import { effectsOf, isRequest } from '../chain/effects.ts'
import type { Action, UserRun } from './action.ts'
import { injectedErrorsOf } from './fault-steps.ts'

/** A story is shortened beyond this many steps. It stays longer if the finding has more steps of its own. */
export const MAX_STORY_STEPS = 25
/** A selection is filled up to this length with the steps that are nearest to the marked ones. */
const FILLED_STEPS = 16

/** If a story is too long, the actions with the highest rank stay. */
export const Rank = {
  Context: 0,
  /** An error, or a handover between processes. */
  Trouble: 1,
  /** It may have led to the finding, as a fault that has hit the finding's process. */
  Related: 2,
  /** It belongs to an operation or a record that the finding names, and is never left out. */
  Own: 3,
  /** It is not even folded, because it proves a cause, for example. */
  Required: 4,
} as const

export interface RankedAction extends Action {
  readonly rank: number
}

export function shortened(all: readonly RankedAction[], run: UserRun): { shown: RankedAction[]; omitted: number } {
  const isOwn = ({ rank }: RankedAction): boolean => rank >= Rank.Own
  const repeats = groupsOf(all, ({ key, step }) => `${key ?? step.text} ${step.source}`, run)
  const whole = folded(all, repeats, count => `${count} times in all`)
  if (whole.length <= MAX_STORY_STEPS) return { shown: whole, omitted: 0 }

  const ownRepeats = new Set([...repeats.values()].filter(same => same.some(isOwn)))
  const likenessOf = likenessIn(run)
  const kindOf = (action: RankedAction): unknown => {
    const same = repeats.get(action)!
    return ownRepeats.has(same) ? same : likenessOf(action)
  }
  const alike = folded(all, groupsOf(all, kindOf, run), (count, [first, ...others]) =>
    others.every(one => repeats.get(one) === repeats.get(first!))
      ? `${count} times in all`
      : `the last of ${count} such steps`,
  )
  const chosen = new Set(alike.length <= MAX_STORY_STEPS ? alike : selected(alike))
  // Without its fault, an injected error would look like one of the code.
  const needed = new Set([...chosen].flatMap(({ events }) => injectedErrorsOf(events, run)))
  const shown = alike.filter(action => chosen.has(action) || needed.has(action.at))
  return { shown, omitted: alike.length - shown.length }
}

type Groups = ReadonlyMap<RankedAction, readonly RankedAction[]>

/** Maps each action to those with the same key. Each fault stays by itself. */
function groupsOf(all: readonly RankedAction[], keyOf: (action: RankedAction) => unknown, run: UserRun): Groups {
  const groups = groupBy(all, one => (run.timeline.events[one.at]?.kind === 'fault' ? one : keyOf(one)))
  return new Map([...groups.values()].flatMap(same => same.map(one => [one, same] as const)))
}

/** Steps are alike if one line does the same with the same outcome, for any value, instance or partition. */
function likenessIn(run: UserRun): (action: Action) => string {
  const { timeline, programs, history } = run
  const requests = new Map(effectsOf(run).flatMap(one => (isRequest(one) ? [[one.index, one] as const] : [])))
  return ({ step, events, isTrouble }) => {
    const event = timeline.events[step.event ?? -1]
    if (event === undefined) return step.text
    const request = events.map(index => requests.get(index)).find(one => one !== undefined)
    const { code, fields } = event
    const detail =
      code === 'service-wrote'
        ? shapeOf(fields.line)
        : code === 'service-threw'
          ? shapeOf(fields.error)
          : code === 'service-controls-fetch' || code === 'call-begun'
            ? fields.call
            : history[step.operation ?? -1]?.f
    const what = [step.code, code, detail, request?.shape, request?.outcome, isTrouble]
    return JSON.stringify([programs?.get(event.host), step.source, ...what])
  }
}

/**
 * Of a group of more than two actions, the first and the last stay, and those that are required. So does the last one
 * of each rank that gets a mark, because no action of another rank can stand for it.
 */
function folded(
  all: readonly RankedAction[],
  groups: Groups,
  noteOf: (count: number, same: readonly RankedAction[]) => string,
): RankedAction[] {
  return all.flatMap(action => {
    const same = groups.get(action)!
    if (same.length <= 2 || action === same[0]) return action
    if (action !== same.at(-1)) {
      const isLastOfRank = action.rank >= Rank.Related && action === same.findLast(({ rank }) => rank >= action.rank)
      return action.rank === Rank.Required || isLastOfRank ? action : []
    }
    const text = `${action.step.text.replace(/\.$/, '')} (${noteOf(same.length, same)}).`
    return { ...action, step: { ...action.step, text } }
  })
}

/** Keeps the finding's own actions, and adds those of the next ranks that are nearest to them. */
function selected(actions: readonly RankedAction[]): RankedAction[] {
  const marked = actions.flatMap(({ rank, step }, position) =>
    rank >= Rank.Related && step.time !== null ? position : [],
  )
  const distanceOf = (position: number): number =>
    marked.length === 0
      ? actions.length - position
      : marked.reduce((least, one) => Math.min(least, Math.abs(one - position)), Infinity)
  const order = actions
    .map(({ rank }, position) => ({ position, rank, distance: distanceOf(position) }))
    // An error far from all marked steps is about other input.
    .map(one =>
      one.rank === Rank.Trouble && marked.length > 0 && one.distance > FILLED_STEPS
        ? { ...one, rank: Rank.Context }
        : one,
    )
    .sort((a, b) => b.rank - a.rank || a.distance - b.distance || b.position - a.position)
  const own = actions.filter(({ rank }) => rank >= Rank.Own).length
  const room = Math.max(own, Math.min(MAX_STORY_STEPS - 1, Math.max(FILLED_STEPS, marked.length)))
  const kept = new Set(order.slice(0, room).map(({ position }) => position))
  // A read by another process makes no sense without the handover, however many steps the finding has.
  const isHandover = ({ rank, step }: RankedAction): boolean => rank >= Rank.Related && step.code === 'assigned'
  return actions.filter((action, position) => kept.has(position) || isHandover(action))
}
