/** The records that a real process gets: one batch for each baseline run and each experiment. */
import type { Random } from 'fast-check'
import type { SendOperation } from '../../../workloads/clients/records.ts'
import { feederHosts } from '../../../workloads/user/fed-topics.ts'
import { storedParts } from '../../../workloads/user/input/store-input.ts'
import { rootOf } from '../../base/seeded-random.ts'
import { msToUs } from '../../base/time.ts'
import type { FedTopicDefinition } from '../definition/definition.ts'
import type { StoredStep } from '../input/definition.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from '../input/generate-entity.ts'
import { serviceInput } from '../input/service-input.ts'
import { FIRST_ID } from '../traces.ts'

/** The first batch warms the service up; the second shows what is usual. */
export const BASELINE_BATCHES = 2
/** Records behind the one that a fault is aimed at: they come in the same fetch, and their commits pass it. */
const BEHIND = 2
/** Of each feed in the first batch, so that each instance gets some. */
const MIN_FIRST_RECORDS = 6
const MAX_FIRST_RECORDS = 24
const KEYS_OF_PARTITION = 2
const ENTITIES = { baseline: 5, experiment: 3, trailers: 2 }
/** Time for the service to handle a step before the next one arrives on another topic. */
const BETWEEN_TOPICS_US = msToUs(50)

export interface Batch {
  readonly records: readonly SendOperation[]
  /** The ids, as the service sees them, of the records at whose injection points a fault may be injected. */
  readonly targets: readonly number[]
  /** Fed after the faults, to see that the service has recovered. */
  readonly trailers: readonly SendOperation[]
}

export const sendsOf = (batches: readonly Batch[]): readonly SendOperation[] =>
  batches.flatMap(({ records, trailers }) => [...records, ...trailers])

export const isChecked = (feeds: readonly FedTopicDefinition[], send: SendOperation): boolean =>
  feeds[send.size]?.checked !== false && storedParts<StoredStep>(send).checked !== false

export function generateBatches(service: InputDefinition, seed: string, experiments: number): readonly Batch[] {
  const generator = new BatchGenerator(service, seed)
  return Array.from({ length: BASELINE_BATCHES + experiments }, (_, index) => generator.batch(index))
}

class BatchGenerator {
  private readonly service: InputDefinition
  private readonly rootKey: number
  private readonly random: Random
  private lastId = 0
  private entityCount = 0

  constructor(service: InputDefinition, seed: string) {
    const { rootKey, random } = rootOf(seed)
    this.service = service
    this.rootKey = rootKey
    this.random = random
  }

  batch(index: number): Batch {
    const isBaseline = index < BASELINE_BATCHES
    const ofFeeds = this.singleRecords(partitions =>
      index === 0
        ? Array.from({ length: Math.min(Math.max(MIN_FIRST_RECORDS, partitions), MAX_FIRST_RECORDS) }, (_, at) => at)
        : [...Array<number>(1 + BEHIND).fill(index), index + 1],
    )
    const entities = this.entities(isBaseline ? ENTITIES.baseline : ENTITIES.experiment)
    const records = [...ofFeeds, ...entities].flat()
    const targets = [
      // Generated records may take different paths, so a fault hits the first one that reaches its injection point.
      ...ofFeeds.flatMap(sends => (sends.some(({ input }) => input) ? sends : sends.slice(0, 1))),
      ...(isBaseline ? entities.flat() : this.laterSteps(entities)),
    ]
    const trailers =
      index === 0 ? [] : [...this.singleRecords(() => [index, index + 1]), ...this.entities(ENTITIES.trailers)]
    return {
      records: isBaseline ? records.map(send => ({ ...send, isBaseline })) : records,
      targets: targets.filter(send => isChecked(this.service.definition.feeds, send)).map(({ id }) => FIRST_ID + id),
      trailers: trailers.flat(),
    }
  }

  private singleRecords(partitionsOf: (count: number) => readonly number[]): readonly (readonly SendOperation[])[] {
    const { definition } = this.service
    const [client = ''] = feederHosts(1)
    return definition.feeds.map((feed, size) => {
      const { name: topic, partitions = 3 } = feed
      const sends = (hasSingleRecords(definition, feed) ? partitionsOf(partitions) : []).map(
        (wanted): SendOperation => {
          const partition = wanted % partitions
          // The records of a key stay in one partition.
          const key = `k${partition + partitions * (this.lastId % KEYS_OF_PARTITION)}`
          return {
            at: 0,
            client,
            f: 'send',
            topic,
            partition: feed.key ? null : partition,
            key,
            size,
            id: ++this.lastId,
          }
        },
      )
      return serviceInput(this.service).generate(sends, this.rootKey) as readonly SendOperation[]
    })
  }

  private entities(ofEachKind: number): readonly (readonly SendOperation[])[] {
    const { entities = [] } = this.service.definition
    return Array.from({ length: ofEachKind * entities.length }, (_, index) => {
      const number = ++this.entityCount
      const start = { number, firstId: this.lastId + 1, seed: this.rootKey + number }
      const steps = newEntity(this.service, entities[index % entities.length]!, start) as readonly SendOperation[]
      this.lastId += steps.length
      let at = 0
      return steps.map((step, position) => {
        if (position > 0 && step.topic !== steps[position - 1]!.topic) at += BETWEEN_TOPICS_US
        return { ...step, at }
      })
    })
  }

  /** For each topic, the steps from a random position on. Otherwise faults would only ever hit first steps. */
  private laterSteps(entities: readonly (readonly SendOperation[])[]): readonly SendOperation[] {
    return this.service.definition.feeds.flatMap(({ name }) => {
      const lists = entities.map(steps => steps.filter(({ topic }) => topic === name))
      const from = this.random.nextInt(0, Math.max(0, ...lists.map(({ length }) => length - 1)))
      return lists.flatMap(steps => steps.slice(from))
    })
  }
}
