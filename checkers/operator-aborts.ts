/** Tells the abort markers that an operator has requested from those of transaction coordinators. */
import type { ObservationOf } from '../src/simulator/api/observation.ts'

type Transaction = Omit<ObservationOf<'operator-aborts'>, 'kind'>

export class OperatorAborts {
  private readonly requested = new Set<string>()

  add(transaction: Transaction): void {
    this.requested.add(keyOf(transaction))
  }

  has(marker: ObservationOf<'marker-written'>): boolean {
    return !marker.commit && this.requested.has(keyOf(marker))
  }
}

function keyOf({ topic, partition, producerId, firstOffset }: Transaction): string {
  return `${topic} ${partition} ${producerId} ${firstOffset}`
}
