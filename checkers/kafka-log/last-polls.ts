/** Finds the last poll that could have returned records of a partition. A reader may read its partitions in turn. */
import { topicOf } from './values.ts'

interface Assignment {
  /** The names of the partitions. Undefined: the reader may have any partition. */
  readonly names: readonly string[] | undefined
  /** The last invocation of a successful poll, and of a successful marked one. */
  lastPoll: number
  lastMarkedPoll: number
}

export class LastPolls {
  /** By their joined names, so that the map does not grow if the same partitions are assigned again. */
  private readonly assignments = new Map<string | undefined, Assignment>()
  private readonly ofReader = new Map<string | number, Assignment>()

  assign(reader: string | number, names: Assignment['names']): Assignment {
    const key = names?.join()
    const assignment = this.assignments.get(key) ?? { names, lastPoll: -1, lastMarkedPoll: -1 }
    this.assignments.set(key, assignment)
    this.ofReader.set(reader, assignment)
    return assignment
  }

  poll(reader: string | number, invoked: number, isMarked: boolean): void {
    const assignment = this.ofReader.get(reader) ?? this.assign(reader, undefined)
    assignment.lastPoll = Math.max(assignment.lastPoll, invoked)
    if (isMarked) assignment.lastMarkedPoll = Math.max(assignment.lastMarkedPoll, invoked)
  }

  /**
   * Returns, for a partition or a topic, where its last poll was invoked. If any poll is marked, only marked
   * polls count. The last poll of the history stands for a partition that no assignment of these polls names.
   */
  ends(): (name: string) => number {
    const all = [...this.assignments.values()]
    const field = all.some(({ lastMarkedPoll }) => lastMarkedPoll !== -1) ? 'lastMarkedPoll' : 'lastPoll'
    const polled = all.filter(one => one[field] !== -1).sort((a, b) => a[field] - b[field])
    const byName = new Map(
      polled.flatMap(one => (one.names ?? []).flatMap(name => [name, topicOf(name)]).map(name => [name, one[field]])),
    )
    const ofAnyPartition = this.assignments.get(undefined)?.[field] ?? -1
    return name => Math.max(ofAnyPartition, byName.get(name) ?? polled.at(-1)?.[field] ?? -1)
  }
}
