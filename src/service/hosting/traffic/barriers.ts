/**
 * Recognizes the barriers of one process. Instead of asking for the end of a changelog, a process may write a record
 * there and read until that record arrives. Unlike a record of an intermediate topic, a barrier has the id of no input,
 * and the process writes nothing after it into its partition until it has read it.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { possibleIdsOf } from '../../side-effects.ts'
import { dataIn } from './seen-records.ts'

interface Write {
  readonly offset: number
  readonly records: Uint8Array
}

export class Barriers {
  private readonly isInput: (id: number) => boolean
  /** The last acknowledged write, by topic and partition. */
  private readonly writes = new Map<string, Map<string, Write>>()

  constructor(isInput: (id: number) => boolean) {
    this.isInput = isInput
  }

  wrote(topic: string, partition: number, write: Write): void {
    this.writes.set(topic, (this.writes.get(topic) ?? new Map()).set(partitionName(topic, partition), write))
  }

  /** The offsets of the writes that may be barriers, by partition. */
  in(topic: string): ReadonlyMap<string, number> {
    const hasInput = ({ records }: Write): boolean =>
      dataIn(records).some(record => [...possibleIdsOf(record)].some(this.isInput))
    const all = [...(this.writes.get(topic) ?? [])]
    return new Map(all.flatMap(([partition, write]) => (hasInput(write) ? [] : [[partition, write.offset] as const])))
  }
}
