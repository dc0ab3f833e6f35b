/** Tests a broker that is elected again for a state partition while it still loads it for the previous election. */
import { describe, expect, it } from 'vitest'
import type { Task } from '../../../../src/base/task.ts'
import { msToUs } from '../../../../src/base/time.ts'
import { CoordinatorFixture, ID, nameOf, PARTITION } from './coordinator-fixture.ts'

const STALL_MS = 200

/** Elects the broker twice, and stalls the first load. Returns the second epoch. */
function electTwice(f: CoordinatorFixture): number {
  let stalls = 1
  f.env.pause = function* (label): Task<void> {
    if (label === 'coordinator-load' && stalls-- > 0) yield* f.env.sleep(msToUs(STALL_MS)).wait()
  }
  const log = f.logs.log(PARTITION)
  for (let election = 0; election < 2; election++) {
    log.leaderEpoch++
    f.elect()
  }
  return log.leaderEpoch
}

describe('two loads of one state partition', () => {
  it('leave the state of the newer epoch, even if the older load is slower', () => {
    const f = new CoordinatorFixture(2)
    f.ready()
    const coordinatorEpoch = electTwice(f)
    f.env.advance(STALL_MS / 2)
    expect(nameOf(f.peek())).toBe('COORDINATOR_LOAD_IN_PROGRESS')
    f.env.advance(STALL_MS)
    expect(f.coordinator.states.lookUp(ID)).toMatchObject({ coordinatorEpoch })
  })

  it('leave no state if the broker resigns while the newer load waits', () => {
    const f = new CoordinatorFixture(2)
    f.ready()
    const coordinatorEpoch = electTwice(f)
    f.env.advance(STALL_MS / 2)
    f.coordinator.onResignation(PARTITION, coordinatorEpoch + 1)
    f.env.advance(STALL_MS)
    expect(nameOf(f.peek())).toBe('NOT_COORDINATOR')
  })

  it('end although a fix makes the older load give up', () => {
    const f = new CoordinatorFixture(2, { fixes: ['verified-before-replication'] })
    f.logs.commitsAtOnce = false
    f.init()
    const coordinatorEpoch = electTwice(f)
    f.env.advance(2 * STALL_MS)
    f.logs.commit(PARTITION)
    f.env.settle()
    expect(f.coordinator.states.lookUp(ID)).toMatchObject({ coordinatorEpoch })
  })
})
