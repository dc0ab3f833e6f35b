/**
 * Generates the input for a service that runs as real processes: one batch of records and HTTP requests for each part
 * of the baseline, and one for each experiment.
 */
import type { Random } from 'fast-check'
import { feederHosts } from '../../../../workloads/user/fed-topics.ts'
import { rootOf } from '../../../base/seeded-random.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { hasStoredInput, type InputOperation } from '../../../config/input.ts'
import { feedingOf, lateTopicsOf } from '../../../service/feeds/options.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from '../../../service/input/generate-entity.ts'
import { serviceInput } from '../../../service/input/service-input.ts'
import { routeNames } from '../../../service/requests/http-messages.ts'
import { CALLER_HOST } from '../../../service/requests/sent-requests.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import { isTarget, sourceOf } from '../../../service/injection/input-steps.ts'
import type { Conditions } from '../../../config/conditions.ts'
import { CallGenerator } from '../../../service/api/draw-calls.ts'
import { sinkName } from '../../../base/sink-name.ts'
import { namedDeadLetters } from '../../../service/definition/sinks.ts'
import { loadedSamplesOf, sampleStepsOf } from '../../../service/feeds/samples/sampled-input.ts'
import type { EntityDefinition } from '../../../service/input/definition.ts'
import { sampleStepOf } from '../../../service/input/sample-steps.ts'
import { BROKEN_KINDS, kindsForValue } from '../../../config/feeding.ts'

/** The first batch warms the service up, and the second shows its usual behaviour. */
export const BASELINE_BATCHES = 2
/** This many records follow the target of a fault. They come in the same fetch, and their commits cover the target. */
const AFTER_TARGET = 2
/** The first batch has at least this many records of each feed, so that each instance gets some. */
const MIN_FIRST_RECORDS = 6
const MAX_FIRST_RECORDS = 24
/** The number of recovery probes (see `Batch#probes`) for each route and feed. */
const PROBES = 6
/** The records of an experiment lie in this many partitions. */
export const PROBED_PARTITIONS = 2
const MAX_SPREAD = 4
const KEYS_OF_PARTITION = 2
const DELETED_KEY = 'k-deleted'
const ENTITIES = { baseline: 5, experiment: 3, trailers: 2 }
/** The API calls of an experiment are spread out, so that they continue while a killed instance restarts. */
const CALLS = { count: 30, baselineUs: msToUs(500), experimentUs: msToUs(3_000) }
/** The service gets this time to handle a record of an entity before the next record arrives on another topic. */
const BETWEEN_TOPICS_US = msToUs(50)

export interface Batch {
  readonly records: readonly InputOperation[]
  /** The ids, as the service sees them, of the records at whose injection points a fault may be injected. */
  readonly targets: readonly number[]
  /** These records are fed after the faults, to see whether the service has recovered. */
  readonly trailers: readonly InputOperation[]
  /** These are sent at intervals if the service has refused its latest input, or has dead-lettered it. */
  readonly probes?: readonly InputOperation[]
  /** These records are fed before the service starts. */
  readonly backlog?: readonly InputOperation[]
  /** If this is set, the topics of the records are created only when the batch is due. */
  readonly arrival?: 'late-topics'
}

/** Lists all input in the order of feeding. A feeder waits at each record until the run asks for it or skips it. */
export const allInputOf = (batches: readonly Batch[]): readonly InputOperation[] => [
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
): readonly Batch[] {
  const generator = new BatchGenerator(service, seed, conditions)
  // Feeders send records in the order of their ids, so the backlog needs the lowest.
  const backlog = generator.backlog()
  const batches = Array.from({ length: BASELINE_BATCHES + experiments }, (_, index) => ({
    ...generator.batch(index),
    ...(index === BASELINE_BATCHES && backlog.length > 0 && { backlog }),
  }))
  const late = conditions.lateTopics === undefined ? [] : lateTopicsOf(service.definition)
  return late.length === 0 ? batches : withLateTopics(batches, late)
}

/** The steps that are made from samples are stored too, but are alike in every batch. */
export const hasGeneratedValues = (service: InputDefinition, seed: string): boolean =>
  hasStoredInput(allInputOf(generateBatches(service, seed, 0)).filter(step => !sampleStepOf(service.definition, step)))

