/** Partitions: what the controller has registered, and the log of each replica. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { KnownNames } from '../words/known-names.ts'
import { orderNames } from './order-names.ts'
import { RecordContents } from './record-contents.ts'
import { batchKey, type KnownBatches, ReplicaLog } from './replica-log.ts'
import type { PartitionTimeline, ReplicaTimeline } from './timeline.ts'
import { addValue, type GrowingTrack } from './track.ts'

type Registration = PartitionTimeline['registration'][number][1]

export class Partitions {
  private readonly all = new Map<string, Partition>()
  private readonly names: KnownNames
  /** Host -> when its disks last lost data. */
  private readonly losses = new Map<string, number>()

  constructor(names: KnownNames) {
    this.names = names
  }

  /** @param isActiveController only what the active controller decides about partitions counts */
  observe(event: Observation, host: string, time: number, isActiveController: boolean): void {
    if (event.kind === 'machine-crash-loss') this.losses.set(host, time)
    else if (event.kind === 'process-started' && event.wiped) this.wipe(host, time)
    else if (event.kind === 'topic-deleted' && isActiveController) this.deleteTopic(event.topic, time)
    if (!('topic' in event) || !('partition' in event)) return
    const partition = this.partition(partitionName(event.topic, event.partition))
    if (event.kind === 'partition-registered') {
      if (isActiveController) partition.register(event, time, this.names)
    } else if (event.kind === 'became-leader') {
      const log = partition.replica(host)
      // `leader: null`: the replica itself leads.
      addValue(log.role, time, { leader: null, epoch: event.leaderEpoch })
      addValue(log.highWatermark, time, event.highWatermark)
    } else if (event.kind === 'became-follower') {
      const leader = event.leader < 0 ? 'none' : this.names.host(event.leader)
      addValue(partition.replica(host).role, time, { leader, epoch: event.leaderEpoch })
    } else if (CHANGES_LOG.has(event.kind)) {
      partition.replica(host).observe(event, time, this.losses.get(host))
    }
  }

  timelines(contents: RecordContents): Record<string, PartitionTimeline> {
    return Object.fromEntries(
      [...this.all]
        .sort(([a], [b]) => orderNames(a, b))
        .map(([name, partition]) => [name, partition.timeline(isInternal(name) ? NO_CONTENTS : contents)]),
    )
  }

  private partition(name: string): Partition {
    let partition = this.all.get(name)
    if (partition === undefined) this.all.set(name, (partition = new Partition()))
    return partition
  }

  private deleteTopic(topic: string, time: number): void {
    for (const [name, { registration }] of this.all)
      if (name.slice(0, name.lastIndexOf('-')) === topic) addValue(registration, time, null)
  }

  private wipe(host: string, time: number): void {
    for (const { replicas } of this.all.values()) replicas.get(host)?.wipe(time)
  }
}

/** In internal topics brokers keep their own state as binary records, which cannot be shown as text. */
const isInternal = (partition: string): boolean => partition.startsWith('__')
const NO_CONTENTS = new RecordContents()

const CHANGES_LOG: ReadonlySet<string> = new Set([
  'log-append',
  'log-truncate',
  'log-start',
  'log-cleaned',
  'log-deleted',
  'log-loaded',
  'high-watermark',
  'last-stable-offset',
  'marker-written',
])

class Partition {
  readonly registration: GrowingTrack<Registration> = []
  readonly replicas = new Map<string, ReplicaLog>()
  private readonly known: KnownBatches = { markers: new Map(), rewritten: new Map() }

  replica(host: string): ReplicaLog {
    let log = this.replicas.get(host)
    if (log === undefined) this.replicas.set(host, (log = new ReplicaLog(this.known)))
    return log
  }

  register(event: ObservationOf<'partition-registered'>, time: number, names: KnownNames): void {
    const hosts = (ids: readonly number[]): string[] => ids.map(id => names.host(id))
    addValue(this.registration, time, {
      leader: event.leader < 0 ? null : names.host(event.leader),
      epoch: event.leaderEpoch,
      isr: hosts(event.isr),
      elr: hosts(event.elr),
      replicas: hosts(event.replicas),
    })
  }

  /** Decodes records only when they are asked for: a long run has very many. */
  timeline(source: RecordContents): PartitionTimeline {
    const replicas = Object.fromEntries(
      [...this.replicas].sort(([a], [b]) => orderNames(a, b)).map(([host, log]) => [host, log.timeline()]),
    )
    const { known } = this
    let contents: PartitionTimeline['contents'] | undefined
    let records: PartitionTimeline['records'] | undefined
    return {
      registration: this.registration,
      replicas,
      get contents() {
        return (contents ??= contentsOf(Object.values(replicas), known, source))
      },
      get records() {
        return (records ??= newestRecords(Object.values(replicas), this.contents))
      },
    }
  }
}

function contentsOf(
  replicas: readonly ReplicaTimeline[],
  { rewritten }: KnownBatches,
  source: RecordContents,
): PartitionTimeline['contents'] {
  const contents: Record<number, readonly (string | null)[]> = {}
  for (const { batches } of replicas) {
    for (const { crc, writtenCrc, marker, firstOffset } of batches) {
      if (marker !== null || contents[crc] !== undefined) continue
      const texts = source.ofBatch(crc) ?? (writtenCrc === null ? undefined : source.ofBatch(writtenCrc))
      if (texts === undefined) continue
      const removed = rewritten.get(batchKey(firstOffset, crc))?.removed
      contents[crc] = texts.map((text, index) => (removed?.has(firstOffset + index) === true ? null : text))
    }
  }
  return contents
}

function newestRecords(
  replicas: readonly ReplicaTimeline[],
  contents: PartitionTimeline['contents'],
): PartitionTimeline['records'] {
  const records: Record<number, string> = {}
  const batches = replicas.flatMap(log => log.batches).sort((a, b) => a.from - b.from)
  for (const { crc, firstOffset } of batches)
    contents[crc]?.forEach((text, index) => text !== null && (records[firstOffset + index] = text))
  return records
}
