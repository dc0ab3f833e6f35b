/** The records and requests that a real process gets: one batch for each baseline run and each experiment. */
import type { Random } from 'fast-check'
import { feederHosts } from '../../../workloads/user/fed-topics.ts'
import { rootOf } from '../../base/seeded-random.ts'
import { msToUs } from '../../base/time.ts'
import type { InputOperation } from '../../config/input.ts'
import type { Feeding } from '../../config/feeding.ts'
import { feedingOf } from '../../service/feeds/options.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from '../../service/input/generate-entity.ts'
import { serviceInput } from '../../service/input/service-input.ts'
import { routeNames } from '../../service/requests/http-messages.ts'
import { CALLER_HOST } from '../../service/requests/sent-requests.ts'
import { FIRST_ID } from '../../service/traces.ts'
import { isChecked, sourceOf } from '../../service/injection/input-steps.ts'

/** The first batch warms the service up; the second shows what is usual. */
export const BASELINE_BATCHES = 2
/** Records behind the one that a fault is aimed at: they come in the same fetch, and their commits pass it. */
const BEHIND = 2
/** Of each feed in the first batch, so that each instance gets some. */
const MIN_FIRST_RECORDS = 6
const MAX_FIRST_RECORDS = 24
/** For each route. The pauses between them double, and last a minute together. */
export const PROBES = 6
const KEYS_OF_PARTITION = 2
const DELETED_KEY = 'k-deleted'
const ENTITIES = { baseline: 5, experiment: 3, trailers: 2 }
/** Time for the service to handle a step before the next one arrives on another topic. */
const BETWEEN_TOPICS_US = msToUs(50)

export interface Batch {
  readonly records: readonly InputOperation[]
  /** The ids, as the service sees them, of the records at whose injection points a fault may be injected. */
  readonly targets: readonly number[]
  /** Fed after the faults, to see that the service has recovered. */
  readonly trailers: readonly InputOperation[]
  /** Requests that are sent one by one to a server that has refused its trailers. */
  readonly probes?: readonly InputOperation[]
  /** `backlog`: the records are fed before the service starts. `late-topics`: their topics are created for them. */
  readonly arrival?: 'backlog' | 'late-topics'
}

/** In the order in which they are fed. A feeder waits at each record until it is known whether that one is wanted. */
export const sendsOf = (batches: readonly Batch[]): readonly InputOperation[] => [
  ...batches.flatMap(({ records, arrival }) => (arrival === 'backlog' ? records : [])),
  ...batches.flatMap(({ records, trailers, probes = [], arrival }) => [
    ...(arrival === 'backlog' ? [] : records),
    ...trailers,
    ...probes,
  ]),
]

export function generateBatches(service: InputDefinition, seed: string, experiments: number): readonly Batch[] {
  const generator = new BatchGenerator(service, seed)
  return Array.from({ length: BASELINE_BATCHES + experiments }, (_, index) => generator.batch(index))
}

/** The options of a definition that ask for harder input. Each gets a run of its own, without faults. */
export const INPUT_OPTIONS = ['brokenRecords', 'backlog', 'lateTopics'] as const
export type InputOption = (typeof INPUT_OPTIONS)[number]

