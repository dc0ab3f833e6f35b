/** Tests the report of a check that names no record, and whose anomaly has a name from our catalogue. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { LONG } from '../../long.ts'
import { KILL, run, sent, service } from '../planted-mistakes.ts'

it('tells of the inputs, and quotes no guarantee', LONG, async () => {
  const workload = service({
    defaultCheck: false,
    *check() {
      yield { anomaly: 'wrong-total', title: 'The sum is off.' }
    },
  })
  const { model } = await run('k', [{ when: sent(ApiKey.OffsetCommit, 1, 0), action: KILL }], workload)
  expect(model).toMatchObject({ isOwnAnomaly: true, verdict: { anomaly: 'wrong-total', promise: null } })
  const values = model.verdict.whatHappened.flatMap(({ text }) => /"orderId":(\d+)/.exec(text)?.[1] ?? [])
  expect(new Set(values).size).toBe(3)
  expect(model.verdict.whatHappened.filter(({ isDecisive }) => isDecisive)).toHaveLength(1)
})
