/** Tests what the tab of HTTP calls shows of requests and responses, and what it hides. */
import { afterEach, expect, it } from 'vitest'
import { userOutput } from '../../../reports/page/user-output.ts'
import { addSecret, forgetSecrets, masked } from '../../../src/base/secrets/secrets.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { MAX_BODY, shownBody } from '../../../src/service/hosting/shown-body.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { GUARD, LONG } from '../../long.ts'
import { ServiceTrace } from '../story/service-trace.ts'

afterEach(forgetSecrets)

const callsIn = (trace: ColumnarTrace) =>
  userOutput({ timeline: buildTimeline(trace, { servers: [], faults: [] }), trace }, { time: 0, id: '' }).calls.lines

/** The text below each call of a run, whose digests must not depend on the trace. */
async function detailsOf(options: ServiceOptions): Promise<string[]> {
  const workload = defineService({ instances: 1, records: [1, 1], ...options })
  const plan = baselinePlan(workload, 1)
  const trace = new ColumnarTrace()
  const { digests } = await runTrial(plan, workload, { trace })
  expect((await runTrial(plan, workload)).digests).toEqual(digests)
  return callsIn(trace).map(({ fields = [] }) => fields.join('\n'))
}

it('shows the response of another host, without secrets', GUARD, async () => {
  addSecret({ name: 'PARTNER', value: 'DUMMY-of-env', source: 'environment' })
  const [details] = await detailsOf({
    name: 'mailer',
    entry: '../../service/programs/mailer.cjs',
    env: { MAIL_URL: 'http://mail.test' },
    sinks: { 'host mail.test': {} },
    feeds: [{ name: 'orders', partitions: 1 }],
    responses: { 'mail.test': { state: 'queued', account: 'DUMMY-of-env', access_token: 'DUMMY7Qz81kX' } },
  })
  expect(details).toContain('{"state":"queued","account":"[PARTNER]","access_token":"[access_token]"}')
})

it('shows the headers of a request that the service gets, and its response', LONG, async () => {
  const headers = { authorization: 'Bearer DUMMY' }
  const [details] = await detailsOf({
    name: 'tickets',
    entry: '../../service/programs/tickets.cjs',
    env: { MODE: 'awaited' },
    requests: [{ path: '/tickets', port: 8080, headers, body: id => ({ ticketId: id, seat: 7 }) }],
    writes: [{ name: 'tickets', partitions: 1 }],
  })
  expect(details).toContain('booked')
  expect(details).toContain('authorization: Bearer [masked]')
})

it('shows no part of a secret in a response that is cut, compressed or binary', () => {
  addSecret({ name: 'PARTNER', value: 'DUMMY-of-env', source: 'environment' })
  expect(masked(shownBody({ body: `${' '.repeat(MAX_BODY - 7)}DUMMY-of-env` })).trim()).toBe('[PARTNER]…')
  expect(masked(shownBody({ body: '{"token":"DUMMY-o', isComplete: false }))).toBe('{"token":"[PARTNER]…')
  expect(shownBody({ headers: { 'content-encoding': 'gzip' }, body: 'DUMMY' })).not.toContain('DUMMY')
  expect(shownBody({ body: Buffer.from('\xff\0DUMMY', 'latin1') })).not.toContain('DUMMY')
})

it('marks a call whose response the service did not get', () => {
  const call = { kind: 'service-called', method: 'POST', url: 'http://a.test/', body: '', source: null } as const
  const hit = { client: 'client-3', operation: 'call', subject: 'POST http://a.test/', ids: [], source: null } as const
  const { trace } = new ServiceTrace()
    .observe(1_000, 'client-3', { kind: 'dependency-failed', ...hit, error: 'reset-after' })
    .observe(2_000, 'client-3', { ...call, status: 200 })
    .observe(3_000, 'client-3', { ...call, status: 200 })
  expect(callsIn(trace).map(({ failure }) => failure)).toEqual(['ECONNRESET', ''])
})
