/** A new leader must fence its predecessor before it restores the state. */
import { runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'
import { fenceThenRestore, leaderWorkload, restoreThenFence } from './leader.ts'

// A leader is paused while it takes over, until its successor has issued a ticket.
const scenario = [{ fault: 'pause', before: 'InitProducerId', until: 'after EndTxn' }] as const

test('a leader that fences first issues each ticket once', { timeout: 600_000 }, async () => {
  await runTrials({ workload: leaderWorkload('fences-first', fenceThenRestore) })
})

test('a leader that restores first issues a ticket twice', { timeout: 600_000 }, async () => {
  const trials = runTrials({ workload: leaderWorkload('restores-first', restoreThenFence), scenario })
  await expect(trials).rejects.toThrow('FAIL nonlinearizable')
})
