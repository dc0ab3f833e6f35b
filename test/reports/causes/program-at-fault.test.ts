import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { LONG } from '../../long.ts'
import { KILL, run, sent, service } from '../planted-mistakes.ts'

it('names the program that has lost a record without an id, and not the writer of the wrong value', LONG, async () => {
  const program = (ROLE: string) => ({ entry: '../service/programs/two-steps.cjs', env: { ROLE }, instances: 1 })
  const workload = service({
    name: 'payments',
    ...program('payments'),
    services: { orders: program('orders') },
    writes: [{ name: 'payments', partitions: 1 }],
    sqlite: true,
    sinks: {},
  })
  const faults = [{ when: sent(ApiKey.OffsetCommit, 1, 100_000), action: KILL }]
  const { anomaly, model, result } = await run('a', faults, workload)
  expect(anomaly).toBe('wrong-state')
  expect(result.findings[0]!.evidence).toMatchObject({
    shortTopics: [{ place: 'topic payments', expected: 3, actual: 2 }],
  })
  expect(model.verdict.program).toMatchObject({ name: 'payments' })
  expect(model.verdict.accept).toBe('')
})
