/**
 * Generates the input for a service that runs as real processes: one batch of records and HTTP requests for each part
 * of the baseline (the run without faults), and one batch for each experiment. A feed is an input topic, a route is an
 * HTTP endpoint of the service, and an entity is a sequence of steps about one thing, such as an order.
 */
import { selectsRecords } from '../../service/definition/feeds/filtered.ts'
import type { Random } from 'fast-check'
import { feederHosts } from '../../../workloads/user/fed-topics.ts'
import { rootOf } from '../../base/seeded-random.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { hasStoredInput, type InputOperation, toFeed } from '../../config/input.ts'
import { feedingOf, lateTopicsOf } from '../../service/definition/feeds/options.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from '../../service/definition/input/generate-entity.ts'
import { serviceInput } from '../../service/definition/input/service-input.ts'
import { routeNames } from '../../service/hosting/requests/http-messages.ts'
import { CALLER_HOST } from '../../service/hosting/requests/sent-requests.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import { isTarget, sourceOf } from '../../service/hosting/injection/input-steps.ts'
import type { Conditions } from '../../config/conditions.ts'
import { CallGenerator } from '../../service/hosting/api/draw-calls.ts'
import { sinkName } from '../../base/names/sink-name.ts'
import { namedDeadLetters } from '../../service/definition/sinks.ts'
import { loadedSamplesOf, sampleStepsOf } from '../../service/definition/feeds/samples/sampled-input.ts'
import type { EntityDefinition } from '../../service/definition/input/definition.ts'
import { sampleStepOf } from '../../service/definition/input/sample-steps.ts'
import { BROKEN_KINDS, kindsForValue } from '../../config/feeding.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'

/** The first batch warms the service up, and the second shows its usual behaviour. */
export const BASELINE_BATCHES = 2
/** This many records follow the target of a fault. They come in the same fetch, and their commits cover the target. */
const RECORDS_AFTER_TARGET = 2
/** The first batch has at least this many records of each feed, so that each instance gets some. */
const MIN_FIRST_RECORDS = 6
const MAX_FIRST_RECORDS = 24
/** The number of recovery probes (see `InputBatch#probes`) for each route and feed. */
const PROBES = 6
/** The records of an experiment lie in this many partitions. */
export const PROBED_PARTITIONS = 2
/** A full batch of a keyed feed has enough records to fill at most this many partitions. */
const MAX_SPREAD = 4
const KEYS_PER_PARTITION = 2
/** Only tombstones have this key. */
const DELETED_KEY = 'k-deleted'
/** How many entities of each kind the baseline batches, the experiment batches and the trailers have. */
const ENTITIES = { baseline: 5, experiment: 3, trailers: 2 }
/** The API calls of an experiment are spread out, so that they continue while a killed instance restarts. */
const CALLS = { count: 30, baselineUs: msToUs(500), experimentUs: msToUs(3_000) }
/** The service gets this time to handle a record of an entity before the next record arrives on another topic. */
const BETWEEN_TOPICS_US = msToUs(50)

/**
 * Lists all input in the order of feeding. The feeder, a simulated producer, waits at each record until the run asks
 * for it or skips it.
 */
export const allInputOf = (batches: readonly InputBatch[]): readonly InputOperation[] => [
  ...batches.flatMap(({ backlog = [] }) => backlog),
  ...batches.flatMap(({ records, trailers, probes = [] }) => [...records, ...trailers, ...probes]),
]

/** The conditions that add single records to the batches of experiments. */
export const RECORD_ADDING_CONDITIONS = [
  'fullBatches',
  'keyBursts',
  'backlog',
  'brokenRecords',
  'abortedRecords',
  'repeatedEvents',
] as const

export function generateBatches(
  service: InputDefinition,
  seed: string,
  experiments: number,
  conditions: Conditions = {},
): readonly InputBatch[] {
  const generator = new BatchGenerator(service, seed, conditions)
  // Feeders send records in the order of their ids, so the backlog needs the lowest.
  const backlog = generator.backlog()
  const batches = Array.from({ length: BASELINE_BATCHES + experiments }, (_, index): InputBatch => {
    const batch = generator.batch(index)
    return index === BASELINE_BATCHES && backlog.length > 0 ? { ...batch, backlog } : batch
  })
  const late = conditions.lateTopics === undefined ? [] : lateTopicsOf(service.definition)
  return late.length === 0 ? batches : withLateTopics(batches, late)
}

