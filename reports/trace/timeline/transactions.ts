/** States of transactional ids, as their coordinators report them. */
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { TransactionSnapshot } from './timeline.ts'
import { addValue, type GrowingTrack } from './track.ts'

export class Transactions {
  readonly all: Record<string, GrowingTrack<TransactionSnapshot | null>> = {}

  observe(event: Observation, time: number): void {
    if (event.kind !== 'transaction-state') return
    const { transactionalId, state: name, producerId, producerEpoch, partitions } = event
    const value = name === 'Dead' ? null : { name, producerId, producerEpoch, partitions }
    addValue((this.all[transactionalId] ??= []), time, value)
  }
}
