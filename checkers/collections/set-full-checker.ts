/**
 * `set-full`: follows every element over all reads (Jepsen's `checker/set-full`). An element is known from its
 * acknowledgement, or from the completion of the first read that contains it, whichever comes first. Then the order in
 * which reads begin decides:
 *
 *   stable      the last read without the element began before the last read with it
 *   lost        the last read without the element began after the element was known, and after the last read with it
 *   never-read  neither: no read shows whether the element is there
 *   stale       stable, but a read without the element began after the element was known; invalid with `linearizable`
 *
 * Unlike in Jepsen, an element is also lost if the final read of any process lacks it, which `SetHistory` defines.
 *
 * If no element is stable and no violation was found, the verdict is unknown. Unlike Jepsen's checker, this checker
 * finds elements that occur twice in one read (Jepsen's comparison is the wrong way round), reports elements that were
 * never added, and checks staleness by order, not by milliseconds.
 *
 * Time is linear in the number of elements read. Reads are visited in reverse order of their beginning, together with
 * the list of elements that no visited read has lacked. Each listed element is either in the next read or leaves the
 * list.
 */
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { oneByOne } from '../one-by-one.ts'
import { show } from '../show.ts'
import { SetFinder } from './set-finder.ts'
import { NEVER, SetHistory } from './set-history.ts'
import { coded } from '../verdict.ts'
import { SET_RESULTS } from '../result-types.ts'

export interface SetFullOptions {
  /** Stale reads are violations. */
  readonly linearizable?: boolean
}

/**
 * Events by element: where it became known (NEVER: it did not), and where the last reads with and without it began (-1:
 * no such read).
 */
interface ElementTimes {
  readonly known: Int32Array
  readonly lastPresent: Int32Array
  readonly lastAbsent: Int32Array
}

/**
 * What became of one element, as events: `since` it was known, and where the last reads with it (`present`) and without
 * it (`absent`) began.
 */
interface ElementLifetime {
  readonly number: number
  readonly since: number
  readonly present: number
  readonly absent: number
}

export function setFullChecker({ linearizable = false }: SetFullOptions = {}): Checker {
  return {
    name: 'set-full',
    describes: 'elements of a set over time: lost, stale, never read, duplicated or never added',
    results: SET_RESULTS,
    ...oneByOne((context): HistoryCheck => {
      // `all`: keeps every read, not only the last.
      const set = new SetHistory('set-full', 'all')
      return { add: operation => set.add(operation), finish: () => checkElements(set, context, linearizable) }
    }),
  }
}

function checkElements(set: SetHistory, context: CheckContext, linearizable: boolean): CheckResult {
  set.close()
  const { invoked, reads } = set
  const found = new FindingCollector('set-full', context.guarantees)
  const finder = new SetFinder(set, found)
  // Rounds count from 1, because 0 marks elements that no read contains yet.
  for (let read = 0; read < reads.length; read++) finder.findStrange(reads.at(read), read + 1)
  const { known, lastPresent, lastAbsent } = timesOf(set)
  const isLostInTheEnd = (number: number): boolean =>
    lastAbsent[number]! > lastPresent[number]! && known[number]! < lastAbsent[number]!
  // The loop below reports those, with their whole story.
  const lost = new Uint8Array(known.length).map((_, number) => Number(isLostInTheEnd(number)))
  // An element that was read before its addition began has been reported as unexpected.
  const doubt = finder.findLost(number => (known[number]! < invoked.at(number) ? NEVER : known[number]!), lost)
  let stable = 0
  for (let number = 0; number < known.length; number++) {
    if (invoked.at(number) === NEVER) continue
    const since = known[number]!
    const present = lastPresent[number]!
    const absent = lastAbsent[number]!
    const isStable = present > absent
    const isLost = isLostInTheEnd(number)
    if (isStable) stable++
    else if (!isLost) addNeverRead(set, found, number)
    if (!(since < absent)) continue
    const lifetime = { number, since, present, absent }
    if (isLost) found.add('lost-element', () => lostElement(set, lifetime))
    // With `linearizable` a stale read is a violation whatever the cluster guarantees, otherwise it is none.
    else if (lost[number] === 0)
      found.add('stale-element', () => staleElement(set, lifetime), linearizable ? [] : 'never')
  }
  return found.result(
    coded(
      'incomplete-history',
      stable === 0 && !found.anyBad ? 'No read shows whether an added element stays in the set.' : doubt,
    ),
  )
}

