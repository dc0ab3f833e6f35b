/** Tests that a suite's only fault is marked if the failure needs it, and not merely the operation that follows it. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineService } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { killOf } from '../../../src/plan/sweep/experiment-faults.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../long.ts'

async function reportOf(isWrong: (numbers: readonly unknown[]) => boolean) {
  const workload = defineService({
    name: 'tickets',
    entry: '../../service/programs/operations-numbered.mjs',
    writes: [{ name: 'tickets', partitions: 1 }],
    // The trial's own producers record operations with this name too.
    generator: fc.constant({ f: 'send' }),
    operations: [1, 1],
    instances: 1,
    checkers: [
      {
        name: 'numbers',
        *check(history) {
          const operations = history.filter(({ type, f }) => type === 'ok' && f === 'send')
          if (isWrong(operations.map(({ value }) => value))) yield { anomaly: 'wrong-number', title: 'No.', operations }
        },
      },
    ],
  })
  const base = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
  const { client: host } = base.operations.find(({ f }) => f === 'run')!
  const { conditions: _, hasFurtherRounds: __, ...plan } = base
  const { model } = await traceRun(
    {
      plan: {
        ...plan,
        faults: [{ id: 0, when: { at: 30_000_000 }, action: killOf({ host }) }],
        choices: { mode: 'explicit', fired: [] },
        timing: { ...plan.timing, chaosUs: 35_000_000 },
      },
      token: undefined,
      remaining: [{ element: { kind: 'fault', id: 0 }, text: 'kill', without: 'passes' }],
    },
    workload,
  )
  const { whatHappened, whichFaults } = model.verdict
  return { whatHappened, whichFaults, fault: whatHappened.find(({ text }) => text.startsWith('Fault')) }
}

it('marks a kill after which a number is given out again, and tells of a disconnect', LONG, async () => {
  const { fault, whatHappened } = await reportOf(numbers => new Set(numbers).size < numbers.length)
  expect(fault).toMatchObject({ isOnChain: true })
  expect(whatHappened[0]).toMatchObject({
    text: expect.stringContaining('disconnects its consumer of group tickets'),
    source: expect.stringMatching(/numbered\.mjs:7$/),
  })
})

it('does not mark a kill if the operation after it fails the check by itself', LONG, async () => {
  const { fault, whichFaults } = await reportOf(numbers => numbers.length > 1)
  expect([fault!.isOnChain, whichFaults]).toEqual([
    undefined,
    expect.stringContaining('Without it the run still fails'),
  ])
})
