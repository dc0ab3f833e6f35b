/** The changes of min.insync.replicas while a cluster runs, which are the precondition of several known issues. */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Detectors } from './detector.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'

const MIN_ISR = 'min.insync.replicas'

interface MinIsrChange {
  /** null: a default, which concerns all topics. */
  readonly topic: string | null
  readonly value: number
  /** Of the ConfigRecord; Infinity with ZooKeeper. */
  readonly metadataOffset: number
  readonly node: string
  readonly time: number
}

export class MinIsrChanges {
  private readonly changes: MinIsrChange[] = []
  /** By topic: its own value. */
  private readonly values = new Map<string, string | undefined>()
  private clusterDefault = '1'
  private readonly registrations: PartitionRegistrations

  readonly detectors: Detectors = {
    // A new controller may lack the last changes of its predecessor, and write them again.
    'controller-active': () => this.values.clear(),
    'configs-changed': (event, node, time) => {
      const { topic, brokerId, configs, batch } = event
      const isChange = this.isChange(event)
      if (topic !== null) this.values.set(topic, configs[MIN_ISR])
      else if (brokerId === undefined) this.clusterDefault = configs[MIN_ISR] ?? '1'
      if (!isChange) return
      const value = Number(configs[MIN_ISR] ?? this.clusterDefault)
      this.changes.push({ topic, value, metadataOffset: batch?.lastOffset ?? Infinity, node, time })
    },
  }

  constructor(registrations: PartitionRegistrations) {
    this.registrations = registrations
  }

  get isEmpty(): boolean {
    return this.changes.length === 0
  }

  latest(topic: string): MinIsrChange | undefined {
    return this.changes.findLast(change => change.topic === null || change.topic === topic)
  }

  /** True if a broker that has applied the metadata up to this offset lacks a change for the topic. */
  hasChangeAfter(topic: string, metadataOffset: number): boolean {
    return this.changes.some(change => (change.topic ?? topic) === topic && change.metadataOffset > metadataOffset)
  }

  private isChange({ topic, configs, batch }: ObservationOf<'configs-changed'>): boolean {
    if (batch?.names.includes(MIN_ISR) === false) return false
    // Kafka writes the settings of brokers even if they are unchanged (KAFKA-14136).
    // The first settings of a new topic are no change.
    if (topic === null) return batch !== undefined || MIN_ISR in configs
    if (this.registrations.keysOfTopic(topic).length === 0) return false
    return !this.values.has(topic) || this.values.get(topic) !== configs[MIN_ISR]
  }
}