function withLateTopics(batches: readonly Batch[], topics: readonly string[]): readonly Batch[] {
  const isLate = (step: InputOperation): boolean => topics.includes(sourceOf(step))
  return batches.map((batch, index) => {
    if (index < BASELINE_BATCHES) return { ...batch, records: batch.records.filter(step => !isLate(step)) }
    // A late topic has the partitions of the broker's default, whatever its feed says.
    const records = batch.records.filter(isLate).map(send => ({ ...send, partition: null }))
    return { records, targets: [], trailers: [], arrival: 'late-topics' }
  })
}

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

  batch(index: number): Batch {
    const isBaseline = index < BASELINE_BATCHES
    const full = isBaseline ? undefined : this.conditions.fullBatches
    // A feed that defines its keys spreads its records over all partitions, so a full batch needs more records.
    const together = (spread: number): number =>
      full === undefined ? 1 + AFTER_TARGET : full * Math.min(spread, MAX_SPREAD)
    const ofFeeds = this.singleRecords((partitions, hasKeys, kinds) =>
      index === 0
        ? Array.from(
            { length: Math.min(Math.max(MIN_FIRST_RECORDS, partitions, kinds), MAX_FIRST_RECORDS) },
            (_, at) => at,
          )
        : [...Array<number>(Math.max(kinds, together(hasKeys ? partitions : 1))).fill(index), index + 1],
    )
    const singles = [...ofFeeds, ...this.requests(index === 0 ? MIN_FIRST_RECORDS : 1 + AFTER_TARGET)]
    const entities = isBaseline
      ? this.entities(ENTITIES.baseline)
      : this.withEachEnd(this.entities(ENTITIES.experiment))
    const others = isBaseline ? [] : this.ofConditions(index)
    const calls = this.calls(isBaseline ? CALLS.baselineUs : CALLS.experimentUs)
    const records = [...singles, ...entities, ...others, calls].flat()
    const aimed = singles.map(sends => (full === undefined ? sends : sends.slice((sends.length - 1) >> 1)))
    const targets = [
      // Generated or filtered records take different paths, so a fault hits the first one that reaches its point.
      ...aimed.flatMap(sends =>
        sends.some(send => send.input ?? this.mayBeFiltered(send)) ? sends : sends.slice(0, 1),
      ),
      ...(isBaseline ? entities.flat() : this.laterSteps(entities)),
      ...calls,
    ]
    const trailers =
      index === 0
        ? []
        : [
            ...this.singleRecords(() => [index, index, index + 1, index + 1]),
            ...this.requests(1),
            ...this.entities(ENTITIES.trailers),
          ]
    const probes = isBaseline ? [] : [...this.requests(PROBES), ...this.recordProbes(index)].flat()
    return {
      records: isBaseline ? records.map(send => ({ ...send, isBaseline })) : records,
      targets: targets.filter(send => isTarget(this.service.definition, send)).map(({ id }) => FIRST_ID + id),
      trailers: trailers.flat(),
      ...(probes.length > 0 && { probes }),
    }
  }

  /** Generates the records that wait before the service starts. Half of them lie in one partition. */
  backlog(): readonly InputOperation[] {
    const length = Math.ceil((this.conditions.backlog ?? 0) / Math.max(1, this.service.definition.feeds.length))
    return this.singleRecords(() => Array.from({ length }, (_, at) => (at % 2 === 0 ? 0 : (at + 1) / 2))).flat()
  }

  private mayBeFiltered(step: InputOperation): boolean {
    return this.service.definition.feeds.some(({ name, filtered }) => filtered && name === sourceOf(step))
  }

  private recordProbes(index: number): readonly (readonly InputOperation[])[] {
    const { definition } = this.service
    const sinks = [...Object.keys(definition.sinks), ...definition.writes.map(({ name }) => sinkName('topic', name))]
    if (namedDeadLetters(definition, sinks).length === 0) return []
    return this.singleRecords(() => Array.from({ length: PROBES }, (_, at) => index + (at % PROBED_PARTITIONS)))
  }

  private ofConditions(index: number): readonly (readonly InputOperation[])[] {
    const { keyBursts, brokenRecords, abortedRecords, repeatedEvents } = this.conditions
    const betweenOthers = (change: { readonly isAborted: true } | { readonly repeatsAfterUs: 0 }) =>
      this.singleRecords(() => [index, index, index]).map(sends =>
        sends.map((send, at) => (at === 1 ? { ...send, ...change } : send)),
      )
    const laterSamples = () =>
      this.withEachEnd([]).map(steps => steps.with(-1, { ...steps.at(-1)!, repeatsAfterUs: 0 }))
    return [
      ...(keyBursts === undefined ? [] : this.singleRecords(() => Array<number>(keyBursts).fill(index + 2), 1)),
      ...(brokenRecords === undefined ? [] : [this.broken(brokenRecords)]),
      ...(repeatedEvents === undefined ? [] : [...betweenOthers({ repeatsAfterUs: 0 }), ...laterSamples()]),
      ...(abortedRecords === undefined ? [] : betweenOthers({ isAborted: true })),
    ]
  }

  /** Puts each broken record between two good records of its partition, which the service must still process. */
  private broken(value: number): readonly InputOperation[] {
    const { definition } = this.service
    const brokenRecords = definition.brokenRecords || kindsForValue(BROKEN_KINDS, value)
    const { broken } = feedingOf({ ...definition, brokenRecords }, 0)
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

  private singleRecords(
    partitionsOf: (count: number, hasKeys: boolean, kinds: number) => readonly number[],
    keys = KEYS_OF_PARTITION,
  ): readonly (readonly InputOperation[])[] {
    const { definition } = this.service
    const [client = ''] = feederHosts(1)
    return definition.feeds.map((feed, size) => {
      const { name: topic, partitions = 3 } = feed
      // A batch needs each sample of a filtered feed, or the service might ignore all of its records.
      const kinds = feed.filtered ? (loadedSamplesOf(feed)?.singles.length ?? MIN_FIRST_RECORDS) : 0
      const sends = (
        hasSingleRecords(definition, feed)
          ? partitionsOf(partitions, Boolean(feed.key), Math.min(kinds, MAX_FIRST_RECORDS))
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
          size,
          id: ++this.lastId,
        }
      })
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

  private calls(withinUs: Micros): readonly InputOperation[] {
    if (this.service.definition.api === undefined) return []
    const calls = this.callGenerator.calls(CALLS.count, this.lastId + 1, withinUs)
    this.lastId += calls.length
    return calls
  }

  private entities(ofEachKind: number): readonly (readonly InputOperation[])[] {
    const { entities = [] } = this.service.definition
    return Array.from({ length: ofEachKind * entities.length }, (_, index) =>
      this.entity(entities[index % entities.length]!),
    )
  }

  private entity(kind: EntityDefinition): readonly InputOperation[] {
    const number = ++this.entityCount
    const start = { number, firstId: this.lastId + 1, seed: this.rootKey + number }
    const steps = newEntity(this.service, kind, start) as readonly InputOperation[]
    this.lastId += steps.length
    let at = 0
    return steps.map((step, position) => {
      if (position > 0 && sourceOf(step) !== sourceOf(steps[position - 1]!)) at += BETWEEN_TOPICS_US
      return { ...step, at }
    })
  }

  /** Adds entities until each sample is the last step of one, where no later step can hide the loss of its write. */
  private withEachEnd(given: readonly (readonly InputOperation[])[]): readonly (readonly InputOperation[])[] {
    const all = [...given]
    for (const kind of this.service.definition.entities ?? []) {
      const has = (length: number): boolean =>
        all.some(steps => steps.length === length && steps[0]!.input!.entity!.name === kind.name)
      // The first sample is also sent as a single record.
      for (let length = 2; length <= sampleStepsOf(kind).length; length++)
        while (!has(length)) {
          const steps = this.entity(kind)
          if (steps.length >= length) all.push(steps.slice(0, length))
        }
    }
    return all
  }

  /** Picks targets among the steps of entities, from a random position on, so that faults also hit later steps. */
  private laterSteps(entities: readonly (readonly InputOperation[])[]): readonly InputOperation[] {
    const sources = [...this.service.definition.feeds.map(({ name }) => name), ...entities.flat().map(sourceOf)]
    return [...new Set(sources)].flatMap(source => {
      const lists = entities.map(steps => steps.filter(step => sourceOf(step) === source))
      const from = this.random.nextInt(0, Math.max(0, ...lists.map(({ length }) => length - 1)))
      return lists.flatMap(steps => steps.slice(from))
    })
  }
}
