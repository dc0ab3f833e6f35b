/** The faults, random events and operations of a failing plan that its report tries to do without. */
import type { Timeline } from '../../reports/trace/timeline/timeline.ts'
import { type Element, elementsOf, isByItself, keepElements } from '../plan/shrink/elements.ts'
import type { Plan } from '../plan/plan.ts'
import { elementText } from './element-text.ts'
import type { TracedRun } from './failure-report.ts'

/** An element of the plan, and the plan without it. */
export interface Switchable {
  readonly kind: Element['kind']
  readonly text: string
  readonly planWithout: Plan
}

/**
 * Elements that are never left out: a plan cannot run without servers and partitions, and the `moment` of a fault (the
 * time at which it is due, from which other faults count) changes nothing by itself.
 */
const FIXED: ReadonlySet<Element['kind']> = new Set(['server', 'partition', 'moment'])
/** In a plan that was not shrunk, faults that began this long before the story may have led to it. */
const BEFORE_US = 2_000_000

/**
 * Those that explain most come first: faults of the story, other faults, random events, operations. Of a plan that was
 * not shrunk only the faults near the story, the latest first.
 */
export function switchables(run: Pick<TracedRun, 'plan' | 'timeline' | 'story' | 'result' | 'userCode'>): Switchable[] {
  const { plan, timeline, story } = run
  const elements = elementsOf(plan)
  const present = elements.filter(element => isByItself(plan, element) && !FIXED.has(element.kind))
  const isShrunk = plan.choices.mode === 'explicit'
  const told = new Set(story.map(({ time }) => time))
  const rankOf = (element: Element): number => {
    if (element.kind === 'operation') return 3
    if (element.kind !== 'fault') return 2
    return told.has(beginOf(element.id, timeline) ?? Number.NaN) ? 0 : 1
  }
  const candidates = isShrunk ? present : faultsNear(present, run)
  return candidates
    .sort((a, b) => rankOf(a) - rankOf(b))
    .flatMap(element => {
      const planWithout = without(plan, elements, element)
      return planWithout === undefined ? [] : [{ kind: element.kind, text: elementText(element, run), planWithout }]
    })
}

const beginOf = (fault: number, { faults }: Timeline): number | undefined => faults.find(({ id }) => id === fault)?.from

function faultsNear(
  elements: readonly Element[],
  { timeline, story }: Pick<TracedRun, 'timeline' | 'story'>,
): Element[] {
  const times = story.flatMap(({ time }) => (time === null ? [] : [time]))
  const from = Math.min(...times) - BEFORE_US
  const to = Math.max(...times)
  return elements
    .flatMap(element => {
      const begin = element.kind === 'fault' ? beginOf(element.id, timeline) : undefined
      return begin !== undefined && begin >= from && begin <= to ? [{ element, begin }] : []
    })
    .sort((a, b) => b.begin - a.begin)
    .map(({ element }) => element)
}

/** If a fault is left out, its moment stays, so that the faults that count from this time fire as before. */
function without(plan: Plan, elements: readonly Element[], left: Element): Plan | undefined {
  const kept = elements.map(element => {
    if (element === left) return false
    const isItsMoment = element.kind === 'moment' && left.kind === 'fault' && element.id === left.id
    return isItsMoment || isByItself(plan, element)
  })
  return keepElements(plan, elements, kept)
}
