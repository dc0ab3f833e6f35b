/**
 * Recognizes the topics that a process loads and then leaves on purpose, as it does with a table or a changelog. It must
 * have got all records before the ends that it saw. A consumer that stops halfway has stalled, and so has one that
 * leaves a feed whose records need side effects.
 * One that stalls at the end looks like one that has left, so the baseline decides: a program that ends its consumer of a
 * topic there, and never waits for its records, may do so at any time. Any other must have stopped fetching before it
 * began its other work.
 * A process that never asks for a topic may have the table from elsewhere, and the state shows whether it has. That is
 * not so for a feed that has got further records, as it does if another program follows it.
 */
import type { LogEnd } from '../../../../workloads/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Micros } from '../../../base/time.ts'
import { batchPositions, lastOffsetOf } from '../../../kafka/protocol/records/record-batch.ts'
import type { LogNames } from '../../../kafka/wire/tap/log-names.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { Barriers } from './barriers.ts'
import type { BrokerConnection } from './broker-connection.ts'
import { OpenReaders } from './open-readers.ts'
import { FETCH_WITHIN_US, type Shapes, TopicReading } from './topic-reading.ts'
import { dataIn } from './seen-records.ts'
import type { LoggedError } from '../../record/service-record.ts'
import type { ReadTopic } from '../../record/traffic-record.ts'

/** The timestamp with which ListOffsets asks for the end of a log. */
const LATEST = -1

export interface Feed {
  readonly name: string
  /** Unless this is false, its records need side effects, so that no program may stop reading them. */
  readonly checked?: boolean | undefined
}

interface Limits {
  readonly feeds?: readonly Feed[]
  readonly mustFollow: readonly ReadTopic[]
  /** The topics that programs have left in the baseline. Undefined if it has not run. */
  readonly leftInBaseline?: readonly ReadTopic[] | undefined
  /** The run has no faults, and gets one step at a time. */
  readonly isSerial: boolean
  /** Whether a service has got a record or a request with this id. */
  readonly isInput: (id: number) => boolean
  readonly log: { readonly loggedErrors: readonly LoggedError[] }
}

interface Reader {
  readonly program: string
  readonly topics: Map<string, TopicReading>
  readonly open: OpenReaders
  readonly barriers: Map<string, Barriers>
  lastRequestAt: Micros
}

interface ProcessReading {
  readonly isAlive: boolean
  /** The present, or the time of its last request if it has ended, as all have when the baseline is judged. */
  readonly until: Micros
  readonly hasConsumer: boolean
  readonly reading: TopicReading
}

const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))
/** Removes the topic id from the name of a log. */
const partitionOf = (log: string): string => log.replace(/@.*(?=-\d+$)/, '')

/** The processes of a program may divide the partitions among them, but one of them must ask for each. */
const omitsPartition = (readings: readonly TopicReading[]): boolean =>
  readings.flatMap(({ filled }) => filled).some(partition => !readings.some(one => one.hasAskedFor(partition)))

/**
 * A consumer that reads up to a barrier needs no other partition, and no record after the barrier. If a fault has ended
 * it too early and no other follows, its process does not finish the input, or has a wrong state.
 */
function isLoading({ isAlive, hasConsumer, reading }: ProcessReading, isBaseline: boolean): boolean {
  if (!isAlive || reading.isLoaded) return false
  return hasConsumer || reading.hasAskedForEnd || !(isBaseline ? reading.hasReadBarrier : reading.barriers.mayExist)
}

export class LoadedTopics {
  private readonly now: () => Micros
  private readonly shapes: Shapes
  private readonly logEnds: () => Iterable<LogEnd>
  private readonly limits: Limits
  private readonly readers = new Map<Env, Reader>()
  /** When each process accepted its first connection. */
  private readonly servingSince = new Map<Env, Micros>()

  constructor(now: () => Micros, shapes: Shapes, logEnds: LoadedTopics['logEnds'], limits: Limits) {
    this.now = now
    this.shapes = shapes
    this.logEnds = logEnds
    this.limits = limits
  }

