/** A workload passes only if its operations have worked, and a pass says how well they did. */
// @module-tag long
import fc from 'fast-check'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { defineWorkload, type GeneratorDefinition, OperationFailed } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { whyUnknown } from '../../../src/trial/trial-result.ts'
import { notesOf } from '../../../src/trial/users/notes.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

afterAll(removeFolders)

/** A correct register, whose writes first call `beforeWrite`. */
const register = (beforeWrite: (value: number) => void, more: Partial<GeneratorDefinition> = {}) =>
  defineWorkload({
    name: 'outcomes',
    generator: id => fc.constant(id % 3 === 0 ? { f: 'read' } : { f: 'write', value: id }),
    finalOperations: [{ f: 'read' }],
    operations: [9, 9],
    concurrency: 2,
    recoveryMs: 2000,
    client:
      context =>
      async ({ f, value }) => {
        if (f === 'read') return context.transaction(tx => (tx.get('x') as number | undefined) ?? null)
        beforeWrite(value as number)
        await context.transaction(tx => tx.put('x', value))
      },
    checkers: [{ name: 'linearizable', model: 'register' }],
    ...more,
  })

type Register = ReturnType<typeof register>

function planOf(workload: Register): Plan {
  const families = workload.kind === 'script' && workload.definition.nemesis ? (['crash'] as const) : []
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families, chaosMs: 500, brokers: 1 }, workload)
  return { ...plan, choices: { mode: 'explicit', fired: [] } }
}

async function run(workload: Register, plan = planOf(workload)) {
  const result = await runTrial(plan, workload)
  const errors = notesOf(result.results).filter(({ kind }) => kind === 'error')
  return { ...result, errors, code: whyUnknown(result)?.reasonCode }
}

const released = ({ hasFurtherRounds: _, ...plan }: Plan): Plan => plan
const throwIf = (isBroken: (value: number) => boolean, error?: Error) => (value: number) => {
  if (isBroken(value)) throw error ?? new Error(`no column for ${value}`)
}
const odd = throwIf(value => value % 2 === 1)
const refusedUntil = (ms: number) => throwIf(() => performance.now() < ms, new OperationFailed('read-only'))

it('an error without a fault leaves the trial unknown, and is named with its line', GUARD, async () => {
  const { verdict, code, results } = await run(register(odd))
  expect([verdict, code]).toEqual(['unknown', 'operation-error'])
  expect(results.find(({ reason }) => reason)!.reason).toMatch(/no column.*outcomes\.test\.ts:\d+.*OperationFailed/)
})

it('an error that needs no fault is found although it comes after one', async () => {
  const nemesis: GeneratorDefinition['nemesis'] = async faults => void faults.crash('n1')
  const { errors, code } = await run(register(value => odd(value > 6 ? value : 0), { nemesis }))
  expect([errors, code]).toEqual([[], 'operation-error'])
})

it(
  'a function that has worked and then only ends with info is unknown, but not one that ends with fail',
  GUARD,
  async () => {
    const isLate = (value: number): boolean => value > 6
    expect(await run(register(throwIf(isLate)))).toMatchObject({ verdict: 'unknown', code: 'operation-error' })
    expect(await run(register(throwIf(isLate, new OperationFailed('full'))))).toMatchObject({ verdict: 'valid' })
  },
)

it('a dequeue from an empty queue passes if it throws OperationFailed', async () => {
  const queue = register(() => {}, {
    generator: id =>
      id <= 11 ? fc.constant({ f: id <= 3 ? 'put' : 'take' }) : fc.constantFrom({ f: 'put' }, { f: 'take' }),
    finalOperations: [{ f: 'size' }],
    client:
      context =>
      async ({ f }) => {
        const size = await context.transaction(tx => {
          const before = Number(tx.get('size') ?? 0)
          if (f !== 'size') tx.put('size', Math.max(0, before + (f === 'put' ? 1 : -1)))
          return before
        })
        if (f === 'take' && size === 0) throw new OperationFailed('empty')
      },
    checkers: [],
    check: () => true,
  })
  const { verdict, errors, stats } = await run(queue)
  expect([verdict, errors.length, stats!['size']!.ok]).toEqual(['valid', 0, 2])
})

it('a trial that has checked nothing goes on, unless its plan is of an earlier release', async () => {
  const workload = register(refusedUntil(2000), { recoveryMs: 4000 })
  expect(await run(workload)).toMatchObject({ verdict: 'valid' })
  expect(await run(workload, released(planOf(workload)))).toMatchObject({ code: 'nothing-checked' })
})

it('a trial that has checked nothing within `recoveryMs` is unknown', GUARD, async () => {
  expect(await run(register(refusedUntil(20_000)))).toMatchObject({ verdict: 'unknown', code: 'nothing-checked' })
})

it('a trial that has checked something runs as in an earlier release', async () => {
  const workload = register(odd)
  expect((await run(workload)).digests).toEqual((await run(workload, released(planOf(workload)))).digests)
})

it(
  'shrinking keeps the operations that a failure needs, although further rounds could replace them',
  LONG,
  async () => {
    const client = () => async () => null
    const workload = register(() => {}, { client, finalOperations: [] })
    const { failure } = await checkPlan(planOf(workload), workload, { shrinkBudget: 60 })
    expect(failure!.plan.hasFurtherRounds).toBeUndefined()
    expect(failure!.plan.operations.filter(({ f }) => f === 'request')).toHaveLength(2)
  },
)

const SMALL = { seeds: 1, faults: 'none', brokers: 1, simTime: '500ms' } as const

it('runTrials prints the outcomes of a pass', LONG, async () => {
  const log = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => void vi.restoreAllMocks())
  const workload = register(throwIf(value => value % 2 === 1, new OperationFailed('odd')))
  const { stats } = await runTrials({ ...SMALL, workload, out: emptyFolder() })
  const { ok, fail } = stats!['write']!
  expect(log.mock.calls.join()).toContain(`write: ${ok} ok, ${fail} fail, 0 info`)
})

it('runTrials says how many trials complete the sweep of a pass', LONG, async () => {
  const log = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => void vi.restoreAllMocks())
  const workload = defineWorkload({
    name: 'offsets-as-ids',
    writes: [{ name: 'ids', partitions: 1 }],
    generator: fc.constant({ f: 'generate' }),
    operations: [6, 6],
    client(context) {
      const producer = context.producer()
      return async () => (await producer.send({ topic: 'ids', value: 'id' })).offset
    },
    checkers: [{ name: 'unique-ids' }],
  })
  await runTrials({ seeds: 2, seed: 'a', configuration: 'safe', workload, out: emptyFolder() })
  expect(Number(/raise `seeds` to (\d+)/.exec(log.mock.calls.join())?.[1])).toBeGreaterThan(2)
})

it('a campaign without a valid trial fails although it accepts unknown trials', GUARD, async () => {
  const workload = register(refusedUntil(Infinity))
  const trials = runTrials({ ...SMALL, workload, unknown: 'ignore', report: 'never', out: emptyFolder() })
  await expect(trials).rejects.toThrow('[nothing-checked]')
})
