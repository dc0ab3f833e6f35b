/** The stray client of the fault `bad-requests`, and the monitor that checks what it is told. */
// @module-tag long
import { NEWEST_REVISION } from '../../src/config/revision.ts'
import { describe, expect, it } from 'vitest'
import { copied, hasError, made, withFlaw } from '../../src/backend/simulated/stray/bad-request.ts'
import { BAD_REQUESTS, badRequest } from '../../src/backend/simulated/stray/stray-client.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { findWorkload } from '../../workloads/index.ts'
import { drawn } from '../plan/fixture.ts'

const KNOWN = { topic: 'a', topicId: 'AAAAAAAAAAAAAAAAAAAAAw' }
const WITHOUT_EXACT_RESPONSES = 3

function run(workload: string, apiKeys: readonly number[], revision = NEWEST_REVISION) {
  const plan = drawn(1, { workload, families: [], chaosMs: 1_500 })
  const topic = plan.topics[0]!.name
  const action = { kind: 'bad-requests', target: { host: 'broker-1' }, topic, apiKeys, durationUs: 1_500_000 } as const
  const cluster = { ...plan.cluster, revision }
  const strayed: Plan = { ...plan, cluster, faults: [{ id: 0, when: { at: 0 }, action }] }
  return runPlan(strayed, findWorkload(workload)!)
}

describe('a flaw', () => {
  it('changes a field at the highest level that has it', () => {
    const body = { topics: [{ name: 'a', configs: [{ name: 'b', value: 1 }] }] }
    expect(withFlaw(body, { name: 'x', value: (old: number) => old + 1 })).toEqual({
      topics: [{ name: 'x', configs: [{ name: 'b', value: 2 }] }],
    })
  })

  it('is not sent in a version without its field, where the request would be good', () => {
    const flaw = { groupInstanceId: 'x' }
    const frame = { apiKey: ApiKey.Heartbeat, isResponse: false, correlationId: 0, clientId: '', body: {} }
    const inVersion = (apiVersion: number) => badRequest(copied('Heartbeat'), flaw, KNOWN, { ...frame, apiVersion })
    expect([inVersion(2), inVersion(3)]).toMatchObject([undefined, { body: flaw }])
  })

  it('of a template always changes it', () => {
    const idle = BAD_REQUESTS.filter(({ copies }) => copies === undefined).flatMap(requests =>
      requests.flaws.filter(flaw => badRequest(requests, flaw, KNOWN) === undefined).map(flaw => [requests.api, flaw]),
    )
    expect(idle).toEqual([])
  })
})

it('an error counts at any level of a response', () => {
  const response = (partitionErrorCode: number) => ({ errorCode: 0, topics: [{ results: [{ partitionErrorCode }] }] })
  expect([hasError(response(0)), hasError(response(3))]).toEqual([false, true])
})

it.each([
  ['produce-consume', NEWEST_REVISION],
  ['copy-exactly-once', WITHOUT_EXACT_RESPONSES],
  ['rebalance', NEWEST_REVISION],
  ['share-queue', WITHOUT_EXACT_RESPONSES],
] as const)('servers refuse all bad requests, and %s goes on', (workload, revision) => {
  const { verdict, marks } = run(workload, Object.values(ApiKey), revision)
  expect(verdict).toBe('valid')
  expect(marks['bad-request-refused']).toBeGreaterThan(250)
})

it('a trial fails for a request that is accepted', () => {
  BAD_REQUESTS.push(made('ListGroups', () => ({}), {}))
  try {
    const { verdict, findings } = run('produce-consume', [ApiKey.ListGroups])
    expect([verdict, findings[0]?.anomaly]).toEqual(['invalid', 'bad-request-accepted'])
  } finally {
    BAD_REQUESTS.pop()
  }
})
