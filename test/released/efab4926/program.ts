/** Uses the exports and options that the released commit efab4926 has added. Compiling it is half of the test. */
import { checkHistory } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import type { ReplayOptions, RunTrialsOptions } from 'kafka-trial/vitest'

const history: trial.HistoryEvent[] = [
  { process: 0, type: 'invoke', f: 'write', value: 1 },
  { process: 0, type: 'ok', f: 'write', value: 1 },
  { process: 1, type: 'invoke', f: 'read', value: null },
  { process: 1, type: 'ok', f: 'read', value: 2 },
]
const options: trial.CheckHistoryOptions = { model: 'register', engine: 'search', explain: true }
export const checked: trial.HistoryVerdict = checkHistory(history, options)
export const findings: readonly trial.HistoryFinding[] = checked.findings

/** The rest is only compiled. */
const read: trial.ApiOperation = {
  request: ({ key }: trial.ApiInvocation): trial.ApiRequest => ({ method: 'GET', path: `/${key}` }),
  result: ({ json }: trial.ApiResponse) => json,
  port: 8080,
}
const consistency: trial.Consistency = 'linearizable'
const api: trial.ApiDefinition = { model: 'register', consistency, operations: { read }, keys: ['a'], sticky: true }
const conditions: trial.ConditionOptions = {
  latency: '1s',
  backlog: 10,
  recordSize: '1kB',
  ordered: true,
  jitter: false,
}
export const definition: trial.ServiceOptions = {
  name: 'notes',
  entry: 'notes.mjs',
  envFile: ['.env'],
  setup: ['npm run migrate', ['node', 'seed.js']],
  feeds: [{ name: 'orders', vary: true }],
  variants: { 'large-amounts': false },
  conditions,
  api,
}
export const runOptions: RunTrialsOptions = { workload: 'notes', conditions: 'latency=1s,rewind' }
export const replayOptions: ReplayOptions = { expect: 'valid', client: { producer: 'node producer.cjs' } }