function addNeverRead({ events, values, invoked }: SetHistory, found: FindingCollector, number: number): void {
  found.add('never-read-element', () => {
    const value = show(values.at(number))
    return {
      title: `Element ${value} was never read.`,
      evidence: { element: values.at(number) },
      steps: [events.step(invoked.at(number), `A client begins to add ${value}.`)],
      contradiction: 'No read that began after the addition shows whether the element is in the set.',
    }
  })
}

function lostElement(set: SetHistory, lifetime: ElementLifetime): FindingBody<'lost-element'> {
  const value = show(set.values.at(lifetime.number))
  return {
    title: `Element ${value} was lost.`,
    ...storyOf(set, lifetime, 'The last read that contains it begins.'),
    contradiction: `${value} was known to be in the set; however, the last read that began later lacks it.`,
  }
}

function staleElement(set: SetHistory, lifetime: ElementLifetime): FindingBody<'stale-element'> {
  const value = show(set.values.at(lifetime.number))
  return {
    title: `Element ${value} was missing from a read that began after it was known.`,
    ...storyOf(set, lifetime, 'A read begins that contains it.'),
    contradiction: `${value} was known before the read began; however, the read lacks it, and a later read contains it.`,
  }
}

/** `ofPresent`: what the step says about the last read with the element. */
function storyOf(
  { events, values, acknowledged }: SetHistory,
  { number, since, present, absent }: ElementLifetime,
  ofPresent: string,
): Pick<FindingBody<'stale-element'>, 'evidence' | 'steps'> {
  const value = show(values.at(number))
  const isAcknowledged = acknowledged.at(number) === since
  return {
    evidence: {
      element: values.at(number),
      known: events.indexOf(since),
      lastAbsent: events.indexOf(absent),
      ...(present === -1 ? {} : { lastPresent: events.indexOf(present) }),
    },
    steps: [
      events.step(since, isAcknowledged ? `The addition of ${value} is acknowledged.` : `A read contains ${value}.`),
      events.step(absent, 'A read begins that lacks it.'),
      ...(present === -1 ? [] : [events.step(present, ofPresent)]),
    ].sort((a, b) => (a.operation ?? 0) - (b.operation ?? 0)),
  }
}

function timesOf({ values, invoked, acknowledged, reads }: SetHistory): ElementTimes {
  const count = values.size
  const known = new Int32Array(count).map((_, number) => acknowledged.at(number))
  const lastPresent = new Int32Array(count).fill(-1)
  const lastAbsent = new Int32Array(count).fill(-1)
  // By element: the last visited read that contains it, counted from 1; 0: none.
  const marks = new Int32Array(count)
  let watched = new Int32Array(count)
  let kept = 0
  for (let number = 0; number < count; number++) if (invoked.at(number) !== NEVER) watched[kept++] = number
  watched = watched.subarray(0, kept)
  const backwards = new Int32Array(reads.length)
    .map((_, read) => read)
    .sort((a, b) => reads.invokedAt(b) - reads.invokedAt(a))
  backwards.forEach((place, round) => {
    const read = reads.at(place)
    for (const number of read.elements) {
      marks[number] = round + 1
      if (read.invoked > lastPresent[number]!) lastPresent[number] = read.invoked
      if (read.completed < known[number]!) known[number] = read.completed
    }
    kept = 0
    for (const number of watched) {
      if (marks[number] === round + 1) watched[kept++] = number
      // A read that ended before the addition began cannot have missed the element.
      else if (read.completed > invoked.at(number)) lastAbsent[number] = read.invoked
    }
    watched = watched.subarray(0, kept)
  })
  return { known, lastPresent, lastAbsent }
}
