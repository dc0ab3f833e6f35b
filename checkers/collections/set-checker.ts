/**
 * `set`: additions, and a read at the end that must contain all of them (Jepsen's `checker/set`). The last
 * successful read is checked, and so is the final read of every other process, which `SetHistory` defines. An element
 * is lost if it was acknowledged before such a read began and the read lacks it.
 * Without a read, or with an addition that began after the last read, the verdict is unknown.
 *
 * Unlike in Jepsen's checker, the last read may lack an addition that was acknowledged only while it ran, and must not
 * contain an addition that definitely failed.
 */
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { oneByOne } from '../one-by-one.ts'
import { show } from '../show.ts'
import { SetFinder } from './set-finder.ts'
import { NEVER, SetHistory } from './set-history.ts'
import { coded } from '../verdict.ts'
import { SET_RESULTS } from '../result-types.ts'

export const setChecker: Checker = {
  name: 'set',
  describes: 'each final read of a set contains all added elements, and no others',
  results: SET_RESULTS,
  checksEachKey: true,
  ...oneByOne((context): HistoryCheck => {
    const set = new SetHistory('set', 'final')
    return { add: operation => set.add(operation), finish: () => checkFinalReads(set, context) }
  }),
}

function checkFinalReads(set: SetHistory, context: CheckContext): CheckResult {
  set.close()
  const { events, values, acknowledged, reads } = set
  const found = new FindingCollector('set', context.guarantees)
  if (reads.length === 0) return found.result(coded('incomplete-history', 'The set was never read.'))
  const finder = new SetFinder(set, found)
  // Rounds count from 1, because 0 marks elements that no read contains yet.
  for (const read of new Set([...set.finalReads.values(), reads.length - 1]))
    finder.findStrange(reads.at(read), read + 1)
  const last = reads.at(reads.length - 1)
  const lost = new Uint8Array(values.size)
  const present = new Uint8Array(values.size)
  for (const number of last.elements) present[number] = 1
  let unread = 0
  for (let number = 0; number < values.size; number++) {
    const since = acknowledged.at(number)
    if (since !== NEVER && set.invoked.at(number) > last.completed) unread++
    if (present[number] === 1 || since >= last.invoked) continue
    lost[number] = 1
    found.add('lost-element', () => {
      const value = show(values.at(number))
      return {
        title: `Element ${value} was lost.`,
        evidence: { element: values.at(number), read: events.indexOf(last.completed) },
        steps: [
          events.step(since, `The addition of ${value} is acknowledged.`),
          events.step(last.completed, 'The last read does not contain it.'),
        ],
        contradiction: `${value} was acknowledged before the last read began; however, that read lacks it.`,
      }
    })
  }
  const doubt = finder.findLost(number => acknowledged.at(number), lost)
  return found.result(
    coded(
      'incomplete-history',
      unread === 0 ? doubt : `The set was not read at the end. Acknowledged additions after the last read: ${unread}.`,
    ),
  )
}
