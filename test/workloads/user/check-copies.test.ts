/** A user's check gets copies, so that it cannot change the record from which the verdict is computed. */
import { expect, it } from 'vitest'
import { newServiceState, serviceRecordOf } from '../../service/records.ts'
import type { JudgedTrial } from '../../../workloads/user/scripts/finished-trial.ts'
import { runUserCheck } from '../../../workloads/user/scripts/user-check.ts'

it('a check that changes its requests and its log leaves the record as it was', async () => {
  const runState = newServiceState()
  const response = { status: 200, headers: {}, body: '' }
  const request = { id: 1, route: 'POST /a', method: 'POST', path: '/a', headers: {}, body: '', host: 'a', response }
  runState.sentRequests.set(1, request)
  const record = { ...serviceRecordOf(runState), log: { 'orders-0': [{ offset: 0, id: 1 }] } }
  const before = structuredClone([record.input.requests, record.log])
  const check = ({ requests, log }: JudgedTrial): void => {
    Object.assign(requests[0]!.response!, { status: 500 })
    Object.assign(log['orders-0']![0]!, { id: 2 })
    for (const list of [requests, log['orders-0']]) (list as unknown[]).pop()
  }
  const result = await runUserCheck({ name: 'a', check }, record, { ...runState, requests: record.input.requests })
  expect(result).toMatchObject({ findings: [] })
  expect([record.input.requests, record.log]).toEqual(before)
})
