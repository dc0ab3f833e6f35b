/**
 * Checks that both set checkers run on single reads: elements that cannot have been added, repeated elements, and
 * elements that a final read lacks.
 */
import type { Process } from '../../src/history/operation.ts'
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

  /**
   * Reports each element that was known before a final read began, and that this read lacks.
   * @param knownAt the event from which an element is known
   * @param lost by element: 1 if it has been reported. This method adds to it.
   * @returns the reason for an unknown verdict, if such a read may have been made during a fault
   */
  findLost(knownAt: (number: number) => number, lost: Uint8Array): string | undefined {
    let doubt: string | undefined
    const present = new Uint8Array(lost.length)
    for (const [process, index] of this.set.finalReads) {
      const read = this.set.reads.at(index)
      present.fill(0)
      for (const number of read.elements) present[number] = 1
      for (let number = 0; number < lost.length; number++) {
        if (present[number] === 1 || lost[number] === 1 || knownAt(number) >= read.invoked) continue
        if (read.invoked < this.set.calmFrom) {
          doubt ??=
            `The last read of process ${process} lacks ${show(this.set.values.at(number))}, but a fault may still have ` +
            'been active. Let each process read again after the last operation of the nemesis.'
          break
        }
        lost[number] = 1
        this.addLost(number, knownAt(number), process, read.completed)
      }
    }
    return doubt
  }

  private addLost(number: number, since: number, process: Process, read: number): void {
    const { values, events, acknowledged } = this.set
    this.found.add('lost-element', () => {
      const value = show(values.at(number))
      const isAcknowledged = acknowledged.at(number) === since
      return {
        title: `Element ${value} is missing from the final read of process ${process}.`,
        evidence: { element: values.at(number), read: events.indexOf(read) },
        steps: [
          events.step(
            since,
            isAcknowledged ? `The addition of ${value} is acknowledged.` : `A read contains ${value}.`,
          ),
          events.step(read, `The final read of process ${process} does not contain it.`),
        ],
        contradiction: `${value} was known to be in the set before this final read began; however, the read lacks it.`,
      }
    })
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
