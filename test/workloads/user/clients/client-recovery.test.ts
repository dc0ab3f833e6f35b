/** After the faults, the clients of a generator must get a definite outcome again. */
// @module-tag long
import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  defineWorkload,
  type GeneratorDefinition,
  KafkaError,
  OperationFailed,
  type ScriptContext,
} from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { whyUnknown } from '../../../../src/trial/trial-result.ts'
import { notesOf } from '../../../../src/trial/users/notes.ts'
import { GUARD, LONG } from '../../../long.ts'
import { checkPlan } from '../../../../src/trial/check-plan.ts'

type Behaviour = (context: ScriptContext) => Promise<void>

/** Every client is restarted once, and behaves as `afterCrash` from then on. */
async function run(afterCrash: Behaviour, more: Partial<GeneratorDefinition> = {}, change = (plan: Plan) => plan) {
  const workload = defineWorkload({
    name: 'recovering',
    generator: id => fc.constant({ f: 'add', value: id }),
    operations: [6, 6],
    recoveryMs: 1000,
    client: context => async () => (context.incarnation > 0 ? afterCrash(context) : undefined),
    async nemesis(nemesis) {
      while (nemesis.history.length < 2) await nemesis.sleep(10)
      for (const name of ['n1', 'n2', 'n3']) nemesis.crash(name)
    },
    check: () => true,
    ...more,
  })
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: ['crash'] as const, chaosMs: 500, brokers: 1 }
  const plan = change(generatePlan('a', options, workload))
  const result = await runTrial(plan, workload)
  return {
    ...result,
    plan,
    workload,
    warnings: notesOf(result.results).map(({ kind }) => kind),
    code: whyUnknown(result)?.reasonCode,
  }
}

const closed = () => Promise.reject(new Error('closed'))
const endless = () => new Promise<void>(() => {})
const finalOperations = [{ f: 'read' }]
const only =
  (names: readonly string[], behaviour: Behaviour): Behaviour =>
  async context =>
    names.includes(context.name) ? behaviour(context) : undefined
const openFor =
  (ms: number, error = new Error('the breaker is open')): Behaviour =>
  async () => {
    if (performance.now() < ms) throw error
  }

it('reports clients that get only errors, and writes no value twice meanwhile', async () => {
  const { findings, history } = await run(closed)
  expect(findings).toMatchObject([{ anomaly: 'no-progress', status: 'bad', evidence: { f: 'add', error: 'closed' } }])
  const values = history.filter(({ f, type }) => f === 'add' && type === 'invoke').map(({ value }) => value)
  expect(values.length).toBeGreaterThan(6)
  expect(new Set(values).size).toBe(values.length)
})

it('shrinks the operations of clients that do not recover', LONG, async () => {
  const { plan, workload } = await run(closed)
  const { failure } = await checkPlan(plan, workload, { shrinkBudget: 15 })
  expect(failure?.finding.anomaly).toBe('no-progress')
  expect(failure!.plan.operations.length).toBeLessThan(plan.operations.length)
})

it('reports one client that waits for ever', LONG, async () => {
  const { findings } = await run(only(['n2'], endless))
  expect(findings).toMatchObject([{ anomaly: 'no-progress', evidence: { client: 'client-2', f: 'add', error: null } }])
})

it('warns of one client that gets only errors, but does not excuse two', LONG, async () => {
  expect(await run(only(['n2'], closed))).toMatchObject({ verdict: 'valid', warnings: ['recovery'] })
  expect(await run(only(['n1', 'n2'], closed))).toMatchObject({ verdict: 'unknown', code: 'not-recovered' })
})

it('waits for a circuit breaker as long as `recoveryMs` says', LONG, async () => {
  const patient = { recoveryMs: 20_000, finalOperations }
  expect(await run(openFor(20_000), patient)).toMatchObject({ verdict: 'valid', warnings: [] })
  expect(await run(openFor(20_000, new OperationFailed('open')), patient)).toMatchObject({ verdict: 'valid' })
  expect((await run(openFor(20_000))).findings).toMatchObject([{ anomaly: 'no-progress' }])
})

it('does not blame the faults for errors that also occur without them', LONG, async () => {
  expect(await run(closed, { client: () => closed })).toMatchObject({ findings: [], code: 'operation-error' })
})

it('does not pass a function that stays broken while another works', GUARD, async () => {
  const client: GeneratorDefinition['client'] =
    ({ incarnation }) =>
    async ({ f }) =>
      incarnation > 0 && f === 'add' ? closed() : undefined
  expect(await run(closed, { client, finalOperations })).toMatchObject({
    code: 'not-recovered',
    warnings: ['recovery'],
  })
})

it('checks no recovery with `recoveryMs: false`', async () => {
  expect(await run(closed, { recoveryMs: false })).toMatchObject({ verdict: 'valid', warnings: [] })
})

it('fails one client whose final read gets only errors', async () => {
  const { findings } = await run(only(['n2'], closed), { finalOperations })
  expect(findings).toMatchObject([{ anomaly: 'no-progress', title: 'The final read of n2 never succeeded: closed' }])
})

const noFaults = ({ nemesis: _, ...plan }: Plan): Plan => ({ ...plan, faults: [] })

/** A correct set whose earlier reads miss elements, as they may, and whose final reads behave as given. */
const setWith = (finalRead: () => Promise<void>): Partial<GeneratorDefinition> => ({
  generator: id => fc.constantFrom({ f: 'add', value: id }, { f: 'read' }),
  operations: [20, 20],
  client:
    () =>
    async ({ f }, { isFinal }) =>
      isFinal ? finalRead() : f === 'read' ? [] : undefined,
  finalOperations,
  checkers: [{ name: 'set' }],
})

it.each([
  ['never succeeded: closed', closed],
  ['never succeeded: refused', () => Promise.reject(new OperationFailed('refused'))],
  ['never ended.', endless],
])('fails without faults if the final read %s, and takes no earlier read for it', async (end, finalRead) => {
  const { findings } = await run(closed, setWith(finalRead), noFaults)
  expect(findings).toMatchObject([{ anomaly: 'no-progress', title: `The final read of n1 ${end}` }])
})

it('is unknown if a final read fails without a time for recovery', GUARD, async () => {
  const refused = () => Promise.reject(new OperationFailed('refused'))
  const result = await run(closed, { ...setWith(refused), recoveryMs: false }, noFaults)
  expect(result).toMatchObject({ findings: [], code: 'final-read-incomplete' })
})

it('does not call the messages of a queue lost if its final drain is refused', async () => {
  const queue: Partial<GeneratorDefinition> = {
    generator: id => fc.constant({ f: 'enqueue', value: id }),
    client:
      () =>
      async (_, { isFinal }) =>
        isFinal ? Promise.reject(new OperationFailed('refused')) : undefined,
    finalOperations: [{ f: 'drain' }],
    checkers: [{ name: 'total-queue' }],
  }
  expect((await run(closed, queue, noFaults)).findings).toMatchObject([{ anomaly: 'no-progress' }])
})

it('fails a client that dies of an error of Kafka without faults, and counts it after one', async () => {
  const diesIn = (incarnation: number): Partial<GeneratorDefinition> => ({
    client(context) {
      if (context.incarnation === incarnation) throw new KafkaError('REQUEST_TIMED_OUT', false)
      return async () => {}
    },
  })
  const { findings } = await run(closed, diesIn(0), noFaults)
  expect(findings.filter(({ status }) => status === 'bad')).toMatchObject([{ anomaly: 'client-error' }])
  expect(await run(closed, diesIn(1))).toMatchObject({ verdict: 'valid', warnings: ['exit'] })
})
