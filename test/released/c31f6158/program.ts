/** Uses the exports and options that the released commit c31f6158 has added. Compiling it is half of the test. */
import fc from 'fast-check'
import { defineWorkload, OperationFailed } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import type { RunTrialsOptions } from 'kafka-trial/vitest'

const invoke: trial.Invoke<trial.Invocation> = async ({ value }, { isFinal }) => {
  if (isFinal) throw new OperationFailed('it is too late')
  return value
}
const copies: trial.PipelineChecker = {
  name: 'exactly-once',
  input: 'orders',
  output: 'copies',
  id: 'value.id',
  outputId: 'key',
  semantics: 'at-least-once',
}
const generated: trial.GeneratorDefinition = {
  name: 'own',
  generator: (id: number) => fc.constant({ f: 'write', value: id }),
  client: () => invoke,
  finalOperations: [{ f: 'read' }],
  concurrency: 2,
  operations: [1, 5],
  checkers: [copies],
}
export const workload = defineWorkload(generated)

/** The rest is only compiled. */
const refusal: trial.FailureResponse = { status: 200, body: { ok: false } }
const steps: trial.SampleStep[] = [{ topic: 'orders', sample: 1 }]
export const definition: trial.ServiceOptions = {
  name: 'notifier',
  entry: 'notifier.cjs',
  strict: true,
  feeds: [{ name: 'orders', filtered: true }],
  entities: [{ name: 'order', steps }],
  conditions: { overtakingSteps: true },
  variants: { 'updates:value.orderId': true },
  failureResponses: { '*': [refusal] },
}
export const runOptions: RunTrialsOptions = { workload: 'notifier', risks: false }
