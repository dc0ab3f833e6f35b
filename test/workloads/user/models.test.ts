/** Tests what a trial adds to a model: the ends of processes, and the run without faults for a result's type. */
// @module-tag long
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineWorkload, type GeneratorDefinition, OperationFailed } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'

/** Crashes the client of the first operation that succeeds. */
const crash: GeneratorDefinition['nemesis'] = async nemesis => {
  const first = () => nemesis.history.find(({ type }) => type === 'ok')
  while (first() === undefined) await nemesis.sleep(10)
  nemesis.crash(first()!.client)
}

async function anomaliesOf(definition: Omit<GeneratorDefinition, 'name'>) {
  const workload = defineWorkload({ name: 'model', operations: [18, 18], recoveryMs: false, ...definition })
  const families = definition.nemesis ? (['crash'] as const) : []
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families, chaosMs: 1000, brokers: 1 }
  const { verdict, findings } = await runTrial(generatePlan('a', options, workload), workload)
  return [verdict, ...findings.map(({ anomaly }) => anomaly)]
}

/** A restarted client frees the lock of its old process. If `isReentrant`, it then acquires the lock every time. */
const lock = (model: string, isReentrant: boolean): Omit<GeneratorDefinition, 'name'> => ({
  generator: fc.constant({ f: 'acquire' }),
  client: context => async () => {
    const me = [context.host, context.incarnation]
    const isAcquired = await context.transaction(tx => {
      const [host, incarnation] = (tx.get('holder') ?? []) as typeof me
      const isFree =
        host === undefined || (host === me[0] && incarnation !== me[1]) || (isReentrant && context.incarnation > 0)
      if (isFree) tx.put('holder', me)
      return isFree
    })
    if (!isAcquired) throw new OperationFailed('held')
  },
  nemesis: crash,
  checkers: [{ name: 'linearizable', model }],
})

it.each([
  ['mutex', 'a correct', ['invalid', 'nonlinearizable']],
  ['session-lock', 'a correct', ['valid']],
  ['session-lock', 'a faulty', ['invalid', 'nonlinearizable']],
])('after a crash of the holder, the model %s finds %s lock %j', async (model, kind, expected) => {
  expect(await anomaliesOf(lock(model, kind === 'a faulty'))).toEqual(expected)
})

it.each([
  ['valid', 'leaves the lock alone', false],
  ['invalid', 'frees the lock when it starts', true],
])('a session lock is %s if another client that has crashed %s', async (verdict, _, freesAtStart) => {
  const client: GeneratorDefinition['client'] = async context => {
    if (freesAtStart && context.incarnation > 0) await context.transaction(tx => tx.put('isHeld', false))
    return async () => {
      const wasHeld = await context.transaction(tx => {
        const isHeld = tx.get('isHeld') === true
        tx.put('isHeld', true)
        return isHeld
      })
      if (wasHeld) throw new OperationFailed('held')
    }
  }
  const nemesis: GeneratorDefinition['nemesis'] = async faults => {
    const refused = () => faults.history.find(({ type }) => type === 'fail')
    const holder = () => faults.history.find(({ type }) => type === 'ok')
    while (refused() === undefined || holder() === undefined) await faults.sleep(10)
    faults.crash(holder()!.client === 'n1' ? 'n2' : 'n1')
  }
  expect((await anomaliesOf({ ...lock('session-lock', false), client, nemesis }))[0]).toBe(verdict)
})

const counter = (isText: (incarnation: number, isFinal: boolean) => boolean): Omit<GeneratorDefinition, 'name'> => ({
  generator: fc.constant({ f: 'read' }),
  finalOperations: [{ f: 'read' }],
  client:
    ({ incarnation }) =>
    async (_, { isFinal }) =>
      isText(incarnation, isFinal) ? '0' : 0,
  checkers: [{ name: 'linearizable', model: 'counter' }],
})

it.each([
  ['without faults', {}],
  ['with faults', { nemesis: crash }],
])('a result that always has the wrong type is a mistake in the definition, in a trial %s', (_, more) =>
  expect(anomaliesOf({ ...counter((__, isFinal) => isFinal), ...more })).rejects.toMatchObject({
    code: 'config',
    message: expect.stringContaining('a whole number'),
  }),
)

it('a result that has the wrong type only after a fault fails the trial', async () => {
  const definition = { ...counter(incarnation => incarnation > 0), nemesis: crash }
  expect(await anomaliesOf(definition)).toEqual(['invalid', 'wrong-result-type'])
})
