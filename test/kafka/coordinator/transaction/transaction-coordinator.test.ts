/**
 * Tests the transaction coordinator with its log: when a decision counts, the state after a failed write, and the state
 * after a failover.
 */
import { describe, expect, it } from 'vitest'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { KnownIssueId } from '../../../../src/catalogue/known-issues/known-issues.ts'
import type { Task } from '../../../../src/base/task.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { CoordinatorFixture, ID, nameOf, PARTITION } from './coordinator-fixture.ts'

describe.each([1, 2] as const)('a coordinator of version %i', version => {
  it('gives a new id epoch 0, and every later instance the next one', () => {
    const f = new CoordinatorFixture(version)
    expect([f.ready(), f.ready(), f.ready()]).toMatchObject([
      { producerId: 100, producerEpoch: 0 },
      { producerId: 100, producerEpoch: 1 },
      { producerId: 100, producerEpoch: 2 },
    ])
    expect(nameOf(f.init(undefined, 0))).toBe('INVALID_TRANSACTION_TIMEOUT')
    expect(nameOf(f.init(undefined, 900_001))).toBe('INVALID_TRANSACTION_TIMEOUT')
  })

  it('lets an instance go on with what it had, also when it asks twice; an older one is fenced (KIP-360)', () => {
    const f = new CoordinatorFixture(version)
    const first = f.ready()
    const second = f.ready(first)
    expect(second.producerEpoch).toBe(1)
    expect(f.ready(first)).toEqual(second)
    f.ready()
    expect(nameOf(f.init(first))).toBe('PRODUCER_FENCED')
    expect(nameOf(f.init({ producerId: 5, producerEpoch: 0 }))).toBe('PRODUCER_FENCED')
  })

  it('applies a transition when it is acknowledged, and refuses others until then', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.logs.commitsAtOnce = false
    const added = f.add(producer)
    expect([added.answer, f.fields!.state]).toEqual([undefined, 'Empty'])
    expect([f.add(producer).answer, nameOf(f.init()), nameOf(f.end(producer, true))]).toEqual([
      'CONCURRENT_TRANSACTIONS',
      'CONCURRENT_TRANSACTIONS',
      'CONCURRENT_TRANSACTIONS',
    ])
    f.logs.commit(PARTITION)
    f.env.settle()
    expect([added.answer, f.fields!.state]).toEqual(['NONE', 'Ongoing'])
    expect(f.add(producer).answer).toBe('NONE')
  })

  it('verifies by what is committed, whatever is pending', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.add(producer, 'waits')
    f.logs.commitsAtOnce = false
    f.add(producer, 'orders')
    expect([f.verify(producer, 'waits'), f.verify(producer, 'orders')]).toEqual(['NONE', 'TRANSACTION_ABORTABLE'])
    f.logs.commit(PARTITION)
    f.env.settle()
    expect(f.verify(producer, 'orders')).toBe('NONE')
    expect([f.verify({ ...producer, producerEpoch: 9 }), f.verify({ ...producer, producerId: 9 })]).toEqual([
      'PRODUCER_FENCED',
      'INVALID_PRODUCER_ID_MAPPING',
    ])
    f.end(producer, true)
    f.logs.commit(PARTITION)
    f.env.settle()
    expect(f.fields!.state).toBe('PrepareCommit')
    expect(f.verify({ ...producer, producerEpoch: f.fields!.producerEpoch })).toBe('CONCURRENT_TRANSACTIONS')
  })

  it('gives a transition up when the log refuses it', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.logs.log(PARTITION).refusal = ErrorCode.NOT_ENOUGH_REPLICAS
    expect(f.add(producer).answer).toBe('COORDINATOR_NOT_AVAILABLE')
    f.logs.log(PARTITION).refusal = ErrorCode.NONE
    expect([f.fields!.state, f.add(producer).answer]).toEqual(['Empty', 'NONE'])
  })

  it('raises the epoch once for a fence that has to be tried again', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.add(producer)
    f.logs.log(PARTITION).refusal = ErrorCode.NOT_ENOUGH_REPLICAS
    expect([nameOf(f.init()), nameOf(f.init())]).toEqual(['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE'])
    f.logs.log(PARTITION).refusal = ErrorCode.NONE
    expect(nameOf(f.init())).toBe('CONCURRENT_TRANSACTIONS')
    expect(f.fields).toMatchObject({ state: 'CompleteAbort', producerEpoch: 1 })
    expect(f.ready().producerEpoch).toBe(2)
  })

  it('answers NOT_COORDINATOR when leadership moves under a write, and leaves the next state alone', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.logs.commitsAtOnce = false
    const added = f.add(producer)
    f.failOver()
    expect(added.answer).toBe('NOT_COORDINATOR')
    expect(f.fields).toMatchObject({ state: 'Empty', producerEpoch: 0 })
    f.logs.commitsAtOnce = true
    expect(f.add(producer).answer).toBe('NONE')
  })

  it('finishes, after a change of coordinators, what was decided', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.add(producer, 'waits')
    expect(f.end(producer, true).answer).toMatchObject({ errorCode: 0 })
    expect(f.fields!.state).toBe('PrepareCommit')
    f.failOver()
    expect(f.fields).toMatchObject({ state: 'PrepareCommit', producerEpoch: version === 2 ? 1 : 0 })
    expect(f.env.observed('mark').map(({ name }) => name)).toContain('commit-resumed-after-failover')
    expect(nameOf(f.init())).toBe('CONCURRENT_TRANSACTIONS')
  })

  it('tries the completion again while the log refuses it', () => {
    const f = new CoordinatorFixture(version)
    const producer = f.ready()
    f.add(producer, 'waits')
    f.end(producer, false)
    // Deleting the topic removes the last pending marker, but now the log rejects the final record.
    f.logs.log(PARTITION).refusal = ErrorCode.NOT_ENOUGH_REPLICAS
    f.deleteTopic()
    f.env.advance(200)
    expect(f.fields!.state).toBe('PrepareAbort')
    f.logs.log(PARTITION).refusal = ErrorCode.NONE
    f.env.advance(200)
    expect(f.fields!.state).toBe('CompleteAbort')
  })

  it('is silent while it loads, and unknown where it does not lead', () => {
    const f = new CoordinatorFixture(version)
    f.coordinator.onElection(PARTITION, 7)
    expect(nameOf(f.peek())).toBe('COORDINATOR_LOAD_IN_PROGRESS')
    f.env.settle()
    f.coordinator.onResignation(PARTITION, 8)
    expect(nameOf(f.init())).toBe('NOT_COORDINATOR')
  })

  it('uses nothing of a load that its shutdown has cut short', () => {
    const f = new CoordinatorFixture(version)
    f.coordinator.onElection(PARTITION, 7)
    f.coordinator.shutdown()
    f.env.settle()
    expect(nameOf(f.peek())).toBe('COORDINATOR_LOAD_IN_PROGRESS')
  })
})

