/** Tests the causes that lie in how a service treats its database, its files and its subscriptions. */
import { describe, expect, it } from 'vitest'
import type { Fault } from '../../../src/nemesis/fault.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../../src/service/definition/definition.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { KILL, run, SERVICE, service } from '../planted-mistakes.ts'

const stock = (MISTAKE: string, more: Partial<ServiceDefinition> = {}) =>
  service({
    entry: '../service/programs/stock.cjs',
    env: { MISTAKE },
    postgres: { migrations: 'CREATE TABLE seen (id int PRIMARY KEY)' },
    ...more,
  })

/** A stalled service costs its whole time for recovery, so that is short. */
function shortPlan(workload: Workload): Plan {
  const plan = baselinePlan(workload, 3)
  return { ...plan, timing: { ...plan.timing, settleUs: 120_000_000 } }
}

const stalled = (faults: readonly Omit<Fault, 'id'>[], workload: Workload) =>
  run('k', faults, workload, shortPlan(workload))

const inCode = expect.stringMatching(/stock\.cjs:\d+$/)
const afterSecondRow: Omit<Fault, 'id'> = {
  when: { on: { kind: 'database-commit', phase: 'durable' }, nth: 2, after: 25_000 },
  action: KILL,
}

describe('a kill between a row and its record', LONG, () => {
  it('is blamed on the marker that makes the next delivery skip the work', async () => {
    expect((await run('k', [afterSecondRow], stock('marks-first'))).causes).toMatchObject([
      { code: 'marked-done-before-work', source: inCode, evidence: { offset: 1, place: 'table seen' } },
    ])
  })

  it('is blamed on a swallowed error, if the marker came after a write that failed', async () => {
    const refused: Omit<Fault, 'id'> = {
      when: { on: { kind: 'dependency-used', name: 'call' }, nth: 2, after: 0 },
      action: { kind: 'http-error', target: SERVICE, operation: 'call', error: '503', once: true, durationUs: 0 },
    }
    expect((await run('k', [refused, afterSecondRow], stock('marks-last'))).causes).toMatchObject([
      { code: 'swallowed-error', evidence: { offset: 1 } },
    ])
  })

  it('is blamed on a dual write, if it was a request', async () => {
    const requests = [{ method: 'POST', path: '/orders', body: (orderId: number) => ({ orderId }) }]
    expect((await run('', [afterSecondRow], stock('dual-write', { feeds: [], requests }))).causes).toMatchObject([
      { code: 'dual-write', source: inCode, evidence: { written: 'table seen', missed: ['topic bills'] } },
    ])
  })
})

describe('a service without progress', LONG, () => {
  it('is blamed for never restoring its connection, and not for a poison record or a slow handler', async () => {
    const terminated: Omit<Fault, 'id'> = {
      when: { on: { kind: 'dependency-used', name: 'write' }, nth: 2, after: 0 },
      action: {
        kind: 'sql-error',
        target: { role: 'subject', pick: 0 },
        operation: 'write',
        error: 'terminated',
        once: true,
        durationUs: 0,
      },
    }
    expect((await stalled([terminated], stock('keeps-client'))).causes).toMatchObject([
      { code: 'connection-not-restored', source: inCode, evidence: { partition: 'orders-0', offset: 1 } },
    ])
  })

  it('gets a cause with the statement that never returned, although the one before it has succeeded', async () => {
    const text = expect.stringContaining('DELETE FROM seen')
    expect((await stalled([], stock('locks-itself'))).causes).toMatchObject([
      { code: 'never-returns', source: inCode, evidence: { offset: 1, operation: 'statement', text } },
    ])
  })

  it('gets no cause if an error ends each new process', async () => {
    expect((await stalled([afterSecondRow], stock('leaves-lock-file'))).causes).toEqual([])
  })
})

describe('a feed that nobody reads', LONG, () => {
  /** The second record goes to the other topic. The service subscribes to `/^orders/`. */
  function runWith(name: string, late: { readonly createdAt?: number } = {}, env = {}) {
    const workload = service({ env, feeds: ['orders', name].map(one => ({ name: one, partitions: 1 })) })
    const base = shortPlan(workload)
    const second = base.operations.filter(({ f }) => f === 'send')[1]
    const operations = base.operations.map(one =>
      one.f === 'send'
        ? { ...one, ...(one === second ? { topic: name, feedIndex: 1 } : { topic: 'orders', feedIndex: 0 }) }
        : one,
    )
    const topics = base.topics.map(topic => (topic.name === name ? { ...topic, ...late } : topic))
    return run('right', [], workload, { ...base, operations, topics })
  }

  it('is blamed on the subscription that lacks it', async () => {
    expect((await runWith('refunds')).causes).toMatchObject([
      { code: 'topic-not-subscribed', evidence: { topic: 'refunds', subscribed: ['orders'] } },
    ])
  })

  it('is not blamed on a subscription that the service makes with other input', async () => {
    expect(await runWith('refunds', {}, { SUBSCRIBES_LATER: 'yes' })).toMatchObject({
      anomaly: 'no-progress',
      causes: [],
    })
  })

  it('is blamed on two members of one group with different subscriptions', async () => {
    const { causes } = await runWith('refunds', {}, { SHARES_GROUP: 'yes' })
    expect(causes[0]).toMatchObject({ code: 'subscriptions-differ', evidence: { group: 'billing' } })
    expect(causes.map(({ code }) => code)).not.toContain('topic-not-subscribed')
  })

  it('is not blamed on a late topic if a new process does not subscribe either', async () => {
    expect((await runWith('refunds', { createdAt: 4_000_000 })).causes).toMatchObject([
      { code: 'topic-not-subscribed' },
    ])
  })

  it('is blamed on a pattern that was resolved before the topic was created', async () => {
    expect((await runWith('orders-eu', { createdAt: 4_000_000 })).causes).toMatchObject([
      { code: 'topic-after-subscription', evidence: { topic: 'orders-eu', group: 'billing', subscribed: ['orders'] } },
    ])
  })
})