  /** @param connection must come first among the subscribers, so that it knows the offsets of each fetch */
  follow(program: string, env: Env, connection: Pick<BrokerConnection, 'offsets'>, names: LogNames): Subscriber {
    const reader = this.readerOf(program, env)
    const { topics, open, barriers } = reader
    const leaves = (group: string): void => {
      open.leaves(group)
      this.noteEnds(reader)
    }
    const readingOf = (topic: string): TopicReading => this.readingOf(reader, topic)
    return {
      any: () => void (reader.lastRequestAt = this.now()),
      membership: ({ request, onResponse }) =>
        onResponse(({ assignment }) => {
          const assigned = assignment?.partitions.flatMap(named => names.partition(named) ?? []) ?? []
          if (assigned.length > 0) open.isAssigned(connection, request.groupId, assigned.map(partitionOf).map(topicOf))
        }),
      leaveGroup: ({ request }) => leaves(request.groupId),
      consumerGroupHeartbeat: ({ request }) => void (request.memberEpoch < 0 && leaves(request.groupId)),
      closed: () => {
        open.closes(connection)
        this.noteEnds(reader)
      },
      commit: ({ request }) => {
        for (const one of request.offsets) {
          const log = names.partition(one)
          if (log === undefined) continue
          const topic = topicOf(partitionOf(log))
          topics.get(topic)?.commits(partitionOf(log), one.offset)
          for (const [other, ofOther] of barriers) if (other !== topic) ofOther.commitsOtherTopic()
        }
      },
      write: ({ onResponse }) =>
        onResponse(results => {
          for (const { written, errorCode, baseOffset: offset } of results) {
            const { name, partition, records } = written
            if (errorCode === 0 && records !== null)
              this.barriersIn(reader, name).wrote(partitionName(name, partition), offset, () => dataIn(records))
          }
        }),
      listOffsets: ({ request, onResponse }) =>
        onResponse(response => {
          for (const { name, partitions } of response.topics) {
            const asked = request.topics.find(one => one.name === name)?.partitions ?? []
            for (const { partitionIndex: index, offset } of partitions)
              if (asked.some(one => one.partitionIndex === index && Number(one.timestamp) === LATEST))
                readingOf(name).isToldEnd(partitionName(name, index), Number(offset))
          }
        }),
      read: ({ onResponse }) => {
        const offsets = [...connection.offsets].map(([log, offset]) => [partitionOf(log), offset] as const)
        const byTopic = groupBy(offsets, ([partition]) => topicOf(partition))
        for (const [topic, ofTopic] of byTopic) {
          readingOf(topic).fetches(new Map(ofTopic), this.now())
          open.fetches(connection, topic)
        }
        onResponse(({ fetched }) => {
          for (const topic of byTopic.keys()) readingOf(topic).responds(this.now())
          for (const { data, ...named } of fetched) {
            const log = data.records?.length ? names.partition(named) : undefined
            const last = log === undefined ? undefined : batchPositions(data.records!).at(-1)
            if (last === undefined) continue
            const partition = partitionOf(log!)
            const next = lastOffsetOf(data.records!, last) + 1
            readingOf(topicOf(partition)).getsRecords(partition, next, data.highWatermark)
          }
        })
      },
    }
  }

  private readerOf(program: string, env: Env): Reader {
    if (!this.readers.has(env))
      this.readers.set(env, {
        program,
        topics: new Map(),
        open: new OpenReaders(),
        barriers: new Map(),
        lastRequestAt: 0,
      })
    return this.readers.get(env)!
  }

  private readingOf(reader: Reader, topic: string): TopicReading {
    const { topics } = reader
    if (!topics.has(topic))
      topics.set(topic, new TopicReading(this.shapes, this.filledIn(topic), this.now(), this.barriersIn(reader, topic)))
    return topics.get(topic)!
  }

  private barriersIn({ barriers }: Reader, topic: string): Barriers {
    if (!barriers.has(topic)) barriers.set(topic, new Barriers(this.limits.isInput))
    return barriers.get(topic)!
  }

  private noteEnds({ topics, open }: Reader): void {
    for (const [topic, reading] of topics) if (!open.has(topic)) reading.endsConsumer(this.now())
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
    const atStart = all.flatMap(({ program, later }) => (later && !isKept(program, later) ? program : []))
    const atAnyTime = [...groupBy(all, ({ program }) => program)].flatMap(([program, readers]) => {
      const readings = readers.map(({ env, topics, open, lastRequestAt }) => ({
        isAlive: env.isAlive,
        until: env.isAlive ? this.now() : lastRequestAt,
        hasConsumer: open.has(topic),
        reading: topics.get(topic)!,
      }))
      return this.hasLeftAtAnyTime({ program, topic }, readings, feed !== undefined) ? program : []
    })
    return [...new Set([...atStart, ...atAnyTime])].filter(mayLeave)
  }

  private hasLeftAtAnyTime({ program, topic }: ReadTopic, all: readonly ProcessReading[], isFeed: boolean): boolean {
    const { leftInBaseline, isSerial, log } = this.limits
    if (all.some(one => isLoading(one, leftInBaseline === undefined))) return false
    if (leftInBaseline !== undefined) return leftInBaseline.some(one => one.program === program && one.topic === topic)
    // The service fills its own topic while it runs, so a consumer that dies of its first records has got all of them.
    const loadsOnly = ({ isAlive, until, hasConsumer, reading }: ProcessReading): boolean => {
      const knowsEnd = isFeed || reading.hasAskedForEnd
      if (reading.hasEndedBy(log.loggedErrors) || reading.hasWaitedForRecords) return false
      // A process may end during a load.
      if (until - reading.lastAt <= FETCH_WITHIN_US) return knowsEnd && !isAlive
      return (knowsEnd || reading.hasReadBarrier) && !hasConsumer && !reading.hasCommittedPart
    }
    return isSerial && all.every(loadsOnly)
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
    const { isLoaded, lastAt } = topics.get(topic)!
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