describe('a transaction that takes too long', () => {
  const late = (version: 1 | 2, ...defects: readonly DefectId[]): unknown[] => {
    const f = new CoordinatorFixture(version, { defects })
    const producer = f.ready()
    f.add(producer)
    f.env.advance(7_000)
    expect(f.fields!.state).toBe('CompleteAbort')
    return [f.add(producer).answer, nameOf(f.end(producer, true))]
  }

  it('is aborted, and its producer fenced', () => {
    expect(late(1)).toEqual(['PRODUCER_FENCED', 'PRODUCER_FENCED'])
    expect(late(2)).toEqual(['PRODUCER_FENCED', 'INVALID_TXN_STATE'])
  })

  it('is waited for as long as the clock of the coordinator before was ahead (transaction-timeout-by-wall-clock)', () => {
    const states = (...fixes: readonly KnownIssueId[]): unknown[] => {
      const f = new CoordinatorFixture(2, { fixes })
      f.env.clockStepMs = 60_000
      f.add(f.ready())
      f.env.clockStepMs = 0
      f.failOver()
      f.env.advance(7_000)
      const early = f.fields!.state
      f.env.advance(60_000)
      return [early, f.fields!.state, f.env.observed('transaction-begins-in-future').length]
    }
    expect(states()).toEqual(['Ongoing', 'CompleteAbort', 1])
    expect(states('transaction-timeout-by-wall-clock')).toEqual(['CompleteAbort', 'CompleteAbort', 1])
  })

  it('is aborted before its time when the clock steps forward (transaction-timeout-by-wall-clock)', () => {
    const state = (...fixes: readonly KnownIssueId[]): unknown => {
      const f = new CoordinatorFixture(2, { fixes })
      f.add(f.ready())
      f.env.clockStepMs = 60_000
      f.env.advance(1_100)
      return [f.fields!.state, f.env.observed('transaction-timed-out').length]
    }
    expect([state(), state('transaction-timeout-by-wall-clock')]).toEqual([
      ['CompleteAbort', 1],
      ['Ongoing', 0],
    ])
  })

  it('with KAFKA-6119 its producer goes on, and commits half of what it wrote', () => {
    expect(late(1, 'KAFKA-6119')).toEqual(['NONE', 'NONE'])
  })
})

