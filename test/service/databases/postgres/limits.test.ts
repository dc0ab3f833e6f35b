/** Neither a limit nor a failure of the harness's PostgreSQL becomes a verdict on the service. */
import { describe, expect, it, vi } from 'vitest'
import { MAX_PROCESSES, TOO_MANY_SESSIONS } from '../../../../src/service/databases/postgres/process-pool.ts'
import { PostgresServer } from '../../../../src/service/databases/postgres/server.ts'
import type { ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { whyUnknown } from '../../../../src/trial/trial-result.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { GUARD, LONG } from '../../../long.ts'
import { coded } from '../../../../checkers/verdict.ts'

const SESSIONS = '../../programs/sessions.cjs'
const SLOT = "select pg_create_logical_replication_slot('s', 'pgoutput', true)"
/** PGlite throws an error of JavaScript when it is asked to start a program. */
const BREAKS = "copy (select 1) to program 'true'"

function run(given: Partial<ServiceDefinition>) {
  const workload = defineService({
    name: 'parcels',
    entry: '../../programs/parcels.cjs',
    env: { STORE: 'postgres', MOODS: '' },
    instances: 1,
    restart: 'never',
    feeds: [{ name: 'steps', partitions: 1 }],
    postgres: { migrations: 'create table parcels (parcel text primary key, step int)' },
    sinks: { 'table parcels': {} },
    ...given,
  })
  return runTrial(baselinePlan(workload, 3), workload)
}

const running = (SQL: string, count = 1) => ({ entry: SESSIONS, env: { SQL, SESSIONS: String(count) } })

describe('a trial with PostgreSQL', LONG, () => {
  it.each<[string, Partial<ServiceDefinition>]>([
    ['a statement that never ends', running('do $$ begin loop perform clock_timestamp(); end loop; end $$')],
    ['a replication slot', running(SLOT)],
    ['a statement that breaks the engine', running(BREAKS)],
    ['a lack of shared memory', running('select count(pg_advisory_xact_lock(n)) from generate_series(1, 50000) n')],
    ['a migration in SQL', { postgres: { migrations: BREAKS } }],
    ['a migration program', { ...running(BREAKS), postgres: { migrations: SESSIONS } }],
    ['a query of a check', { check: ({ sql }) => sql(BREAKS).flatMap(() => []) }],
  ])('has no verdict after the database has failed by %s', async (_, given) => {
    await expect(run(given)).rejects.toMatchObject({ code: 'internal' })
  })

  it('has none after an error in the server either, and the next trial is not affected', GUARD, async () => {
    const greet = vi.spyOn(PostgresServer.prototype, 'greet').mockImplementation(() => {
      throw new TypeError('planted')
    })
    await expect(run({}).finally(() => greet.mockRestore())).rejects.toMatchObject({ code: 'internal' })
    expect((await run({ check: () => [] })).verdict).toBe('valid')
  })

  it('is unknown when a session has timed out beyond the limit', async () => {
    const result = await run(running('begin', MAX_PROCESSES + 1))
    expect([result.verdict, result.findings, whyUnknown(result)]).toEqual([
      'unknown',
      [],
      coded('unsupported', TOO_MANY_SESSIONS),
    ])
  })
})
