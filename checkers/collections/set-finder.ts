/**
 * Checks that both set checkers run on each single read: elements that cannot have been added, and repeated elements.
 */
import type { FindingCollector } from '../finding-collector.ts'
import { show } from '../show.ts'
import type { SetRead } from './read-sets.ts'
import { NEVER, type SetHistory } from './set-history.ts'

export class SetFinder {
  private readonly set: SetHistory
  private readonly found: FindingCollector
  /** By number of an element: the last round in which a read contained it; 0: none. */
  private readonly seen: Int32Array

  constructor(set: SetHistory, found: FindingCollector) {
    this.set = set
    this.found = found
    this.seen = new Int32Array(set.values.size)
  }

  /** Checks every element of one read. `round` is a different number for every read, from 1 on. */
  findStrange({ elements, completed }: SetRead, round: number): void {
    const { seen } = this
    const { invoked } = this.set
    for (const number of elements) {
      if (seen[number] === round) this.addDuplicate(number, completed)
      else if (invoked.at(number) >= completed) this.addUnexpected(number, completed)
      seen[number] = round
    }
  }

  private addDuplicate(number: number, read: number): void {
    const { values, events } = this.set
    this.found.add('duplicate-element', () => {
      const value = show(values.at(number))
      return {
        title: `Element ${value} occurs twice in one read.`,
        evidence: { element: values.at(number), read: events.indexOf(read) },
        steps: [events.step(read, `This read contains ${value} more than once.`)],
        contradiction: 'A set contains each element only once.',
      }
    })
  }

  private addUnexpected(number: number, read: number): void {
    const { values, events, invoked, failed } = this.set
    this.found.add('unexpected-element', () => {
      const value = show(values.at(number))
      const hasFailed = failed.at(number) !== NEVER && invoked.at(number) === NEVER
      return {
        title: hasFailed
          ? `Element ${value} was read although its addition had failed.`
          : `Element ${value} was read, but no client had begun to add it.`,
        evidence: { element: values.at(number), read: events.indexOf(read) },
        steps: [
          ...(hasFailed ? [events.step(failed.at(number), `The addition of ${value} failed.`)] : []),
          events.step(read, `This read contains ${value}.`),
          ...(invoked.at(number) !== NEVER
            ? [events.step(invoked.at(number), `The first client begins to add ${value} only now.`)]
            : []),
        ],
        contradiction: hasFailed
          ? 'A failed addition has no effect.'
          : 'A set contains only elements whose addition has begun.',
      }
    })
  }
}
