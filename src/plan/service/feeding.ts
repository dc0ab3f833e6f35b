/**
 * Makes the input of a service resemble real traffic, with bursts on one key, a backlog and, if the definition asks for
 * them, malformed values and topics that are created late. It uses a separate random stream, so it does not affect
 * which faults are generated.
 */
import fc, { type Random } from 'fast-check'
import { type Micros, msToUs } from '../../base/time.ts'
import { encodeUtf8 } from '../../base/text/utf8.ts'
import type { BrokenKind, Feeding } from '../../config/feeding.ts'
import type { PlanOperation } from '../../config/workload.ts'
import { partitionForKey } from '../../kafka/protocol/murmur2.ts'
import type { Plan } from '../plan.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { drawOne, rootOf } from '../seed-random.ts'
import { isEntityStep, isSingleSend, type SendOperation as Send } from '../../config/input.ts'

/** Percentage of the plans that have a backlog although the definition asks for none. */
const BACKLOGS = 20
/** The fraction of the records in the backlog. The rest arrive one by one, so that their commits trigger faults. */
const BACKLOG_SHARE = 0.75
/** The extra recovery time for each record of a backlog, so that a slow handler is not reported as stuck. */
export const BACKLOG_RECORD_US = msToUs(3_000)
/**
 * The extra recovery time in which a client discovers a new topic or partition. A service gets four fifths of the
 * recovery time, and that must exceed the five minutes of `metadata.max.age.ms`.
 */
export const DISCOVERY_US = msToUs(400_000)
/** The time from the creation of a topic until every broker has its metadata. */
const CREATION_US = msToUs(300)
const RECORDS_PER_BURST = 12
const HOT_KEYS = 3
export const KEYS = Array.from({ length: 21 }, (_, n) => `k${n}`)
/** Only tombstones use these keys, because a correct service may delete what it has stored under such a key. */
const DELETED_KEYS = Array.from({ length: 200 }, (_, n) => `k${KEYS.length + n}`)

/** @param pickKey chooses the key of a tombstone */
export const brokenCopy = (good: Send, broken: BrokenKind, pickKey: (keys: readonly string[]) => string): Send => ({
  ...good,
  key: broken === 'tombstone' ? pickKey(DELETED_KEYS) : good.key,
  broken,
})

/** Reshapes only standalone records. The steps of a multi-step entity keep their ids, keys and order. */
export function withFeeding(drawn: Plan, { seed, options, shape, isTypical, draft: { feeding } }: PlanBasis): Plan {
  const given = drawn.operations.filter(isSingleSend)
  if (feeding === undefined || (given.length === 0 && !drawn.operations.some(isEntityStep))) return drawn
  const feeder = new Feeder(drawn, feeding, rootOf(`${seed}/feeding`).random)
  const isFaultFree = feeder.chance(feeding.faultFreePercent) && isTypical
  const topics = drawn.topics.map(topic =>
    feeding.lateTopics.includes(topic.name)
      ? {
          ...topic,
          // A client may auto-create the topic first, with the broker's `num.partitions`.
          partitions: drawn.cluster.server.numPartitions,
          createdAt: feeder.between(0.5 * shape.chaosUs, 0.8 * shape.chaosUs),
        }
      : topic,
  )
  const createdAt = new Map(topics.flatMap(({ name, createdAt: at }) => (at === undefined ? [] : [[name, at]])))
  const { rest, backlog } = feeder.withBacklog(given, options.operations > 0 ? given.length : feeding.maxRecords)
  const sends = feeder
    .withBroken([...backlog, ...feeder.withBursts(rest)])
    .map(send => afterCreation(send, createdAt.get(send.topic), shape.chaosUs))
  const longerUs = backlog.length * BACKLOG_RECORD_US + (createdAt.size > 0 ? DISCOVERY_US : 0)
  const plan: Plan = {
    ...drawn,
    topics,
    operations: withSends(drawn.operations, sends),
    timing: { ...drawn.timing, settleUs: drawn.timing.settleUs + longerUs },
    swarm: [...drawn.swarm, ...(backlog.length > 0 ? ['backlog'] : []), ...(isFaultFree ? ['no faults'] : [])],
  }
  return isFaultFree ? { ...plan, faults: [], choices: { mode: 'explicit', fired: [] } } : plan
}

class Feeder {
  private readonly plan: Plan
  private readonly feeding: Feeding
  private readonly random: Random

  constructor(plan: Plan, feeding: Feeding, random: Random) {
    this.plan = plan
    this.feeding = feeding
    this.random = random
  }

  between(min: number, max: number): number {
    return drawOne(fc.integer({ min: Math.floor(min), max: Math.floor(max) }), this.random)
  }

  chance(percent: number): boolean {
    return this.between(0, 99) < percent
  }

  private oneOf<T>(all: readonly T[]): T {
    return all[this.between(0, all.length - 1)]!
  }

