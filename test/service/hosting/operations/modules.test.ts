/** The entry of a service performs generated operations. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineService, type History, type ServiceOptions } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { killOf } from '../../../../src/plan/sweep/experiment-faults.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { firstBad, type TrialResult } from '../../../../src/trial/trial-result.ts'
import { notesOf } from '../../../../src/trial/users/notes.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { GUARD, LONG } from '../../../long.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { isInstance, withOneInstance } from '../../../../src/plan/service/one-instance.ts'

async function run(more: Partial<ServiceOptions>, faults: Plan['faults'] | string = []) {
  const workload = defineService({
    name: 'ids',
    entry: '../../programs/operations.mjs',
    generator: fc.constant({ f: 'generate' }),
    operations: [10, 10],
    checkers: [{ name: 'unique-ids' }],
    ...more,
  })
  const scenario = typeof faults === 'string' && { scenario: scenarioOf(faults) }
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], ...scenario }, workload)
  return runTrial(typeof faults === 'string' ? plan : { ...plan, faults }, workload)
}

const inMode = (MODE: string) => ({ env: { MODE } })

it('gives each process its own modules, and goes on with the next operation after a crash', async () => {
  const { stats, history } = await run({ ...inMode('exits'), finalOperations: [{ f: 'generate' }] })
  expect(stats).toEqual({ generate: { ok: 10, fail: 0, info: 2 } })
  const firstIds = history.map(({ value }) => String(value)).filter(id => id.endsWith('/1'))
  expect(firstIds.sort()).toEqual(['ids-1/0/1', 'ids-1/1/1', 'ids-2/0/1', 'ids-2/1/1'])
})

const warningsIn = ({ results }: TrialResult) => notesOf(results).map(({ kind, amount, text }) => [kind, amount, text])
const killAt = (at: number): Plan['faults'] => [{ id: 0, when: { at }, action: killOf({ host: 'client-3' }) }]

it('fails a process that dies of an unhandled rejection without faults', async () => {
  expect(firstBad(await run(inMode('rejects')))).toMatchObject({
    anomaly: 'client-error',
    title: expect.stringMatching(
      /^Without any fault, ids-\d ended with an uncaught Error: not awaited \(.*operations.mjs:\d+\)$/,
    ),
  })
})

it('passes no operation that exits without faults', async () => {
  const result = await run(inMode('exits'))
  expect(result.verdict).toBe('unknown')
  expect(JSON.stringify(result.results)).toContain('without faults, generate ended with process.exit(1), 2 times')
  expect(warningsIn(result)).toContainEqual(['exit', 2, expect.stringMatching(/exit\(1\) .*operations.mjs:\d+\)$/)])
})

it('fails a process with an uncaught error if a fault came first, or if its listener exits', LONG, async () => {
  expect(firstBad(await run(inMode('rejects'), killAt(0)))?.anomaly).toBe('client-error')
  expect(firstBad(await run(inMode('listens')))?.title).toContain('an uncaught SyntaxError')
})

it.each([
  ['an uncaught Error: the lock is held', 1, inMode('stale-lock'), killAt(1_000_000)],
  ['an uncaught Error: not awaited', 2, { ...inMode('rejects'), limits: { crashes: 2 } }, []],
])('counts the crashes by %s, and names their line', LONG, async (cause, amount, more, faults) => {
  const result = await run(more, faults)
  expect([result.verdict, warningsIn(result)]).toEqual(['valid', [['exit', amount, expect.stringContaining(cause)]]])
  expect(notesOf(result.results)[0]!.text).toMatch(/operations.mjs:\d+\)$/)
})

it('gives checks the name of the client of each operation, and no unknown field', async () => {
  const seen: Record<string, Set<unknown>> = { check: new Set(), checker: new Set() }
  const note = (where: string, history: History): void => {
    for (const one of history) if (one.f === 'generate') seen[where]!.add(one.client)
    // @ts-expect-error An operation has no such field.
    expect(history[0]!.instance).toBeUndefined()
  }
  await run({
    check: ({ history }) => note('check', history),
    checkers: [{ name: 'own', concerns: ({ client }) => client === 'ids-2', check: all => note('checker', all) }],
  })
  expect(seen).toEqual({ check: new Set(['ids-1', 'ids-2']), checker: new Set(['ids-2']) })
})

it('tells the generator its instance, and takes OperationFailed for a failure', async () => {
  const { history } = await run({
    generator: (_, { index }) => fc.constant({ f: index === 0 ? 'generate' : 'refuse' }),
    checkers: [],
    check: () => true,
  })
  const failed = history.filter(({ f, type }) => f === 'refuse' && type !== 'invoke')
  expect(new Set(failed.map(({ node, type }) => `${node} ${type}`))).toEqual(new Set(['client-4 fail']))
})

it('reports the findings of checkers', async () => {
  expect(firstBad(await run(inMode('local-ids')))?.historyChecker?.name).toBe('unique-ids')
})

it('reports a mistake in the code', LONG, async () => {
  expect(firstBad(await run(inMode('mistake')))?.anomaly).toBe('client-error')
})

it('reports instances that do not recover', LONG, async () => {
  const kills = ['client-3', 'client-4'].map((host, id) => ({ id, when: { at: 1_000_000 }, action: killOf({ host }) }))
  const result = await run({ ...inMode('wedged'), recoveryMs: 2000 }, kills)
  expect(firstBad(result)).toMatchObject({ anomaly: 'no-progress', evidence: { error: 'closed' } })
})

it('ends the campaign with the error of a module that never starts', LONG, async () => {
  const { results } = await run(inMode('no-start'))
  expect(results.find(({ isHopeless }) => isHopeless)?.reason).toContain('no licence')
})

it('keeps the default check of feeds, except for the state that operations write', LONG, async () => {
  const writingTo = (TARGET: string): Partial<ServiceOptions> => ({
    entry: '../../programs/operations-and-feed.mjs',
    env: { TARGET },
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [...new Set(['copies', TARGET])].map(name => ({ name, partitions: 1 })),
    records: [6, 6],
    instances: 1,
  })
  const apart = await run(writingTo('tickets'))
  const shared = await run(writingTo('copies'))
  expect([apart.verdict, apart.stats!['generate']!.ok, shared.verdict]).toEqual(['valid', 10, 'valid'])
  expect(notesOf(apart.results).filter(({ kind }) => kind === 'sink')).toEqual([])
  expect(notesOf(shared.results).filter(({ kind }) => kind === 'sink')).toMatchObject([{ sink: 'topic copies' }])
  expect(firstBad(await run(writingTo('copies'), 'kill before OffsetCommit'))?.anomaly).toBe('handled-twice')
})

it('reports a failed check even if the service may skip all of its feed', GUARD, async () => {
  const workload = defineService({
    name: 'skipping',
    entry: '../../programs/operations-and-feed.mjs',
    generator: fc.constant({ f: 'generate' }),
    env: { TARGET: 'tickets', NEW_GROUPS: 'true' },
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: ['copies', 'tickets'].map(name => ({ name, partitions: 1 })),
    instances: 1,
    allowed: ['skipped-by-new-group'],
    check: () => false,
  })
  // All records arrive while the instance is down.
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 20_000 }, workload)
  const operations = plan.operations.map(one => (one.f === 'send' ? { ...one, at: 13_000_000 } : one))
  const host = operations.find(isInstance)!.client
  const action = { kind: 'crash', machine: false, target: { host }, durationUs: 4_000_000 } as const
  const result = await runTrial(
    { ...plan, operations, faults: [{ id: 0, when: { at: 12_000_000 }, action }] },
    workload,
  )
  expect(new Set(result.findings.map(({ anomaly }) => anomaly))).toEqual(
    new Set(['check-failed', 'skipped-by-new-group']),
  )
})

it.each([
  ['read', 2],
  ['write', 1],
])('if the first instance writes and the second does %s, an experiment at startup keeps %i', (other, instances) => {
  const workload = defineService({
    name: 'roles',
    entry: '../../programs/operations.mjs',
    generator: (_, { index }) => fc.constant({ f: index === 0 ? 'write' : other }),
    check: () => true,
  })
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
  expect(withOneInstance(plan).operations.filter(isInstance)).toHaveLength(instances)
})

it.each([
  { requests: [{ method: 'POST', path: '/tags', body: (id: number) => ({ id, tags: new Set(['a']) }) }] },
  { checkers: undefined },
  { checkers: ['linearisable'] },
  { generator: undefined },
  { generator: fc.nat() },
  { entry: undefined, command: ['true'] },
  { scales: true },
  { records: [1, 2] },
  { sinks: {} },
  { limits: { waitMs: 1 } },
  inMode('no-function'),
])('refuses a wrong definition (%#)', more => expect(run(more as never)).rejects.toMatchObject({ code: 'config' }))

it('refuses a feed function whose Set would be sent as {}', () => {
  const feeds = [{ name: 'orders', partitions: 1, value: (id: number) => ({ id, tags: new Set(['a']) }) }]
  expect(() => defineService({ name: 'tags', entry: '../../programs/operations.mjs', feeds })).toThrow('`value.tags`')
})
