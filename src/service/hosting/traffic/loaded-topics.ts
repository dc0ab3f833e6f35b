/**
 * Recognizes the topics that a process loads at its start and then leaves on purpose, as it does with a table. It must
 * have got all that the topic had when it asked, and have stopped fetching before it began its other work. A consumer
 * that stops halfway or later has stalled, and so has one that leaves a feed whose records need side effects.
 * A process that never asks for a topic may have the table from elsewhere, and the state shows whether it has. That is
 * not so for a feed that has got further records, as it does if another program follows it.
 */
import type { LogEnd } from '../../../../workloads/contract.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { batchPositions, lastOffsetOf } from '../../../kafka/protocol/records/record-batch.ts'
import type { LogNames } from '../../../kafka/wire/tap/log-names.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { BrokerConnection } from './broker-connection.ts'
import type { LogShapes } from './log-shapes.ts'
import type { ReadTopic } from '../../record/traffic-record.ts'

/** A consumer that works fetches each of its partitions more often than this. */
const FETCH_WITHIN_US = msToUs(6_000)
/** The timestamp with which ListOffsets asks for the end of a log. */
const LATEST = -1

export interface Feed {
  readonly name: string
  /** Unless this is false, its records need side effects, so that no program may stop reading them. */
  readonly checked?: boolean | undefined
}

interface Limits {
  readonly feeds: readonly Feed[] | undefined
  readonly mustFollow: readonly ReadTopic[]
}

interface Reading {
  /** The partitions that had records when the process first asked for the topic. */
  readonly filled: readonly string[]
  /** By `topic-partition`, the first end that the process was told, and the offset that it has reached. */
  readonly ends: Map<string, number>
  readonly reached: Map<string, number>
  firstFetchAt?: Micros
  /** When it last fetched, or first asked for an end. A process need not fetch a topic that it finds empty. */
  lastAt: Micros
}

interface Reader {
  readonly program: string
  readonly topics: Map<string, Reading>
}

const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))
/** Removes the topic id from the name of a log. */
const partitionOf = (log: string): string => log.replace(/@.*(?=-\d+$)/, '')

/** The processes of a program may divide the partitions among them, but one of them must ask for each. */
const omitsPartition = (readings: readonly Reading[]): boolean =>
  readings
    .flatMap(({ filled }) => filled)
    .some(partition => !readings.some(({ ends, reached }) => ends.has(partition) || reached.has(partition)))

export class LoadedTopics {
  private readonly now: () => Micros
  private readonly shapes: Pick<LogShapes, 'startOf' | 'nextRecord'>
  private readonly logEnds: () => Iterable<LogEnd>
  private readonly limits: Limits
  private readonly readers = new Map<Env, Reader>()
  /** When each process accepted its first connection. */
  private readonly servingSince = new Map<Env, Micros>()

  constructor(now: () => Micros, shapes: LoadedTopics['shapes'], logEnds: LoadedTopics['logEnds'], limits: Limits) {
    this.now = now
    this.shapes = shapes
    this.logEnds = logEnds
    this.limits = limits
  }

  /** @param connection must come first among the subscribers, so that it knows the offsets of each fetch */
  follow(program: string, env: Env, connection: Pick<BrokerConnection, 'offsets'>, names: LogNames): Subscriber {
    const { topics } = this.readers.get(env) ?? this.readers.set(env, { program, topics: new Map() }).get(env)!
    const readingOf = (partition: string): Reading => {
      const topic = topicOf(partition)
      if (!topics.has(topic))
        topics.set(topic, { filled: this.filledIn(topic), ends: new Map(), reached: new Map(), lastAt: this.now() })
      return topics.get(topic)!
    }
    const hasEnd = (partition: string, end: number): void => {
      const { ends } = readingOf(partition)
      if (end >= 0 && !ends.has(partition)) ends.set(partition, end)
    }
    const reaches = (partition: string, offset: number): void => {
      const { reached } = readingOf(partition)
      reached.set(partition, Math.max(offset, reached.get(partition) ?? 0))
    }
    return {
      listOffsets: ({ request, onResponse }) =>
        onResponse(response => {
          for (const { name, partitions } of response.topics) {
            const asked = request.topics.find(one => one.name === name)?.partitions ?? []
            for (const { partitionIndex: index, offset } of partitions)
              if (asked.some(one => one.partitionIndex === index && Number(one.timestamp) === LATEST))
                hasEnd(partitionName(name, index), Number(offset))
          }
        }),
      read: ({ onResponse }) => {
        for (const [log, offset] of connection.offsets) {
          const reading = readingOf(partitionOf(log))
          reading.firstFetchAt ??= this.now()
          reading.lastAt = this.now()
          reaches(partitionOf(log), offset)
        }
        onResponse(({ fetched }) => {
          for (const { data, ...named } of fetched) {
            const log = data.records?.length ? names.partition(named) : undefined
            const last = log === undefined ? undefined : batchPositions(data.records!).at(-1)
            if (last === undefined) continue
            hasEnd(partitionOf(log!), data.highWatermark)
            reaches(partitionOf(log!), lastOffsetOf(data.records!, last) + 1)
          }
        })
      },
    }
  }

