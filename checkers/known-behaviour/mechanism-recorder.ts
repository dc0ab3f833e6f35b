/** Records the mechanisms of known behaviours (known-behaviour.ts) that nodes report while a trial runs. */
import type { Observation, ObservationKind, Observer } from '../../src/env/observation.ts'
import type { AnyDetector, Detectors } from './detector.ts'
import { groupMechanisms } from './group-mechanisms.ts'
import { cleanerMechanisms, indexMechanisms, logMechanisms } from './log-mechanisms.ts'
import { Mechanisms } from './mechanisms.ts'
import { PartitionRegistrations } from './partition-registrations.ts'
import { producerMechanisms } from './producer-mechanisms.ts'
import { readerMechanisms } from './reader-mechanisms.ts'
import { replicationMechanisms } from './replication-mechanisms.ts'
import { transactionMechanisms } from './transaction-mechanisms.ts'

/** An observer for every trial, so it must be cheap: it does only a few steps for each appended batch. */
export class MechanismRecorder implements Observer {
  readonly seen = new Mechanisms()
  private readonly detectors: Detectors

  constructor() {
    const registrations = new PartitionRegistrations()
    // No kind of observation is in two of the tables.
    this.detectors = {
      'partition-registered': event => registrations.follow(event),
      ...replicationMechanisms(registrations),
      ...logMechanisms(registrations),
      ...indexMechanisms(registrations),
      ...cleanerMechanisms(),
      ...readerMechanisms(registrations),
      ...producerMechanisms(this.seen),
      ...groupMechanisms(registrations),
      ...transactionMechanisms(),
    }
  }

  /** `request-sent` is half of all observations, and no mechanism depends on it. */
  wants(kind: ObservationKind): boolean {
    return kind !== 'request-sent'
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    const detect = this.detectors[event.kind] as AnyDetector | undefined
    const detected = detect?.(event, node, time)
    if (detected === undefined) return
    for (const detection of [detected].flat()) this.seen.add(detection, { kind: event.kind, host: node }, time)
  }
}
