/**
 * Coordinator equivalence of transactions, with producer ids that run out of epochs. The coordinator
 * crashes before an append, before its commit, or before the response, while markers are still to be written. The next
 * coordinator has the committed state, and a client that retries reaches the same outcomes as without the crash. Tests
 * a crash at every request, not at random requests.
 */
// @module-tag long
import { describe, expect, it } from 'vitest'
import type { ProducerIdAndEpoch } from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts'
import type { TransactionFields } from '../../../../src/kafka/coordinator/transaction/transaction-metadata.ts'
import { errorName } from '../../../../src/kafka/protocol/errors.ts'
import { CoordinatorFixture, PARTITION } from './coordinator-fixture.ts'
import type { Pending } from './coordinator-fixture.ts'

const BOUNDARIES = ['before append', 'before commit', 'before answer'] as const
type Boundary = (typeof BOUNDARIES)[number]
const TRANSACTIONS = 17

/**
 * Sends requests and retries each until the coordinator no longer returns a retriable error. The coordinator crashes
 * once, at the n-th request.
 */
class Application {
  readonly f: CoordinatorFixture
  requests = 0
  private readonly kill: number
  private readonly boundary: Boundary

  constructor(version: 1 | 2, kill: number, boundary: Boundary) {
    this.f = new CoordinatorFixture(version, { buggify: ['few-epochs'] })
    this.kill = kill
    this.boundary = boundary
  }

  request<T>(ask: () => Pending<T>, isAgain: (answer: T) => boolean): T {
    for (let attempt = 0; attempt < 20; attempt++) {
      const { answer } = this.requests++ === this.kill ? this.killed(ask) : ask()
      if (answer !== undefined && !isAgain(answer)) return answer
      this.f.writeMarkers()
    }
    throw new Error('no answer')
  }

  private killed<T>(ask: () => Pending<T>): Pending<T> {
    const { f, boundary } = this
    if (boundary === 'before append') f.failOver()
    else {
      f.logs.commitsAtOnce = boundary === 'before answer'
      ask()
      const live = f.fields
      f.logs.commitsAtOnce = true
      f.failOver()
      // Acknowledged state must survive. Other state may be lost or, if the new coordinator has read it, may survive.
      if (boundary === 'before answer') expect(onDisk(f.fields)).toEqual(onDisk(live))
    }
    return { answer: undefined }
  }
}

/** The log does not store the last producer epoch, so a retry after a failover cannot find it. */
function onDisk(fields: TransactionFields | undefined): unknown {
  return fields === undefined
    ? undefined
    : { ...fields, lastProducerEpoch: -1, partitions: [...fields.partitions.keys()], previousProducerId: -1 }
}

function outcomes(
  version: 1 | 2,
  kill = -1,
  boundary: Boundary = 'before append',
): { readonly outcomes: string[]; readonly requests: number } {
  const app = new Application(version, kill, boundary)
  const { f } = app
  const again = [
    'CONCURRENT_TRANSACTIONS',
    'NOT_COORDINATOR',
    'COORDINATOR_NOT_AVAILABLE',
    'COORDINATOR_LOAD_IN_PROGRESS',
  ]
  const ended = ({ errorCode }: { errorCode: number }): boolean => again.includes(errorName(errorCode))
  let producer: ProducerIdAndEpoch = app.request(() => f.init(), ended)
  const seen: string[] = []
  for (let i = 0; i < TRANSACTIONS; i++) {
    const commit = i % 3 !== 1
    const added = app.request(
      () => f.add(producer, 'waits'),
      answer => again.includes(answer),
    )
    expect(added).toBe('NONE')
    const answer = app.request(() => f.end(producer, commit), ended)
    expect(errorName(answer.errorCode), `transaction ${i}`).toBe('NONE')
    f.writeMarkers()
    seen.push(f.fields!.state)
    producer = version === 2 ? answer : i % 4 === 3 ? app.request(() => f.init(), ended) : producer
  }
  expect(f.logs.log(PARTITION).batches.length).toBeGreaterThan(3 * TRANSACTIONS)
  return { outcomes: seen, requests: app.requests }
}

describe.each([1, 2] as const)('version %i', version => {
  const undisturbed = outcomes(version)

  it.each(BOUNDARIES)('killed %s', boundary => {
    expect(undisturbed.requests).toBeGreaterThan(2 * TRANSACTIONS)
    for (let kill = 0; kill < undisturbed.requests; kill++) {
      expect(outcomes(version, kill, boundary).outcomes, `request ${kill}`).toEqual(undisturbed.outcomes)
    }
  })
})
