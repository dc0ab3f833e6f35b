/** Records the mechanisms of known issues (known-issues.ts) that nodes report while a trial runs. */
import type { Observation, ObservationKind, Observer } from '../../src/env/observation.ts'
import { brokerEpochMechanisms } from './broker-epoch-mechanisms.ts'
import { CoordinatorLogs } from './coordinator-logs.ts'
import type { AnyDetector, Detectors } from './detector.ts'
import { ensembleMechanisms } from './ensemble-mechanisms.ts'
import { groupMechanisms } from './group-mechanisms.ts'
import { cleanerMechanisms, indexMechanisms, logMechanisms } from './log-mechanisms.ts'
import { Mechanisms } from './mechanisms.ts'
import { PartitionRegistrations } from './partition-registrations.ts'
import { producerMechanisms } from './producer-mechanisms.ts'
import { quorumMechanisms } from './quorum-mechanisms.ts'
import { readerMechanisms } from './reader-mechanisms.ts'
import { replicationMechanisms } from './replication-mechanisms.ts'
import { transactionMechanisms } from './transaction-mechanisms.ts'
import {
  lastReplicaMechanisms,
  lateRequestMechanisms,
  staleConfigMechanisms,
  zookeeperMechanisms,
} from './zookeeper-mechanisms.ts'

/** An observer for every trial, so it must be cheap: it does only a few steps for each appended batch. */
export class MechanismRecorder implements Observer {
  readonly seen = new Mechanisms()
  /** By kind of observation. */
  private readonly detectors = new Map<string, readonly AnyDetector[]>()
  private readonly coordinatorLogs: CoordinatorLogs

  constructor() {
    const registrations = new PartitionRegistrations()
    this.coordinatorLogs = new CoordinatorLogs()
    const tables: readonly Detectors[] = [
      { 'partition-registered': event => registrations.follow(event) },
      this.seen.coordinators.detectors,
      this.seen.logTimes.detectors,
      replicationMechanisms(registrations),
      quorumMechanisms(registrations, this.seen),
      logMechanisms(registrations, this.seen.logTimes),
      indexMechanisms(registrations),
      cleanerMechanisms(this.seen.logTimes),
      readerMechanisms(registrations),
      producerMechanisms(this.seen),
      groupMechanisms(registrations),
      transactionMechanisms(),
      brokerEpochMechanisms(),
      ensembleMechanisms(registrations),
      zookeeperMechanisms(registrations),
      lateRequestMechanisms(registrations),
      lastReplicaMechanisms(),
      staleConfigMechanisms(),
      // Last, because one observation may show both a mechanism and the loss that it causes.
      this.coordinatorLogs.detectors,
    ]
    for (const [kind, detect] of tables.flatMap(table => Object.entries(table)))
      this.detectors.set(kind, [...(this.detectors.get(kind) ?? []), detect as AnyDetector])
  }

  /** `request-sent` is half of all observations, and no mechanism depends on it. */
  wants(kind: ObservationKind): boolean {
    return kind !== 'request-sent'
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    const detectors = this.detectors.get(event.kind)
    if (detectors === undefined) return
    for (const detect of detectors) {
      const detected = detect(event, node, time)
      if (detected === undefined) continue
      const observed = { kind: event.kind, host: node }
      for (const detection of [detected].flat()) {
        this.seen.add(detection, observed, time)
        this.coordinatorLogs.noteCause(detection, event, node, time)
      }
    }
  }
}
