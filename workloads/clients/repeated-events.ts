/**
 * Remembers which records upstream has sent a second time on purpose. The history and the log for a user's check
 * leave out one later copy of each, so the checker of the log still finds every duplicate that Kafka makes.
 */
import type { Json } from '../../src/history/operation.ts'

export class RepeatedEvents {
  /** By the id of the send, the offsets in its partition. */
  private readonly offsets = new Map<Json, { readonly original: number; copy?: number }>()

  get exist(): boolean {
    return this.offsets.size > 0
  }

  add(id: number, original: number): void {
    this.offsets.set(id, { original })
  }

  /** The send of a copy may get no response, so a reader of the log finds out where the copy is. */
  isCopy(id: Json, offset = -1): boolean {
    const known = this.offsets.get(id)
    return known !== undefined && offset > known.original && offset === (known.copy ??= offset)
  }

  /** The ids of the sends of which the drain has found a copy. */
  get copied(): readonly number[] {
    return [...this.offsets].flatMap(([id, { copy }]) => (copy === undefined ? [] : (id as number)))
  }
}
