/** The trial hands generated operations to its clients, and records their outcomes. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineWorkload, type GeneratorDefinition, OperationFailed, type ScriptContext } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { counterexampleOf } from '../../../src/replay/counterexample.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { invocationOf } from '../../../workloads/user/operations/generate.ts'
import { GUARD, LONG } from '../../long.ts'
import { ofUser } from '../of-kind.ts'

const define = (more: Partial<GeneratorDefinition>) =>
  defineWorkload({
    name: 'generated',
    generator: id => fc.constant({ f: 'add', value: id }),
    finalOperations: [{ f: 'read' }],
    operations: [12, 12],
    recoveryMs: 1000,
    client: context => () => context.sleep(300),
    check: () => true,
    ...more,
  })

async function run(more: Partial<GeneratorDefinition>, shrinkBudget = 0) {
  const workload = define(more)
  const families = more.nemesis ? (['crash'] as const) : []
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families, chaosMs: 1000, brokers: 1 }
  const { result, failure } = await checkPlan(generatePlan('a', options, workload), workload, { shrinkBudget })
  return { ...result, failure, own: [...result.history].filter(({ f }) => f === 'add' || f === 'read') }
}

it('notes what a failing check has read', async () => {
  const { findings } = await run({
    schema: 'CREATE TABLE bills (id INTEGER); CREATE TABLE audit (id INTEGER)',
    check: ({ sql, history }) => sql('SELECT id FROM bills').length === history.length,
  })
  expect(findings).toMatchObject([{ anomaly: 'check-failed', consulted: ['history', 'table bills'] }])
})

it('invokes each operation once despite a crash, and the final ones last on every client', async () => {
  const { verdict, own } = await run({
    async nemesis(nemesis) {
      while (nemesis.history.length === 0) await nemesis.sleep(10)
      nemesis.crash(nemesis.history[0]!.client)
    },
  })
  const invoked = own.filter(({ type }) => type === 'invoke')
  expect([verdict, invoked.length, new Set(invoked.map(({ value }) => value)).size]).toEqual(['valid', 15, 13])
  expect(own.filter(({ type }) => type === 'info')).toHaveLength(1)
  expect(own.slice(-6).map(({ f }) => f)).toEqual(Array(6).fill('read'))
})

it.each([
  ['add', new OperationFailed('no'), 'fail', 'valid', undefined],
  ['add', new Error('timeout'), 'info', 'unknown', 'operation-error'],
  ['read', new Error('timeout'), 'info', 'invalid', 'operation-error'],
  ['read', new OperationFailed('no'), 'fail', 'invalid', 'final-read-incomplete'],
  ['add', undefined, 'info', 'unknown', 'client-stuck'],
])('completes each %s that gets %s with %s', GUARD, async (failing, error, type, verdict, reasonCode) => {
  const result = await run({
    client:
      context =>
      async ({ f }) => {
        if (f === failing) throw error ?? (await context.sleep(1e9))
      },
  })
  expect(result.own.find(one => one.f === failing && one.type !== 'invoke')?.type).toBe(type)
  expect([result.verdict, result.results.find(one => one.reasonCode)?.reasonCode]).toEqual([verdict, reasonCode])
})

it.each([
  ['a mistake in the code', new SyntaxError('not JSON', { cause: new Error('empty') })],
  ['a failed assertion of Jest', Object.assign(new Error('expected 1'), { matcherResult: { pass: false } })],
])('fails at %s in an operation', LONG, async (_, error) => {
  const { failure } = await run({ operations: [1, 1], finalOperations: [], client: () => () => Promise.reject(error) })
  expect(failure?.finding.anomaly).toBe('client-error')
})

it('checks the final read of every client with the checker set', async () => {
  const { failure } = await run({
    checkers: ['set'],
    client:
      context =>
      async ({ f, value }) => {
        if (f === 'read' && context.host === 'client-1') return []
        return context
          .transaction(tx => {
            const all = (tx.get('set') ?? []) as number[]
            return f === 'read' ? all : tx.put('set', [...all, value])
          })
          .then(result => context.sleep(200).then(() => result))
      },
  })
  expect(failure?.finding.anomaly).toBe('lost-element')
})

it('lists the final operations in a counterexample', async () => {
  const { failure, history } = await run({ operations: [1, 1], check: () => false })
  const { input } = counterexampleOf(failure!.plan, ofUser(define({})).input, failure!.finding, history)!
  expect(input).toEqual([expect.stringContaining('add'), expect.stringContaining('read')])
})

it('shrinks by removal and by the arbitrary', LONG, async () => {
  const generator = fc.record({ f: fc.constant('add'), value: fc.nat(100) })
  const { failure } = await run(
    { generator, check: ({ history }) => history.every(({ value }) => !(Number(value) > 40)) },
    200,
  )
  expect(failure!.plan.operations.filter(({ f }) => f === 'request').map(invocationOf)).toEqual([
    { f: 'add', value: 41 },
  ])
})

it.each([
  { generator: 1 },
  { generator: fc.nat() },
  { client: undefined },
  { concurrency: 0 },
  { check: undefined },
  { finalOperations: ['read'] },
  { finalOperation: [], finalOperations: undefined },
  { client: () => {} },
])('refuses a wrong definition (%#)', more => expect(run(more as never)).rejects.toMatchObject({ code: 'config' }))

it('tells the generator its client, and counts the outcomes of each function', async () => {
  const { stats, own } = await run({
    generator: (_, { name, index }) => fc.constant({ f: index === 0 ? 'add' : 'peek', value: name }),
    client: context => async operation => {
      if (operation.f !== 'read') expect(operation.value).toBe(context.name)
      if (operation.f === 'peek') throw new OperationFailed('empty')
    },
  })
  const adds = own.filter(({ f, type, value }) => f === 'add' && type === 'ok' && value === 'n1').length
  expect(stats).toEqual({
    add: { ok: adds, fail: 0, info: 0 },
    peek: { ok: 0, fail: 12 - adds, info: 0 },
    read: { ok: 3, fail: 0, info: 0 },
  })
})

it.each([
  ['Map', { generator: fc.constant({ f: 'add', value: { prices: new Map([['a', 1]]) } }) }],
  ['RegExp', { finalOperations: [{ f: 'read', value: [/a/] }] }],
  [
    'WeakMap',
    {
      checkers: ['set'],
      clients: { other: async (context: ScriptContext) => context.record('add', 0).ok(new WeakMap() as never) },
    },
  ],
  ['Set', { client: () => async () => new Set([1]) }],
  [
    'OperationFailed',
    {
      generator: fc.constant({ f: 'cas', value: [1, 2] }),
      client: () => async () => false,
      checkers: [{ name: 'linearizable', model: 'cas-register' }],
    },
  ],
])('names %s when it refuses a value', (name, more) =>
  expect(run(more as never)).rejects.toMatchObject({ code: 'config', message: expect.stringContaining(name) }),
)

it('accepts dates, bytes and values with toJSON', async () => {
  const value = [new Date(5), Buffer.from('a'), new URL('https://example.com/')] as never
  const { own } = await run({ operations: [1, 1], generator: fc.constant({ f: 'add', value }) })
  expect(own[0]!.value).toEqual([new Date(5), Buffer.from('a'), 'https://example.com/'])
})

it('refuses a client that waits for a real socket, and names its line', async ({ onTestFinished }) => {
  const server = createServer(socket => socket.end()).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const client = () => async () => void (await once(connect(port, '127.0.0.1').resume(), 'close'))
  await expect(run({ client })).rejects.toMatchObject({
    code: 'config',
    message: expect.stringMatching(/generated-operations\.test\.ts:\d+/),
    hint: expect.stringContaining('defineService'),
  })
})