/** @returns undefined if the definition does not ask for it */
export function batchesFor(option: InputOption, service: InputDefinition, seed: string): readonly Batch[] | undefined {
  const generator = new BatchGenerator(service, seed)
  const feeding = feedingOf(service.definition, 0)
  const isLate = (step: InputOperation): boolean => feeding.lateTopics.includes(sourceOf(step))
  // Feeders send records in the order of their ids, so the backlog needs the lowest.
  const backlog = option === 'backlog' ? generator.backlog(feeding.backlog) : []
  const [first, second, usual] = [0, 1, 2].map(index => generator.batch(index)) as [Batch, Batch, Batch]
  // A late topic has the partitions of the broker's default, whatever its feed says.
  const late = usual.records.filter(isLate).map(send => ({ ...send, partition: null }))
  const records = { backlog, brokenRecords: generator.broken(feeding), lateTopics: late }[option]
  if (records.length === 0) return undefined
  const batch = { records, targets: [], trailers: option === 'lateTopics' ? [] : generator.batch(3).trailers }
  if (option === 'brokenRecords') return [first, second, batch]
  if (option === 'backlog') return [first, second, { ...batch, arrival: 'backlog' }]
  const early = [first, second].map(one => ({ ...one, records: one.records.filter(step => !isLate(step)) }))
  return [...early, { ...batch, arrival: 'late-topics' }]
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
    const singles = [...ofFeeds, ...this.requests(index === 0 ? MIN_FIRST_RECORDS : 1 + BEHIND)]
    const entities = this.entities(isBaseline ? ENTITIES.baseline : ENTITIES.experiment)
    const records = [...singles, ...entities].flat()
    const targets = [
      // Generated records may take different paths, so a fault hits the first one that reaches its injection point.
      ...singles.flatMap(sends => (sends.some(({ input }) => input) ? sends : sends.slice(0, 1))),
      ...(isBaseline ? entities.flat() : this.laterSteps(entities)),
    ]
    const trailers =
      index === 0
        ? []
        : [
            ...this.singleRecords(() => [index, index, index + 1, index + 1]),
            ...this.requests(1),
            ...this.entities(ENTITIES.trailers),
          ]
    const probes = isBaseline ? [] : this.requests(PROBES).flat()
    return {
      records: isBaseline ? records.map(send => ({ ...send, isBaseline })) : records,
      targets: targets.filter(send => isChecked(this.service.definition, send)).map(({ id }) => FIRST_ID + id),
      trailers: trailers.flat(),
      ...(probes.length > 0 && { probes }),
    }
  }

  /** Half of the records lie in one partition. */
  backlog(records: number): readonly InputOperation[] {
    const length = Math.ceil(records / Math.max(1, this.service.definition.feeds.length))
    return this.singleRecords(() => Array.from({ length }, (_, at) => (at % 2 === 0 ? 0 : (at + 1) / 2))).flat()
  }

  /** Each stands between two good records of its partition, which it must neither block nor take with it. */
  broken({ broken }: Feeding): readonly InputOperation[] {
    const most = Math.max(0, ...Object.values(broken).map(({ length }) => length))
    const sends = this.singleRecords(() => Array<number>(most === 0 ? 0 : 2 * most + 1).fill(0))
    return sends.flatMap(ofFeed =>
      ofFeed.map((send, at) => {
        const kind = at % 2 === 0 ? undefined : broken[sourceOf(send)]?.[(at - 1) / 2]
        // A service may rightly delete what it has stored under the key of a tombstone.
        return kind === undefined ? send : { ...send, broken: kind, ...(kind === 'tombstone' && { key: DELETED_KEY }) }
      }),
    )
  }

  private singleRecords(partitionsOf: (count: number) => readonly number[]): readonly (readonly InputOperation[])[] {
    const { definition } = this.service
    const [client = ''] = feederHosts(1)
    return definition.feeds.map((feed, size) => {
      const { name: topic, partitions = 3 } = feed
      const sends = (hasSingleRecords(definition, feed) ? partitionsOf(partitions) : []).map(
        (wanted): InputOperation => {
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
      return serviceInput(this.service).generate(sends, this.rootKey) as readonly InputOperation[]
    })
  }

  private requests(ofEachRoute: number): readonly (readonly InputOperation[])[] {
    return routeNames(this.service.definition.requests ?? []).map(route => {
      const next = (): InputOperation => ({ at: 0, client: CALLER_HOST, f: 'request', route, id: ++this.lastId })
      const requests = Array.from({ length: ofEachRoute }, next)
      return serviceInput(this.service).generate(requests, this.rootKey) as readonly InputOperation[]
    })
  }

  private entities(ofEachKind: number): readonly (readonly InputOperation[])[] {
    const { entities = [] } = this.service.definition
    return Array.from({ length: ofEachKind * entities.length }, (_, index) => {
      const number = ++this.entityCount
      const start = { number, firstId: this.lastId + 1, seed: this.rootKey + number }
      const steps = newEntity(this.service, entities[index % entities.length]!, start) as readonly InputOperation[]
      this.lastId += steps.length
      let at = 0
      return steps.map((step, position) => {
        if (position > 0 && sourceOf(step) !== sourceOf(steps[position - 1]!)) at += BETWEEN_TOPICS_US
        return { ...step, at }
      })
    })
  }

  /** For each topic and route, the steps from a random position on. Otherwise faults would only hit first steps. */
  private laterSteps(entities: readonly (readonly InputOperation[])[]): readonly InputOperation[] {
    const sources = [...this.service.definition.feeds.map(({ name }) => name), ...entities.flat().map(sourceOf)]
    return [...new Set(sources)].flatMap(source => {
      const lists = entities.map(steps => steps.filter(step => sourceOf(step) === source))
      const from = this.random.nextInt(0, Math.max(0, ...lists.map(({ length }) => length - 1)))
      return lists.flatMap(steps => steps.slice(from))
    })
  }
}
