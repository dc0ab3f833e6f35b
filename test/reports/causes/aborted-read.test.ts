/** Tests the cause for a service that handles a record of an aborted transaction. */
import { expect, it } from 'vitest'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { LONG } from '../../long.ts'
import { reportOf, service } from '../planted-mistakes.ts'

it('names the isolation level of a consumer that asks for uncommitted records', LONG, async () => {
  const workload = service({
    entry: '../service/programs/log-reader.mjs',
    env: { MISTAKE: 'reads-uncommitted' },
    feeds: [{ name: 'payments' }],
    writes: [],
    records: [12, 12],
  })
  const plan = { ...baselinePlan(workload, 12), conditions: { abortedRecords: 1 } }
  const { anomaly, causes, result } = await reportOf(plan, workload)
  expect(anomaly).toBe('handled-uncommitted')
  const { id } = result.findings[0]!.evidence as { id: number }
  expect(causes).toMatchObject([{ code: 'read-uncommitted', evidence: { id } }])
})
