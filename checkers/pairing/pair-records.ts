/** Assigns the outputs of a pipeline to its inputs by their ids, and finds the inputs that may be in flight. */
import type { DeliverySemantics } from '../collections/exactly-once-checker.ts'

export interface IdentifiedRecord {
  /** The ids of both topics are numbered from 0. */
  readonly id: number
  /** Equal for copies of one record. Undefined: it is not known. */
  readonly content: number | string | undefined
}

interface PartitionRecords<R> {
  /** Undefined: the records may be of several partitions. */
  readonly partition: number | undefined
  readonly records: readonly R[]
}

/** The input or the output of a pipeline, from a dump or from the final reads of a trial. */
export interface TopicRecords<R> {
  readonly partitions: readonly PartitionRecords<R>[]
}

export interface PairedRecord<R> {
  /** An input, or an output whose id no input has. */
  readonly record: R
  readonly isInput: boolean
  readonly outputs: number
}

export class Pairing<R extends IdentifiedRecord> {
  /** By id. */
  readonly inputs: Uint32Array
  readonly outputs: Uint32Array
  /** Inputs without an output that the pipeline may not have reached. `pairs` counts them. */
  readonly inFlight: { count: number; first?: R } = { count: 0 }
  readonly input: TopicRecords<R>
  readonly output: TopicRecords<R>

  constructor(input: TopicRecords<R>, output: TopicRecords<R>, ids: number) {
    this.input = input
    this.output = output
    this.inputs = countsOf(input, ids)
    this.outputs = countsOf(output, ids)
  }

  /** True if some output has the id of an input. */
  get hasMatch(): boolean {
    return this.inputs.some((times, id) => times > 0 && this.outputs[id]! > 0)
  }

  /**
   * Inputs with one id get one output each, first those that the pipeline has certainly reached. The last of them gets
   * the surplus.
   */
  *pairs(isDrained: boolean, semantics: DeliverySemantics): Generator<PairedRecord<R>> {
    const inputsLeft = this.inputs.slice()
    const outputsLeft = this.outputs.slice()
    const { partitions } = this.input
    const ends = partitions.map(one => (isDrained ? one.records.length : this.reachedIn(one, semantics)))
    for (const isReached of [true, false])
      for (const [at, { records }] of partitions.entries())
        for (const record of isReached ? records.slice(0, ends[at]) : records.slice(ends[at])) {
          const { id } = record
          const outputs = --inputsLeft[id]! === 0 ? outputsLeft[id]! : Math.min(1, outputsLeft[id]!)
          outputsLeft[id]! -= outputs
          if (isReached || outputs > 0) yield { record, isInput: true, outputs }
          else if (this.inFlight.count++ === 0) this.inFlight.first = record
        }
    for (const { records } of this.output.partitions)
      for (const record of records) if (this.inputs[record.id] === 0) yield { record, isInput: false, outputs: 1 }
  }

  /** The number of records up to the last one that certainly has an output. */
  private reachedIn({ partition, records }: PartitionRecords<R>, semantics: DeliverySemantics): number {
    if (partition === undefined) return 0
    const later = new Map<number, number>()
    for (let at = records.length - 1; at >= 0; at--) {
      const { id } = records[at]!
      // With at-least-once delivery, all outputs of an id may come from one input.
      const processed = semantics === 'at-least-once' ? Math.min(1, this.outputs[id]!) : this.outputs[id]!
      if (processed === 0) continue
      const fromHere = (later.get(id) ?? 0) + 1
      // The inputs with this id before this record and in other partitions are too few to explain its outputs.
      if (processed > this.inputs[id]! - fromHere) return at + 1
      later.set(id, fromHere)
    }
    return 0
  }
}

export function countsOf({ partitions }: TopicRecords<IdentifiedRecord>, ids: number): Uint32Array {
  const counts = new Uint32Array(ids)
  for (const { records } of partitions) for (const { id } of records) counts[id]!++
  return counts
}
