/** Tests with running services that the attempts in a trace find their writes in the record of the run. */
import { describe, expect, it } from 'vitest'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { KILL, service } from '../planted-mistakes.ts'

async function writeAttempts(workload: Workload, faults: readonly Fault[] = []) {
  const choices = { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 0, losesUnsynced: true } as const
  const plan = { ...baselinePlan(workload, 3), faults, choices }
  const trace = new ColumnarTrace()
  let writes: readonly RecordedWrite[] = []
  await runTrial(plan, workload, { trace, onWrites: all => void (writes = all) })
  const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: [] })
  return attemptLog({ timeline, trace, writes }).attempts.filter(({ isWrite }) => isWrite)
}

describe('the writes of a running service', LONG, () => {
  const tables = `create table payments (payment int primary key);
    create table totals (amount int); insert into totals values (0);`
  const STORES = {
    postgres: { migrations: tables },
    sqlite: { migrations: tables, file: 'totals.db' },
    mysql: { migrations: tables },
    mongodb: true,
    redis: { results: ['payments:*', 'totals'] },
  }

  it.each(Object.entries(STORES))('are in the record, with their inputs, for %s', async (STORE, settings) => {
    const feeds = [{ name: 'payments', partitions: 1, value: (id: number) => JSON.stringify({ id }) }]
    const entry = '../service/programs/totals.cjs'
    const all = await writeAttempts(service({ entry, env: { STORE }, feeds, writes: [], [STORE]: settings }))
    const attempts = all.filter(({ effect }) => effect === 'done')
    // The script of Redis makes both writes of a payment, and MongoDB has no total to raise.
    const counts = { redis: [2, 2, 2], mongodb: [1, 1, 1] }[STORE] ?? [1, 1, 1, 1, 1, 1]
    expect(attempts.map(({ recorded }) => recorded.length)).toEqual(counts)
    for (const { recorded, ids } of attempts.filter(one => one.ids.length > 0))
      expect(recorded[0]!.origin).toEqual({ by: 'id', inputs: ids.map(Number) })
  })

  it('have no effect if Redis loses them in a power failure', async () => {
    const redis = { appendfsync: 'everysec' } as const
    const workload = service({ entry: '../service/programs/claimer.cjs', env: { MODE: 'claims' }, redis })
    const when = { on: { kind: 'database-commit', phase: 'durable' }, nth: 1, after: 100_000 } as const
    const action = { ...KILL, machine: true, target: { host: 'redis' } }
    const attempts = await writeAttempts(workload, [{ id: 0, when, action }])
    expect(attempts[0]).toMatchObject({ result: 'OK', effect: 'none', outcome: expect.stringContaining('power') })
    expect(attempts.find(({ kind }) => kind === 'call')).toMatchObject({ effect: 'done', recorded: [{ kind: 'call' }] })
  })
})