describe('an old wish for a transactional id', () => {
  const wishes = (
    fixes: readonly KnownIssueId[],
    ...from: readonly (readonly [peer: string, sendOrder: number])[]
  ): unknown => {
    const f = new CoordinatorFixture(1, { fixes })
    const answers = from.map(([peer, sendOrder]) => nameOf(f.init(undefined, undefined, { peer, sendOrder })))
    return [...answers, f.env.observed('late-init-taken').length]
  }

  it('is taken like a new one, and refused when fixed', () => {
    expect(wishes([], ['a', 5], ['a', 6], ['a', 5])).toEqual(['NONE', 'NONE', 'NONE', 1])
    expect(wishes(['late-init-fences'], ['a', 5], ['a', 6], ['a', 5], ['a', 6])).toEqual([
      'NONE',
      'NONE',
      'REQUEST_TIMED_OUT',
      'NONE',
      0,
    ])
  })

  it('is not known from that of another host, which may have sent it earlier', () => {
    expect(wishes(['late-init-fences'], ['a', 6], ['b', 5])).toEqual(['NONE', 'NONE', 0])
  })
})

it('a late request to add a partition opens a transaction after the end of its own, unless fixed', () => {
  const late = (...fixes: readonly KnownIssueId[]): unknown => {
    const f = new CoordinatorFixture(1, { fixes })
    const producer = f.ready()
    const add = (sendOrder: number) => f.add(producer, 'orders', { peer: 'a', sendOrder }).answer
    const whileOpen = [add(5), add(7), add(4)]
    f.end(producer, true)
    return [...whileOpen, add(6), f.fields!.state, f.env.observed('late-add-taken').length]
  }
  expect(late()).toEqual(['NONE', 'NONE', 'NONE', 'NONE', 'Ongoing', 1])
  expect(late('late-add-opens-transaction')).toEqual(['NONE', 'NONE', 'NONE', 'REQUEST_TIMED_OUT', 'CompleteCommit', 0])
})

it('a producer that was fenced aborts the transaction of its successor when it asks for the next epoch, unless fixed', () => {
  const asked = (...fixes: readonly KnownIssueId[]): unknown => {
    const f = new CoordinatorFixture(1, { fixes })
    const old = f.ready()
    const successor = f.ready()
    f.add(successor)
    return [
      nameOf(f.init(old)),
      f.fields!.state,
      nameOf(f.end(successor, true)),
      f.env.observed('stale-epoch-taken').length,
    ]
  }
  expect(asked()).toEqual(['CONCURRENT_TRANSACTIONS', 'CompleteAbort', 'PRODUCER_FENCED', 1])
  expect(asked('stale-epoch-fences')).toEqual(['PRODUCER_FENCED', 'Ongoing', 'NONE', 0])
})

it('a new coordinator fences the retry of a request for the next epoch, unless fixed', () => {
  const retried = (hasSuccessor: boolean, ...fixes: readonly KnownIssueId[]): unknown => {
    const f = new CoordinatorFixture(1, { fixes })
    const old = f.ready()
    f.ready(hasSuccessor ? undefined : old)
    f.failOver()
    return [nameOf(f.init(old)), f.fields!.producerEpoch, f.env.observed('epoch-retry-fenced').length]
  }
  expect(retried(false)).toEqual(['PRODUCER_FENCED', 1, 1])
  expect(retried(false, 'last-epoch-not-stored')).toEqual(['NONE', 1, 0])
  expect(retried(true)).toEqual(['PRODUCER_FENCED', 1, 0])
  expect(retried(true, 'last-epoch-not-stored')).toEqual(['PRODUCER_FENCED', 1, 0])
})

it.each(['late', 'stale'])('with version 2, a %s InitProducerId makes the commit fail with INVALID_TXN_STATE', kind => {
  const f = new CoordinatorFixture(2)
  const old = f.ready()
  const successor = f.ready()
  f.add(successor)
  expect(nameOf(kind === 'stale' ? f.init(old) : f.init())).toBe('CONCURRENT_TRANSACTIONS')
  expect(nameOf(f.end(successor, true))).toBe('INVALID_TXN_STATE')
})

