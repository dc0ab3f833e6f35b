/** `checkers` of a user's workload: names, names with options and objects, over the operations of `context.record`. */
// @module-tag long
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import {
  checkHistory,
  defineWorkload,
  type HistoryChecker,
  type Json,
  linearizabilityChecker,
  MODELS,
  type ScriptContext,
  type WorkloadDefinition,
} from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'
import { trialError } from '../../trial-error.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { ofUser } from '../of-kind.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))

type Call = readonly [f: string, value: Json, result: Json]

const recording = (calls: readonly Call[], more: Partial<WorkloadDefinition>) =>
  defineWorkload({
    name: 'mine',
    topics: [],
    clients: {
      async recorder(context: ScriptContext) {
        await context.sleep(1)
        for (const [f, value, result] of calls) context.record(f, value).ok(result)
      },
    },
    ...more,
  })

function run(calls: readonly Call[], more: Partial<WorkloadDefinition>) {
  const workload = recording(calls, more)
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: [], nodes: 3, chaosMs: 100 }
  return runTrial(generatePlan('a', options, workload), workload)
}

const register = linearizabilityChecker(MODELS['register']!)
const WRITES: readonly Call[] = [
  ['write', 1, 1],
  ['write', 2, 2],
]
const STALE: readonly Call[] = [...WRITES, ['read', null, 1]]
const STALE_LIST: readonly Call[] = [
  ['txn', [['append', 'x', 1]], [['append', 'x', 1]]],
  ['txn', [['r', 'x', null]], [['r', 'x', []]]],
  ['txn', [['r', 'x', null]], [['r', 'x', [1]]]],
]

const rising: HistoryChecker = {
  name: 'rising',
  *check(history) {
    const results = history.filter(({ type }) => type === 'ok')
    for (const [at, one] of results.entries())
      if (Number(one.value) < Number(results[at - 1]?.value))
        yield { anomaly: 'went-back', title: 'A value went back.', operations: [results[at - 1]!, one] }
  },
}

describe('checkers of recorded operations', () => {
  it('report what trial check reports, beside kafka-log and without the operations of others', async () => {
    const { verdict, findings, history, checkers } = await run(STALE, {
      topics: [{ name: 'orders', partitions: 1 }],
      records: [3, 3],
      checkers: [register, { name: 'linearizable', model: 'register' }, rising],
    })
    const own = history.filter(({ f }) => f === 'read' || f === 'write')
    const { anomaly, evidence, contradiction, steps } = checkHistory(own, { model: 'register' }).findings[0]!
    const same = { anomaly, evidence, contradiction, checker: 'mine', isUsers: true }
    expect(verdict).toBe('invalid')
    expect(checkers).toContain('kafka-log')
    expect(findings).toMatchObject([same, same, { anomaly: 'went-back' }])
    expect(findings.map(one => one.steps.map(({ operation }) => operation))).toEqual([
      steps.map(({ operation }) => operation),
      steps.map(({ operation }) => operation),
      [own[3]!.index, own[5]!.index],
    ])
  })

  it('take their options, and keep their transactions from kafka-log', async () => {
    expect(await run(STALE_LIST, { checkers: ['list-append'] })).toMatchObject({ verdict: 'invalid' })
    const weaker = { name: 'list-append', consistencyModel: 'serializable' }
    expect(await run(STALE_LIST, { checkers: [weaker] })).toMatchObject({ verdict: 'valid', findings: [] })
  })

  it('obey `allowed` and `concerns`', async () => {
    const checkers = [{ ...register, concerns: ({ f }: { f: string }) => f !== 'note' }]
    expect(await run([...STALE, ['note', null, null]], { checkers, allowed: ['nonlinearizable'] })).toMatchObject({
      verdict: 'valid',
      findings: [{ anomaly: 'nonlinearizable', status: 'allowed' }],
    })
  })

  it.each([
    ['a model without reads', WRITES, register, 'unknown'],
    ['a name without reads', [['add', 1, 1]], 'set-full', 'unknown'],
    ['an own checker without operations', WRITES, { ...rising, concerns: () => false }, 'unknown'],
    ['an own checker with the name of a built-in one', WRITES, { ...rising, name: 'set' }, 'valid'],
    ['a promise of false', WRITES, { name: 'late', check: async () => false }, 'invalid'],
    ['a verdict alone', WRITES, { name: 'bare', check: () => ({ verdict: 'invalid' }) as never }, 'invalid'],
  ] as const)('give %s its verdict', async (_, calls, checker, verdict) => {
    expect(await run(calls, { checkers: [checker] })).toMatchObject({ verdict })
  })

  it('name the checker that does not understand an operation, or throws', async () => {
    await expect(run([['wirte', 1, 1]], { checkers: [register] })).rejects.toEqual(
      trialError('config', "'linearizable'", "'mine'", 'wirte'),
    )
    const broken = { name: 'broken', check: () => JSON.parse('{') }
    await expect(run(WRITES, { checkers: [broken] })).rejects.toEqual(trialError('config', "'broken'", 'SyntaxError'))
  })

  it('tell a cycle in the order of time, with the stale read as the decisive step', async () => {
    const workload = recording(STALE_LIST, { checkers: ['list-append'] })
    const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 100 }, workload)
    const { story, result } = await traceRun({ plan, token: undefined }, workload)
    expect(story.map(({ operation, isDecisive }) => [result.history[operation!]!.value, isDecisive])).toEqual([
      [STALE_LIST[0]![1], undefined],
      [STALE_LIST[1]![1], true],
    ])
  })

  it.each([
    ['a cycle', STALE_LIST, 'list-append', 'aria-label="Cycle"'],
    ['bars', STALE, rising, 'class="bar evidence ok"'],
  ] as const)('draw %s in the report', LONG, async (_, calls, checker, picture) => {
    const workload = recording(calls, { checkers: [checker] })
    const options = { workload, seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out }
    const message = await runTrials(options).then(String, (error: Error) => error.message)
    expect(readFileSync(/report +(\S+)/.exec(message)![1]!, 'utf8')).toContain(picture)
  })
})

