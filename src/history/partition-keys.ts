/**
 * Keeps the names of partitions when a JSON history is written as EDN. Keys of JSON objects are always text, so the
 * result of a poll does not show whether its partition is "9" or 9. Sends and assignments do.
 */
import type { Json, Operation } from './operation.ts'
import { textKey } from './scalar-text.ts'

export class PartitionKeys {
  /** The partitions that were named by text. */
  private readonly texts = new Set<string>()

  /** The operation, in which the keys that are text are marked as such. */
  mark(operation: Operation): Operation {
    const { f, value } = operation
    if (f === 'assign' || f === 'subscribe') {
      if (Array.isArray(value)) for (const key of value as readonly Json[]) this.learn(key)
    } else if (Array.isArray(value) && (f === 'send' || f === 'poll' || f === 'txn'))
      return { ...operation, value: (value as readonly Json[]).map(micro => this.markMicro(micro)) }
    return operation
  }

  private learn(key: Json | undefined): void {
    if (typeof key === 'string') this.texts.add(key)
  }

  private markMicro(micro: Json): Json {
    if (!Array.isArray(micro)) return micro
    const [what, result, ...rest] = micro as readonly Json[]
    if (what === 'send') this.learn(result)
    if (what !== 'poll' || typeof result !== 'object' || result === null || Array.isArray(result)) return micro
    const entries = Object.entries(result).map(([key, records]) => [this.texts.has(key) ? textKey(key) : key, records])
    return [what, Object.fromEntries(entries), ...rest]
  }
}
