/** Tests the report of a user's own check that names no record, and whose anomaly has the name of a built-in one. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { LONG } from '../../long.ts'
import { KILL, run, sent, service } from '../planted-mistakes.ts'

it(
  "the report of a user's own anomaly shows the inputs, and quotes no guarantee of the built-in anomaly",
  LONG,
  async () => {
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
  },
)