describe('a definition', () => {
  const define = (more: object) => () => recording([], more)

  it('keeps the meaning of the names that trials have', () => {
    const namesOf = (checkers?: readonly string[]) => define({ checkers })().checkers
    expect([undefined, [], ['bank'], ['bank', 'set']].map(namesOf)).toEqual([
      ['kafka-log'],
      [],
      ['bank'],
      ['kafka-log', 'bank'],
    ])
  })

  it.each([
    [{ checkers: ['linearizable'] }, 'model'],
    [{ checkers: [{ name: 'linearizable', model: 'regster' }] }, 'regster'],
    [{ checkers: [{ name: 'list-append', consistency: 'serializable' }] }, 'consistency'],
    [{ checkers: [MODELS['register']] }, 'register'],
    [{ checkers: [() => true] }, 'a function'],
    [{ checkers: [null] }, 'null'],
    [{ checkers: [{ name: 'mine', check: true }] }, '`check`'],
    [{ checkers: 'set' }, "'set'"],
    [{ checker: () => false }, "'checker'"],
    [{ topics: [{ name: 'a', partition: 2 }] }, "'partition' in topics[0]"],
  ])('is refused with %j', (more, named) => {
    expect(define(more)).toThrow(trialError('config', "'mine'", named))
  })

  it('gets a warning for an option of a checker without an effect', () => {
    const more = { checkers: [{ name: 'set', model: 'set' }] }
    expect(ofUser(define(more)()).given?.warnings).toEqual([expect.stringContaining('model')])
    expect(ofUser(define({})()).given?.warnings).toBeUndefined()
  })

  it('has no input topics and no producers with `topics: []`, and both by default', () => {
    const planOf = (more: object) => generatePlan('a', DEFAULT_GENERATE_OPTIONS, define(more)())
    expect(planOf({ writes: [{ name: 'state' }] })).toMatchObject({
      topics: [{ name: 'state' }],
      clients: [{ kind: 'consumer' }],
    })
    expect(planOf({ topics: undefined })).toMatchObject({ topics: [{ name: 'events' }], clients: { length: 3 } })
  })
})

it('lets the clients go on until each recorded function has succeeded once', async () => {
  async function slowStarter(context: ScriptContext): Promise<void> {
    context.record('write', 1).ok(1)
    context.record('read', null).fail('not ready')
    // The fault phase ends long before this.
    await context.sleep(1_000)
    while (!context.isStopping) {
      context.record('read', null).ok(1)
      await context.sleep(10)
    }
  }
  const { verdict, history } = await run([], { clients: { slowStarter }, checkers: [register] })
  expect([verdict, history.filter(({ f, type }) => f === 'read' && type === 'ok').length]).toEqual(['valid', 1])
})