/**
 * Whether the values of the input differ between batches. Steps that are made from the user's sample records do not
 * count, because they are the same in every batch.
 */
export const hasGeneratedValues = (service: InputDefinition, seed: string): boolean =>
  hasStoredInput(allInputOf(generateBatches(service, seed, 0)).filter(step => !sampleStepOf(service.definition, step)))

/** Moves the records of late topics out of the baseline, and leaves only such records in the experiments. */
function withLateTopics(batches: readonly InputBatch[], topics: readonly string[]): readonly InputBatch[] {
  const isLate = (step: InputOperation): boolean => topics.includes(sourceOf(step))
  return batches.map((batch, index) => {
    if (index < BASELINE_BATCHES) return { ...batch, records: batch.records.filter(step => !isLate(step)) }
    // A late topic has the partitions of the broker's default, whatever its feed says.
    const records = batch.records.filter(isLate).map(send => ({ ...send, partition: null }))
    return { records, targets: [], trailers: [], arrival: 'late-topics' }
  })
}

interface FeedShape {
  readonly partitions: number
  readonly hasKeys: boolean
  /** How many samples a filtered feed has. It is 0 for any other feed. */
  readonly samples: number
}

/**
 * Returns the partition of each record that a feed gets in a batch, to be taken modulo the number of partitions. The
 * first batch spreads its records over the partitions. InputBatch 4, for example, gets `[4, 4, 4, 5]`: the target and two
 * more records in one partition, and one record in the next partition.
 */
function partitionsOfBatch(index: number, feed: FeedShape, fullBatchSize: number | undefined): readonly number[] {
  if (index === 0) {
    const length = Math.min(Math.max(MIN_FIRST_RECORDS, feed.partitions, feed.samples), MAX_FIRST_RECORDS)
    return Array.from({ length }, (_, partition) => partition)
  }
  // A feed that defines its keys spreads its records over all partitions, so a full batch needs more records.
  const spread = Math.min(feed.hasKeys ? feed.partitions : 1, MAX_SPREAD)
  const inOnePartition = fullBatchSize === undefined ? 1 + RECORDS_AFTER_TARGET : fullBatchSize * spread
  return [...Array<number>(Math.max(feed.samples, inOnePartition)).fill(index), index + 1]
}

/** Methods that return a list of lists have one list for each feed, route or entity. */
class BatchGenerator {
  private readonly service: InputDefinition
  private readonly rootKey: number
  private readonly random: Random
  private readonly conditions: Conditions
  private readonly callGenerator: CallGenerator
  private lastId = 0
  private entityCount = 0

  constructor(service: InputDefinition, seed: string, conditions: Conditions) {
    const { rootKey, random } = rootOf(seed)
    this.service = service
    this.rootKey = rootKey
    this.random = random
    this.conditions = conditions
    this.callGenerator = new CallGenerator(service, rootKey)
  }

  /** Generates one batch. The order of the steps here decides the ids, so it must stay as it is. */
  batch(index: number): InputBatch {
    const isBaseline = index < BASELINE_BATCHES
    const fullBatchSize = isBaseline ? undefined : this.conditions.fullBatches
    const singles = [
      ...this.singleRecords(feed => partitionsOfBatch(index, feed, fullBatchSize)),
      ...this.requests(index === 0 ? MIN_FIRST_RECORDS : 1 + RECORDS_AFTER_TARGET),
    ]
    const entities = isBaseline
      ? this.entities(ENTITIES.baseline)
      : this.withEachSampleLast(this.entities(ENTITIES.experiment))
    const conditionRecords = isBaseline ? [] : this.recordsForConditions(index)
    const calls = this.calls(isBaseline ? CALLS.baselineUs : CALLS.experimentUs)
    const records = [...singles, ...entities, ...conditionRecords, calls].flat()
    const targets = [
      ...singles.flatMap(sends => this.targetsAmong(sends, fullBatchSize !== undefined)),
      ...(isBaseline ? entities.flat() : this.laterSteps(entities)),
      ...calls,
    ]
    const trailers = index === 0 ? [] : this.trailers(index)
    const probes = isBaseline ? [] : [...this.requests(PROBES), ...this.recordProbes(index)].flat()
    const batch = {
      records: isBaseline ? records.map(send => ({ ...send, isBaseline })) : records,
      targets: targets.filter(send => isTarget(this.service.definition, send)).map(({ id }) => FIRST_ID + id),
      trailers,
    }
    return probes.length > 0 ? { ...batch, probes } : batch
  }