  serves(env: Env): void {
    if (!this.servingSince.has(env)) this.servingSince.set(env, this.now())
  }

  /**
   * The programs of which some process has loaded and left the topic, as have all that still run and have read it. If
   * an earlier process has read it beside its other work, the program follows the topic, and has stalled.
   */
  leftBy(topic: string): readonly string[] {
    const { feeds, mustFollow } = this.limits
    const feed = feeds?.find(({ name }) => name === topic)
    if (feed !== undefined && feed.checked !== false) return []
    const skipsLoad = (program: string): boolean =>
      [...this.readers].some(([env, one]) => one.program === program && env.isAlive && !one.topics.has(topic))
    const all = [...this.readers]
      .filter(([, { topics }]) => topics.has(topic))
      .map(([env, reader]) => ({ env, ...reader, later: this.workAfter(env, reader.topics, topic) }))
    const isKept = (program: string, work: readonly string[]): boolean =>
      all.some(
        one =>
          one.program === program &&
          one.later === undefined &&
          (one.env.isAlive || this.hasFollowed(one.env, one.topics, topic, work)),
      )
    const mayLeave = (program: string): boolean =>
      !mustFollow.some(one => one.program === program && one.topic === topic) &&
      (feed === undefined || !skipsLoad(program)) &&
      !omitsPartition(all.flatMap(one => (one.program === program && one.env.isAlive ? one.topics.get(topic)! : [])))
    return all.flatMap(({ program, later }) => (later && !isKept(program, later) && mayLeave(program) ? program : []))
  }

  /** The topics that each program has asked for, divided by whether it has left them. */
  get outcome(): Readonly<Record<'left' | 'followed', readonly ReadTopic[]>> {
    const all = [...this.readers.values()].flatMap(({ program, topics }) =>
      [...topics.keys()].map(topic => ({ program, topic })),
    )
    const left = all.filter(({ program, topic }) => this.leftBy(topic).includes(program))
    return { left, followed: all.filter(one => !left.includes(one)) }
  }

  private filledIn(topic: string): readonly string[] {
    return [...this.logEnds()].flatMap(end => {
      const name = partitionName(end.topic, end.partition)
      return end.topic === topic && this.shapes.nextRecord(name, this.shapes.startOf(name)) < end.offset ? name : []
    })
  }

  /** @returns the topics that the process reads instead, none if it only serves, or undefined if it has not left */
  private workAfter(env: Env, topics: Reader['topics'], topic: string): readonly string[] | undefined {
    const { ends, reached, lastAt } = topics.get(topic)!
    const { shapes } = this
    const isLoaded = [...ends].every(
      ([partition, end]) => shapes.nextRecord(partition, reached.get(partition) ?? shapes.startOf(partition)) >= end,
    )
    const goesOn = (from: Micros = 0, until: Micros): boolean => from > lastAt && until > lastAt + FETCH_WITHIN_US
    const others = [...topics].flatMap(([name, other]) => (goesOn(other.firstFetchAt, other.lastAt) ? name : []))
    return isLoaded && (others.length > 0 || goesOn(this.servingSince.get(env), this.now())) ? others : undefined
  }

  private hasFollowed(env: Env, topics: Reader['topics'], topic: string, work: readonly string[]): boolean {
    const { lastAt } = topics.get(topic)!
    // A server may accept a connection while the table is still being loaded.
    if (work.length === 0) return lastAt > (this.servingSince.get(env) ?? Infinity) + FETCH_WITHIN_US
    return work.every(other => lastAt >= (topics.get(other)?.firstFetchAt ?? Infinity))
  }
}
