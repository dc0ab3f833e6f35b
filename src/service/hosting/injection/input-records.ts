/**
 * Tracks the input records and requests at which a simulated trial aims its faults, and the offset of each record that
 * is not yet committed. Injection points use this to tell which records a message of the service concerns.
 */
import { type ReadRecord, sendIdOf } from '../../../../workloads/clients/records.ts'
import { type InputOperation, isInputOperation, isModuleOperation } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { brokenIn } from '../../definition/feeds/broken-records.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { isTarget, sourceOf } from './input-steps.ts'
import type { RecordOffsets } from './kafka-messages.ts'
import { sampleStepsOf } from '../../definition/feeds/samples/sampled-input.ts'
import { sampleStepOf } from '../../definition/input/sample-steps.ts'

/** Matches the number of an entity. These numbers begin at `FIRST_ENTITY`. */
const ENTITY_NUMBERS = /(?<!\d)8[01]\d{5}(?!\d)/g

export const withoutEntityNumbers = (name: string): string => name.replace(ENTITY_NUMBERS, '{id}')

/** Returns `own`, or else the numbers of the known entities in the text. */
export const idsOrEntities = (text: string, own: readonly number[], isKnown: (entity: number) => boolean) =>
  own.length > 0 ? own : [...new Set(text.match(ENTITY_NUMBERS))].map(Number).filter(isKnown)

export class InputRecords implements RecordOffsets {
  readonly hasApi: boolean
  readonly hasOperations: boolean
  readonly hasBroken: boolean
  /** Tells whether the injection points of a record trigger no fault. */
  readonly isSpared: (id: number) => boolean
  private readonly hasEntityNumbers: boolean
  readonly steps: ReadonlyMap<number, InputOperation>
  /** By the id of a step, the number of its entity if that is made from samples. */
  private readonly entities: ReadonlyMap<number, number | undefined>
  /** By `topic-partition`, the offset of each record that no commit has passed. */
  private readonly uncommitted = new Map<string, Map<number, number>>()

  constructor(definition: SeededDefinition, operations: readonly PlanOperation[]) {
    this.hasOperations = operations.some(isModuleOperation)
    this.hasBroken = brokenIn(operations).size > 0
    this.hasApi = definition.api !== undefined || this.hasOperations
    this.hasEntityNumbers =
      definition.isSpared !== undefined || (definition.entities ?? []).some(one => sampleStepsOf(one).length > 0)
    this.isSpared = id => definition.isSpared?.(this.feedOf(id), id) === true
    const steps = operations.filter(isInputOperation).filter(step => isTarget(definition, step))
    this.steps = new Map(steps.map(step => [FIRST_ID + step.id, step]))
    this.entities = new Map(steps.map(step => [FIRST_ID + step.id, sampleStepOf(definition, step)?.entity]))
  }

  readonly has = (id: number): boolean => this.steps.has(id)

  readonly isEntity = (number: number): boolean => [...this.entities.values()].includes(number)

  readonly follow = (text: string, own: readonly number[]) => idsOrEntities(text, own, this.isEntity)

  withEntities(ids: readonly number[]): readonly number[] {
    return [...new Set(ids.flatMap(id => [id, this.entities.get(id) ?? id]))]
  }

  /**
   * Reads the id from a record's headers. The data of an entity's step may name only that entity.
   */
  idsInHeaders(record: Pick<ReadRecord, 'headers'>): readonly number[] {
    const id = this.hasEntityNumbers ? sendIdOf(record) : undefined
    return id !== undefined && this.has(FIRST_ID + id) ? [FIRST_ID + id] : []
  }

  /** Writes `{id}` for the numbers of entities, so that injection points keep their usual names. */
  withoutEntities(name: string): string {
    return this.hasEntityNumbers ? withoutEntityNumbers(name) : name
  }

  /** Returns the topic or route of the input with this id. */
  feedOf(id: number): string {
    const step = this.steps.get(id)!
    return isModuleOperation(step) ? 'operations' : sourceOf(step)
  }

  noteOffset(id: number, partition: string, offset: number): void {
    this.uncommitted.set(partition, (this.uncommitted.get(partition) ?? new Map<number, number>()).set(id, offset))
  }

  coveredBy(_group: string, partition: string, offset: number): readonly number[] {
    return [...(this.uncommitted.get(partition) ?? [])].flatMap(([id, own]) => (own < offset ? id : []))
  }

  commit(ids: readonly number[]): void {
    for (const offsets of this.uncommitted.values()) for (const id of ids) offsets.delete(id)
  }
}