  /** Chooses the targets among the records of one feed or route. In a full batch they begin in the middle. */
  private targetsAmong(sends: readonly InputOperation[], isFullBatch: boolean): readonly InputOperation[] {
    const eligible = isFullBatch ? sends.slice((sends.length - 1) >> 1) : sends
    // Generated or filtered records take different paths, so a fault hits the first one that reaches its point.
    return eligible.some(send => send.input ?? this.mayBeFiltered(send)) ? eligible : eligible.slice(0, 1)
  }

  private trailers(index: number): readonly InputOperation[] {
    return [
      ...this.singleRecords(() => [index, index, index + 1, index + 1]),
      ...this.requests(1),
      ...this.entities(ENTITIES.trailers),
    ].flat()
  }

  /** Generates the records that wait before the service starts. Half of them lie in one partition. */
  backlog(): readonly InputOperation[] {
    const length = Math.ceil((this.conditions.backlog ?? 0) / Math.max(1, this.service.definition.feeds.length))
    return this.singleRecords(() => Array.from({ length }, (_, at) => (at % 2 === 0 ? 0 : (at + 1) / 2))).flat()
  }

  private mayBeFiltered(step: InputOperation): boolean {
    return this.service.definition.feeds.some(feed => selectsRecords(feed) && feed.name === sourceOf(step))
  }

  /**
   * Records are only needed as recovery probes if the service can refuse them, by sending them to a dead-letter sink.
   */
  private recordProbes(index: number): readonly (readonly InputOperation[])[] {
    const { definition } = this.service
    const sinks = [...Object.keys(definition.sinks), ...definition.writes.map(({ name }) => sinkName('topic', name))]
    if (namedDeadLetters(definition, sinks).length === 0) return []
    return this.singleRecords(() => Array.from({ length: PROBES }, (_, at) => index + (at % PROBED_PARTITIONS)))
  }

  /** Generates the records that the run's conditions add to the batch of an experiment. */
  private recordsForConditions(index: number): readonly (readonly InputOperation[])[] {
    const { keyBursts, brokenRecords, abortedRecords, repeatedEvents } = this.conditions
    const inMiddleOfThree = (change: { readonly isAborted: true } | { readonly repeatsAfterUs: 0 }) =>
      this.singleRecords(() => [index, index, index]).map(sends =>
        sends.map((send, at) => (at === 1 ? { ...send, ...change } : send)),
      )
    const repeatedLastSteps = () =>
      this.withEachSampleLast([]).map(steps => steps.with(-1, { ...steps.at(-1)!, repeatsAfterUs: 0 }))
    return [
      ...(keyBursts === undefined ? [] : this.singleRecords(() => Array<number>(keyBursts).fill(index + 2), 1)),
      ...(brokenRecords === undefined ? [] : [this.withBrokenRecords(brokenRecords)]),
      ...(repeatedEvents === undefined ? [] : [...inMiddleOfThree({ repeatsAfterUs: 0 }), ...repeatedLastSteps()]),
      ...(abortedRecords === undefined ? [] : inMiddleOfThree({ isAborted: true })),
    ]
  }

  /**
   * Puts each broken record between two good records of its partition, which the service must still process.
   * @param value the value of the condition `brokenRecords`, which selects the kinds unless the definition lists them
   */
  private withBrokenRecords(value: number): readonly InputOperation[] {
    const { definition } = this.service
    const brokenRecords = definition.brokenRecords || kindsForValue(BROKEN_KINDS, value)
    const { broken } = feedingOf({ ...definition, brokenRecords }, 0)
    const maxKinds = Math.max(0, ...Object.values(broken).map(({ length }) => length))
    const sends = this.singleRecords(() => Array<number>(maxKinds === 0 ? 0 : 2 * maxKinds + 1).fill(0))
    return sends.flatMap(feedRecords =>
      feedRecords.map((send, at) => {
        const kind = at % 2 === 0 ? undefined : broken[sourceOf(send)]?.[(at - 1) / 2]
        // A correct service may delete what it has stored under the key of a tombstone, so that key is not shared.
        return kind === undefined ? send : { ...send, broken: kind, ...(kind === 'tombstone' && { key: DELETED_KEY }) }
      }),
    )
  }