  /** Returns the keys that hash to the same partition as the record, or all keys if none does. */
  private beside({ topic, key }: Send, keys: readonly string[]): readonly string[] {
    const { partitions } = this.plan.topics.find(({ name }) => name === topic)!
    const partitionOf = (one: string): number => partitionForKey(encodeUtf8(one), partitions)
    const same = keys.filter(one => partitionOf(one) === partitionOf(key ?? KEYS[0]!))
    return same.length > 0 ? same : keys
  }

  /** A small backlog lies in one partition, so that it is one batch. A large one has half of its records there. */
  withBacklog(sends: readonly Send[], maxRecords: number): { rest: readonly Send[]; backlog: readonly Send[] } {
    const { backlog: asked, lateTopics } = this.feeding
    const early = sends.filter(({ topic }) => !lateTopics.includes(topic))
    if (early.length === 0 || (!this.chance(BACKLOGS) && asked === 0)) return { rest: sends, backlog: [] }
    const first = this.oneOf(early)
    const hot = this.beside(first, KEYS).slice(0, HOT_KEYS)
    const count = asked > 0 ? asked : Math.floor(BACKLOG_SHARE * maxRecords)
    const backlog = Array.from({ length: count }, (_, index): Send => {
      const isHot = asked === 0 || index % 2 === 0
      return { ...(isHot ? first : this.oneOf(early)), key: this.oneOf(isHot ? hot : KEYS), at: 0 }
    })
    const kept = asked > 0 ? sends.length : Math.min(sends.length, maxRecords - count)
    return { rest: drawOne(fc.subarray([...sends], { minLength: kept, maxLength: kept }), this.random), backlog }
  }

  /** Some records are sent together with the one before them, most with its key. */
  withBursts(sends: readonly Send[]): readonly Send[] {
    const all = [...sends]
    const bursts = all.length < 2 ? 0 : Math.ceil(all.length / RECORDS_PER_BURST)
    for (let burst = 0; burst < bursts; burst++) {
      const start = this.between(0, all.length - 2)
      const first = { ...all[start]!, key: all[start]!.key ?? this.oneOf(KEYS) }
      const end = Math.min(all.length, start + this.between(2, 5))
      for (let at = start; at < end; at++)
        all[at] = at - start < 2 || this.chance(60) ? first : { ...first, key: this.oneOf(this.beside(first, KEYS)) }
    }
    return all
  }

  /** Inserts each broken record between two valid records of a batch, which must be neither blocked nor dropped. */
  withBroken(sends: readonly Send[]): readonly Send[] {
    const { broken } = this.feeding
    const candidates = sends.filter(({ topic }) => (broken[topic]?.length ?? 0) > 0)
    const all = [...sends]
    const count = candidates.length === 0 ? 0 : this.between(1, 3)
    for (let done = 0; done < count; done++) {
      const good = this.oneOf(candidates)
      const at = all.indexOf(good)
      if (at < 0) continue
      const keyed = { ...good, key: good.key ?? this.oneOf(KEYS) }
      const kind = this.oneOf(broken[good.topic]!)
      const bad = brokenCopy(keyed, kind, keys => this.oneOf(this.beside(keyed, keys)))
      all.splice(at, 1, keyed, bad, keyed)
    }
    return all
  }
}

/** Moves the records of a late topic into the time after its creation, in their order. */
export function afterCreation<T extends PlanOperation>(send: T, createdAt: Micros | undefined, chaosUs: Micros): T {
  if (createdAt === undefined) return send
  const from = Math.min(createdAt + CREATION_US, chaosUs)
  return { ...send, at: from + Math.floor((Math.min(send.at, chaosUs) / chaosUs) * (chaosUs - from)) }
}

/** One producer sends all records of a key, and ids rise with time: in the log, the ids of a key then rise too. */
function withSends(operations: readonly PlanOperation[], sends: readonly Send[]): readonly PlanOperation[] {
  const old = operations.filter(isSingleSend)
  const feeders = [...new Set(old.map(({ client }) => client))].sort()
  const ids = old.map(({ id }) => id).sort((a, b) => a - b)
  const nextId = Math.max(...operations.map(({ id }) => id)) + 1
  const feederAt = new Map<string, string>()
  const numbered = sends
    .toSorted((a, b) => a.at - b.at)
    .map((send, index): Send => {
      // The records of a burst share a producer, whatever their keys, or they would not share a batch.
      const names = [`at ${send.at} ${send.topic}`, ...(send.key === null ? [] : [`key ${send.key}`])]
      const client = feederAt.get(names.at(-1)!) ?? feederAt.get(names[0]!) ?? feeders[index % feeders.length]!
      for (const name of names) feederAt.set(name, client)
      return { ...send, client, id: ids[index] ?? nextId + index - ids.length }
    })
  return [...operations.filter(operation => !isSingleSend(operation)), ...numbered].sort((a, b) => a.at - b.at)
}