describe('a coordinator that was deposed and does not know it', () => {
  const refusal = (errorCode: number, ...fixes: readonly KnownIssueId[]): unknown => {
    const f = new CoordinatorFixture(1, { fixes })
    f.ready()
    f.logs.loseLeadership(PARTITION)
    let answer: number | undefined
    f.env.spawn(
      'ask',
      (function* (): Task<void> {
        answer = yield* f.coordinator.states.confirmed(ID, errorCode)
      })(),
    )
    f.env.settle()
    return [answer, f.env.observed('coordinator-read').length]
  }

  it('refuses producers from memory; fixed, it finds out first', () => {
    expect(refusal(ErrorCode.PRODUCER_FENCED)).toEqual([ErrorCode.PRODUCER_FENCED, 1])
    expect(refusal(ErrorCode.PRODUCER_FENCED, 'deposed-coordinator-answers')).toEqual([ErrorCode.NOT_COORDINATOR, 0])
    expect(refusal(ErrorCode.CONCURRENT_TRANSACTIONS, 'deposed-coordinator-answers')).toEqual([
      ErrorCode.CONCURRENT_TRANSACTIONS,
      0,
    ])
  })
})

describe('historical defects', () => {
  it('KAFKA-18464: an abort right after a commit, with nothing written, is told to come again and not that it is fenced', () => {
    const abort = (...defects: readonly DefectId[]): string => {
      const f = new CoordinatorFixture(2, { defects })
      const producer = f.ready()
      f.add(producer, 'waits')
      const next = f.end(producer, true).answer!
      return nameOf(f.end(next, false))
    }
    expect(abort()).toBe('CONCURRENT_TRANSACTIONS')
    expect(abort('KAFKA-18464')).toBe('PRODUCER_FENCED')
  })

  it('KAFKA-18660: the next coordinator knows which id the producer was given when its epochs ran out', () => {
    const rotated = (...defects: readonly DefectId[]): string | undefined => {
      const f = new CoordinatorFixture(2, { defects, buggify: ['few-epochs'] })
      let producer = f.ready()
      for (let i = 0; i < 5; i++) producer = f.ready()
      expect(producer.producerEpoch).toBe(5)
      f.add(producer, 'waits')
      const next = f.end(producer, true).answer!
      expect(next).toMatchObject({ producerId: 101, producerEpoch: 0 })
      f.failOver()
      f.deleteTopic()
      f.env.advance(100)
      expect(f.fields!.state).toBe('CompleteCommit')
      return f.add(next).answer
    }
    expect(rotated()).toBe('NONE')
    expect(rotated('KAFKA-18660')).toBe('INVALID_PRODUCER_ID_MAPPING')
  })

  it('KAFKA-9600: EndTxn takes only the current epoch, and a new instance aborts with the next one', () => {
    const run = (...defects: readonly DefectId[]): unknown[] => {
      const f = new CoordinatorFixture(1, { defects })
      const producer = f.ready()
      f.add(producer, 'waits')
      f.init()
      return [
        f.fields!.producerEpoch,
        nameOf(
          new CoordinatorFixture(1, { defects }).withOngoing(f => f.end({ producerId: 100, producerEpoch: 3 }, true)),
        ),
      ]
    }
    expect(run()).toEqual([1, 'PRODUCER_FENCED'])
    expect(run('KAFKA-9600')).toEqual([0, 'NONE'])
  })

  it('KAFKA-17754: a late copy of an EndTxn decides the next transaction under version 1, never under version 2', () => {
    const late = (version: 1 | 2, ...defects: readonly DefectId[]): unknown[] => {
      const f = new CoordinatorFixture(version, { defects })
      const first = f.ready()
      f.add(first)
      const next = f.end(first, true).answer!
      const second = version === 2 ? next : first
      f.add(second)
      // The late copy arrives during the second transaction.
      return [nameOf(f.end(first, true)), f.fields!.state]
    }
    expect(late(1)).toEqual(['NONE', 'CompleteCommit'])
    expect(late(2)).toEqual(['PRODUCER_FENCED', 'Ongoing'])
    expect(late(2, 'KAFKA-17754')).toEqual(['NONE', 'CompleteCommit'])
  })

  it('KAFKA-10080: a transaction is completed once, however many responses find that theirs was the last', () => {
    const completions = (...defects: readonly DefectId[]): number => {
      const f = new CoordinatorFixture(1, { defects, interleaves: true })
      const producer = f.ready()
      f.add(producer, 'led-by-9')
      f.add(producer, 'led-by-10')
      f.end(producer, true)
      f.network.open()
      f.env.settle()
      const written = f.logs.log(PARTITION).batches.length
      try {
        // Both leaders respond at the same time.
        expect(f.network.acceptMarkers()).toBe(2)
        f.env.settle()
      } catch (error) {
        expect((error as Error).message).toContain('to CompleteCommit while')
      }
      return f.logs.log(PARTITION).batches.length - written
    }
    expect(completions()).toBe(1)
    expect(completions('KAFKA-10080')).toBe(2)
  })
})
