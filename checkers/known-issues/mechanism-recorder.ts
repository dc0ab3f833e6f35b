/** Records the mechanisms of known issues (known-issues.ts) that nodes report while a trial runs. */
import type { Observation, ObservationKind, Observer } from '../../src/simulator/api/observation.ts'
import { brokerEpochMechanisms } from './detectors/broker-epoch-mechanisms.ts'
import { controllerMechanisms, lateRegistrations } from './detectors/controller-mechanisms.ts'
import type { AnyDetector, Detection, Detectors } from './detector.ts'
import { ensembleMechanisms } from './detectors/ensemble-mechanisms.ts'
import { FileTimes } from './file-times.ts'
import { groupMechanisms } from './detectors/group-mechanisms.ts'
import { loadMechanisms } from './detectors/load-mechanisms.ts'
import { cleanerMechanisms, indexMechanisms, logMechanisms } from './detectors/log-mechanisms.ts'
import { type Mechanism, Mechanisms } from './mechanisms.ts'
import { MinIsrChanges } from './min-isr-changes.ts'
import { PartitionRegistrations } from './partition-registrations.ts'
import { producerMechanisms } from './detectors/producer-mechanisms.ts'
import { quorumMechanisms } from './detectors/quorum-mechanisms.ts'
import { readerMechanisms } from './detectors/reader-mechanisms.ts'
import { RecordLosses } from './record-losses.ts'
import { ReplicaStates } from './replica-states.ts'
import { replicationMechanisms, watermarkMechanisms } from './detectors/replication-mechanisms.ts'
import { transactionMechanisms } from './detectors/transaction-mechanisms.ts'
import {
  lastReplicaMechanisms,
  lateRequestMechanisms,
  staleConfigMechanisms,
  zookeeperMechanisms,
} from './detectors/zookeeper-mechanisms.ts'

/** An observer for every trial, so it must be cheap: it does only a few steps for each appended batch. */
export class MechanismRecorder implements Observer {
  readonly seen = new Mechanisms()
  /** By kind of observation. */
  private readonly detectors = new Map<string, readonly AnyDetector[]>()
  private readonly losses: RecordLosses
  /** By kind of observation: the mechanisms that it may end. */
  private readonly lasting = new Map<string, Set<Mechanism>>()

  constructor() {
    const registrations = new PartitionRegistrations()
    const replicas = new ReplicaStates()
    const minIsr = new MinIsrChanges(registrations)
    this.losses = new RecordLosses(registrations, replicas, this.seen)
    const fileTimes = new FileTimes()
    const cluster = { registrations, replicas, minIsr, fileTimes, logs: this.losses }
    const tables: readonly Detectors[] = [
      { 'partition-registered': event => registrations.follow(event) },
      this.seen.coordinators.detectors,
      this.seen.logTimes.detectors,
      this.seen.facts.detectors,
      replicas.detectors,
      minIsr.detectors,
      fileTimes.detectors,
      controllerMechanisms(registrations, minIsr),
      lateRegistrations(registrations),
      replicationMechanisms(cluster),
      watermarkMechanisms(cluster),
      quorumMechanisms(registrations),
      logMechanisms(cluster, this.seen),
      indexMechanisms(cluster),
      cleanerMechanisms(cluster, this.seen.logTimes),
      loadMechanisms(this.seen.logTimes),
      readerMechanisms(cluster),
      producerMechanisms(this.seen),
      groupMechanisms(cluster),
      transactionMechanisms(),
      brokerEpochMechanisms(cluster),
      ensembleMechanisms(registrations),
      zookeeperMechanisms(registrations),
      lateRequestMechanisms(registrations),
      lastReplicaMechanisms(),
      staleConfigMechanisms(),
      // Last, because one observation may show both a mechanism and the loss that it causes.
      this.losses.detectors,
    ]
    for (const [kind, detect] of tables.flatMap(table => Object.entries(table)))
      this.detectors.set(kind, [...(this.detectors.get(kind) ?? []), detect as AnyDetector])
  }

  /** `request-sent` is half of all observations, and no mechanism depends on it. */
  wants(kind: ObservationKind): boolean {
    return kind !== 'request-sent'
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    this.endMechanisms(event, node, time)
    const detectors = this.detectors.get(event.kind)
    if (detectors === undefined) return
    for (const detect of detectors) {
      const detected = detect(event, node, time)
      if (detected === undefined) continue
      const observed = { kind: event.kind, host: node }
      for (const detection of [detected].flat()) {
        for (const mechanism of this.seen.add(detection, observed, time)) this.follow(mechanism, detection, event)
      }
    }
  }

  private follow(mechanism: Mechanism, detection: Detection, event: Observation): void {
    this.losses.watch(mechanism, detection, event)
    for (const kind of Object.keys(mechanism.until ?? {}))
      this.lasting.set(kind, (this.lasting.get(kind) ?? new Set<Mechanism>()).add(mechanism))
  }

  private endMechanisms(event: Observation, node: string, time: number): void {
    const lasting = this.lasting.get(event.kind)
    if (lasting === undefined) return
    for (const mechanism of lasting) {
      const ends = mechanism.until![event.kind] as (event: Observation, node: string, key: string) => boolean
      if (mechanism.endedAt > time && ends(event, node, mechanism.key)) mechanism.endedAt = time
      if (mechanism.endedAt <= time) lasting.delete(mechanism)
    }
  }
}
