/**
 * Adds records to a plan, and changes when its records are sent. A user's record values may use the record id as a
 * version number, so the ids of each key must still increase along the log.
 */
import { below, draw32 } from '../../base/random.ts'
import type { Micros } from '../../base/time.ts'
import type { ServiceFacts } from '../../config/conditions.ts'
import { isSingleSend, type SendOperation } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'
import { partitionForKey } from '../../kafka/protocol/murmur2.ts'
import type { Plan } from '../plan.ts'
import { KEYS } from '../service/feeding.ts'
import { freshId } from './fresh-ids.ts'

/**
 * A record's key may depend on its id, so the search for a particular key skips ids. The search is limited so that ids
 * stay below the other numbers that a user's sample records may contain.
 */
const MAX_SKIPPED_IDS = 8_000
const MAX_ATTEMPTS = 60

const byTime = (a: PlanOperation, b: PlanOperation): number => a.at - b.at || a.id - b.id

export class AddedRecords {
  /** The plan's standalone input records in order of time, except those whose topic is created during the run. */
  readonly given: readonly SendOperation[]
  private readonly plan: Plan
  private readonly input: ServiceFacts['input']
  private nextId: number
  private skipped = 0

  constructor(plan: Plan, { input }: ServiceFacts) {
    this.plan = plan
    this.input = input
    this.nextId = freshId(plan.operations)
    const sends = plan.operations.filter(isSingleSend)
    this.given = sends.filter(send => isEarly(plan, send) && input.isFed(send)).sort(byTime)
  }

  /** A new record with the topic, the time and the default key of `model`. */
  like({ input: _input, broken: _broken, ...model }: SendOperation): SendOperation {
    return this.input.withValues({ ...model, id: this.nextId++ }, draw32(this.plan.rootKey, 'added records'))
  }

  withAnyKey(model: SendOperation): SendOperation {
    return this.like({ ...model, key: KEYS[below(draw32(this.plan.rootKey, 'added key', this.nextId), KEYS.length)]! })
  }

  /** Returns a new record with the key of `model`, or undefined if the input does not repeat that key. */
  withKeyOf(model: SendOperation): SendOperation | undefined {
    const key = this.keyOf(model)
    return this.search(
      () => this.like(model),
      send => this.keyOf(send) === key,
    )
  }

  /** Returns a new record whose key hashes to `partition`. If no such key is found, it goes to another partition. */
  inPartition(model: SendOperation, partition: number): SendOperation {
    const next = (): SendOperation => this.withPartition(this.withAnyKey({ ...model, partition: null }), partition)
    return this.search(next, send => this.partitionOf(send) === partition) ?? next()
  }

  /** Assigns the record to `partition`, unless it already has a key or a partition. */
  withPartition(send: SendOperation, partition: number): SendOperation {
    return this.partitionOf(send) === undefined ? { ...send, partition } : send
  }

  /** Returns the topic and the key with which the record is actually sent, or undefined if it has no key. */
  keyOf(send: SendOperation): string | undefined {
    const key = this.input.keyOf(send)
    return key === null ? undefined : `${send.topic} ${key.join()}`
  }

  /** Returns undefined if the producer chooses the partition. */
  partitionOf(send: SendOperation): number | undefined {
    const key = this.input.keyOf(send)
    return send.partition ?? (key === null ? undefined : partitionForKey(key, this.partitionsOf(send)))
  }

  partitionsOf({ topic }: SendOperation): number {
    return this.plan.topics.find(({ name }) => name === topic)!.partitions
  }

  /** The plan with these new or changed records. One producer sends all records, so they keep their order. */
  planWith(sends: readonly SendOperation[]): Plan {
    const all = [...this.given, ...sends].map(send => ({ ...send, client: this.given[0]!.client }))
    return withChanged(this.plan, all)
  }

  private search(next: () => SendOperation, fits: (send: SendOperation) => boolean): SendOperation | undefined {
    const { nextId, skipped } = this
    const end = Math.min(skipped + MAX_ATTEMPTS, MAX_SKIPPED_IDS)
    if (skipped >= end) return undefined
    return this.input.together(() => {
      this.nextId = nextId
      for (this.skipped = skipped; this.skipped < end; this.skipped++) {
        const send = next()
        if (fits(send)) return send
      }
      this.nextId = nextId
      return undefined
    })
  }
}

/** False for a record whose topic does not exist from the start. */
export const isEarly = ({ topics }: Plan, operation: PlanOperation): boolean =>
  operation.f !== 'send' || topics.some(({ name, createdAt }) => name === operation.topic && createdAt === undefined)

/** Replaces the operations that have these ids, and adds the others. */
export function withChanged(plan: Plan, changed: readonly PlanOperation[]): Plan {
  const byId = new Map([...plan.operations, ...changed].map(operation => [operation.id, operation]))
  return { ...plan, operations: [...byId.values()].sort(byTime) }
}

export const allAt = <T extends PlanOperation>(operations: readonly T[], at: Micros): readonly T[] =>
  operations.map(operation => ({ ...operation, at }))