  /**
   * Generates records that belong to no entity.
   * @param partitionsOf gives the partition of each record of a feed
   * @param keys the number of different keys in a partition
   */
  private singleRecords(
    partitionsOf: (feed: FeedShape) => readonly number[],
    keys = KEYS_PER_PARTITION,
  ): readonly (readonly InputOperation[])[] {
    const { definition } = this.service
    const [client = ''] = feederHosts(1)
    return definition.feeds.map((feed, feedIndex) => {
      const { name: topic, partitions = 3 } = feed
      // A batch needs each sample of a filtered feed, or the service might ignore all of its records.
      const samples = selectsRecords(feed) ? (loadedSamplesOf(feed)?.singles.length ?? MIN_FIRST_RECORDS) : 0
      const sends = (
        hasSingleRecords(definition, feed)
          ? partitionsOf({ partitions, hasKeys: Boolean(feed.key), samples: Math.min(samples, MAX_FIRST_RECORDS) })
          : []
      ).map((wanted): InputOperation => {
        const partition = wanted % partitions
        // The records of a key stay in one partition.
        const key = `k${partition + partitions * (this.lastId % keys)}`
        return {
          at: 0,
          client,
          f: 'send',
          topic,
          partition: feed.key ? null : partition,
          key,
          ...toFeed(feedIndex),
          id: ++this.lastId,
        }
      })
      return serviceInput(this.service).generate(sends, this.rootKey) as readonly InputOperation[]
    })
  }

  private requests(perRoute: number): readonly (readonly InputOperation[])[] {
    return routeNames(this.service.definition.requests ?? []).map(route => {
      const next = (): InputOperation => ({ at: 0, client: CALLER_HOST, f: 'request', route, id: ++this.lastId })
      const requests = Array.from({ length: perRoute }, next)
      return serviceInput(this.service).generate(requests, this.rootKey) as readonly InputOperation[]
    })
  }

  private calls(withinUs: Micros): readonly InputOperation[] {
    if (this.service.definition.api === undefined) return []
    const calls = this.callGenerator.calls(CALLS.count, this.lastId + 1, withinUs)
    this.lastId += calls.length
    return calls
  }

  private entities(perKind: number): readonly (readonly InputOperation[])[] {
    const { entities = [] } = this.service.definition
    return Array.from({ length: perKind * entities.length }, (_, index) =>
      this.entity(entities[index % entities.length]!),
    )
  }

  private entity(kind: EntityDefinition): readonly InputOperation[] {
    const number = ++this.entityCount
    const start = { number, firstId: this.lastId + 1, seed: this.rootKey + number }
    const steps = newEntity(this.service, kind, start) as readonly InputOperation[]
    this.lastId += steps.length
    let at = 0
    return steps.map((step, stepIndex) => {
      if (stepIndex > 0 && sourceOf(step) !== sourceOf(steps[stepIndex - 1]!)) at += BETWEEN_TOPICS_US
      return { ...step, at }
    })
  }

  /**
   * Adds entities until each sample is the last step of some entity, because a later step could hide a lost write. With
   * the samples `created`, `paid` and `shipped`, one entity ends after `paid` and one after `shipped`.
   */
  private withEachSampleLast(given: readonly (readonly InputOperation[])[]): readonly (readonly InputOperation[])[] {
    const all = [...given]
    for (const kind of this.service.definition.entities ?? []) {
      const hasEntityOfLength = (length: number): boolean =>
        all.some(steps => steps.length === length && steps[0]!.input!.entity!.name === kind.name)
      // The first sample is also sent as a single record.
      for (let length = 2; length <= sampleStepsOf(kind).length; length++)
        while (!hasEntityOfLength(length)) {
          const steps = this.entity(kind)
          if (steps.length >= length) all.push(steps.slice(0, length))
        }
    }
    return all
  }

  /** Picks targets among the steps of entities, from a random index on, so that faults also hit later steps. */
  private laterSteps(entities: readonly (readonly InputOperation[])[]): readonly InputOperation[] {
    const sources = [...this.service.definition.feeds.map(({ name }) => name), ...entities.flat().map(sourceOf)]
    return [...new Set(sources)].flatMap(source => {
      const lists = entities.map(steps => steps.filter(step => sourceOf(step) === source))
      const from = this.random.nextInt(0, Math.max(0, ...lists.map(({ length }) => length - 1)))
      return lists.flatMap(steps => steps.slice(from))
    })
  }
}
