/** What users get wrong in their own code is named as theirs: the field or the line, a hint, and exit code 64. */
// @module-tag long
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { defineWorkload, TrialError, type ScriptContext, type WorkloadDefinition } from '../../../src/index.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { createTrialRunner } from '../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { loadConfig } from '../../../src/trial/input/load-config.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { inShell, trial, trialInNewProcess } from '../../cli/run-cli.ts'
import { trialError } from '../../trial-error.ts'
import { LONG } from '../../long.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const clients = { idle: async (): Promise<void> => {} }
const define = (definition: object) => () =>
  defineWorkload({ name: 'mine', clients, ...definition } as WorkloadDefinition)
const topic = (name: string, more: object = {}): object => ({ topics: [{ name, ...more }] })

describe('a definition that no cluster could run', () => {
  const wrong: readonly (readonly [object, RegExp])[] = [
    [topic('a b<>/'), /the name 'a b<>\/' of topics\[0\] has other characters than letters/],
    [topic(''), /is empty/],
    [topic('..'), /the name '\.\.' of topics\[0\]/],
    [topic('x'.repeat(250)), /has 250 characters, more than 249/],
    [topic('__consumer_offsets'), /internal to Kafka/],
    [{ topics: [{ name: 'a.b' }, { name: 'a_b' }] }, /names both 'a\.b' and 'a_b'/],
    [{ topics: [{ name: 'a' }, { name: 'a' }] }, /names the topic 'a' twice/],
    [topic('a', { partitions: -1 }), /has partitions: -1 in topics\[0\], 'a'/],
    [topic('a', { partitions: 1.5 }), /has partitions: 1\.5/],
    [topic('a', { configs: { 'retention.msec': '1' } }), /topic 'a'.*Unknown topic config name: retention\.msec/],
    [topic('a', { configs: { 'retention.ms': 'soon' } }), /Invalid value soon for configuration retention\.ms/],
    [topic('a', { configs: { 'retention.ms': 60_000 } }), /has retention\.ms: 60000 in topics\[0\]\.configs/],
    [{ producers: -1 }, /has producers: -1/],
    [{ producerConfig: { retryBackoffMs: -1 } }, /retryBackoffMs is -1, not a whole number of at least 0/],
    [{ producerConfig: { acks: 'all' } }, /acks is "all", not 0, 1 or, for all, -1/],
    [{ clients: { a: 5 } }, /has a: 5 in `clients`/],
    [{ check: 5 }, /has check: 5/],
    [{ records: 5 }, /has records: 5/],
    [{ requires: ['read-stay'] }, /has requires with 'read-stay'/],
    [{ checkers: ['kafka-logg'] }, /has checkers with 'kafka-logg'/],
  ]
  it.each(wrong)('%j is refused with the field', (definition, message) => {
    const refused = expect(define(definition))
    refused.toThrow(TrialError)
    refused.toThrow(message)
  })

  it('is refused as well when it is drawn, before anything runs', () => {
    const workload = defineWorkload({ name: 'mine', clients })
    const drawn = (change: object) => () =>
      generatePlan(
        'a',
        { ...DEFAULT_GENERATE_OPTIONS, brokers: 3 },
        {
          ...workload,
          draw: shape =>
            workload.draw(shape).map(draft => ({ ...draft, topics: draft.topics.map(one => ({ ...one, ...change })) })),
        },
      )
    expect(drawn({ replicationFactor: 5 })).toThrow(/'events' has replicationFactor: 5, and there are 3 brokers/)
    expect(drawn({ name: 'a b' })).toThrow(/the name 'a b' has other characters/)
    expect(drawn({})).not.toThrow()
  })

  it('may ask for what Kafka takes: names of 249 characters, and more replicas in sync than the plan would draw', () => {
    const workload = defineWorkload({
      name: 'mine',
      clients,
      topics: [{ name: 'x'.repeat(249), configs: { 'min.insync.replicas': '3' } }],
    })
    for (const seed of ['a', 'b', 'c', 'd', 'e']) {
      const {
        topics: [drawn],
        cluster,
      } = generatePlan(seed, DEFAULT_GENERATE_OPTIONS, workload)
      const brokers = cluster.servers.filter(({ roles }) => roles.includes('broker')).length
      expect(drawn!.configs['min.insync.replicas']).toBe(String(Math.min(3, brokers)))
      expect(drawn!.replicationFactor).toBeGreaterThanOrEqual(Math.min(3, brokers))
    }
  })
})

describe('a config file', () => {
  const refusal = async (name: string, text: string): Promise<string> => {
    writeFileSync(join(folder, name), text)
    return loadConfig(join(folder, name)).then(
      () => 'loaded',
      (error: TrialError) => `${error.code}: ${error.message}; ${error.hint}`,
    )
  }

  it('is refused when its parts are no parts of one', LONG, async () => {
    expect(await refusal('five.ts', 'export default { workloads: 5 }')).toMatch(
      /^config: .*has workloads: 5; .*defineWorkload/,
    )
    expect(await refusal('fives.ts', 'export default { workloads: [5] }')).toMatch(
      /has workloads with 5; that is no workload/,
    )
    expect(await refusal('run.ts', 'export default { run: 5 }')).toMatch(/has run: 5/)
    expect(await refusal('nothing.ts', 'const nothing = 1')).toMatch(/has no default export/)
    expect(await refusal('named.ts', 'export const mine = {}')).toMatch(/has no default export/)
    expect(await refusal('function.ts', 'export default () => ({})')).toMatch(/exports a function, .*call the function/)
    expect(await refusal('list.ts', 'export default []')).toMatch(/exports \[\], which is no object/)
    expect(await refusal('later.ts', 'export default Promise.resolve({ seeds: 5 })')).toMatch(/unknown field 'seeds'/)
    const whole = "{ kind: 'script', name: 'bank', draw() {}, client() {}, drain() {} }"
    expect(await refusal('bank.ts', `export default { workloads: [${whole}] }`)).toMatch(
      /second workload called 'bank'/,
    )
    expect(await refusal('empty.ts', 'export default {}')).toBe('loaded')
  })

  it('keeps the hint of what a definition does wrong, and the line', LONG, async () => {
    const index = fileURLToPath(new URL('../../../dist/src/index.js', import.meta.url))
    const text = `import { defineWorkload } from '${index}'\n\nexport default { workloads: [\n  defineWorkload({ name: 'mine', topics: [{ name: 'a', partitions: -1 }], clients: { async a() {} } }),\n] }\n`
    expect(await refusal('partitions.ts', text)).toMatch(
      /has partitions: -1 in topics\[0\], 'a' \(.*partitions\.ts:4:\d+\); a whole number from 1/,
    )
  })

  it('of that kind ends the command with exit code 64', LONG, async () => {
    writeFileSync(join(folder, 'trial.config.ts'), 'export default { workloads: 5 }')
    const { code, stderr } = await trial(folder, 'run', '--seeds', '1')
    expect([code, stderr]).toEqual([64, expect.stringMatching(/^error: config file '.*' has workloads: 5\nhint: /)])
  })
})

describe('what a config file leaves running', () => {
  const list = ['run', 'offsets', '--list', '--seeds', '1', '--seed', 'a', '--config'] as const
  const run = (name: string, text: string) => {
    writeFileSync(join(folder, name), text)
    return trialInNewProcess(folder, ...list, name)
  }

  it('does not keep the command running, which ends when all of its output is read', LONG, async () => {
    const text = 'setInterval(() => {}, 1_000)\nexport default { run: { ops: 5 } }\n'
    expect(await run('timer.ts', text)).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\w+ offsets: /) })
    // More than the buffer of a pipe holds.
    const line = `trial list defects --reporter json --config timer.ts | (sleep 1; wc -l)`
    const { stdout } = await inShell(folder, line)
    const whole = await inShell(folder, 'trial list defects --reporter json | wc -l')
    expect([Number(stdout) > 100, stdout]).toEqual([true, whole.stdout])
  })

  it('is told when it never ends, and when it throws', LONG, async () => {
    expect(await run('never.ts', 'await new Promise(() => {})\nexport default {}\n')).toMatchObject({
      code: 64,
      stderr: expect.stringMatching(/^error: config file 'never\.ts' failed to load: it never finishes/),
    })
    const text = "setTimeout(() => { throw new Error('no row') }, 0)\nawait new Promise(end => setTimeout(end, 200))\n"
    expect(await run('throws.ts', `${text}export default {}\n`)).toMatchObject({
      code: 64,
      stderr: expect.stringMatching(
        /^error: your code threw an error that nothing caught: no row \(throws\.ts:1:\d+\)/,
      ),
    })
  })
})

describe("an error in the user's code", () => {
  const run = async (definition: Partial<WorkloadDefinition>) => {
    const workload = defineWorkload({ name: 'mine', clients, ...definition })
    return runTrial(
      generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, families: [], workload: 'mine' }, workload),
      workload,
    )
  }
  const fails = (): never => {
    throw new TypeError('no such row')
  }

  it('names workload, message and line when it is in the check, and ends the campaign', LONG, async () => {
    const check = (): never => fails()
    await expect(run({ check })).rejects.toMatchObject({
      code: 'config',
      message: expect.stringMatching(
        /^the check of workload 'mine' threw TypeError: no such row at test\/workloads\/user\/mistakes\.test\.ts:\d+:\d+$/,
      ),
    })
    await expect(run({ check: () => [{ title: 'no name' }] as never })).rejects.toThrow(
      /yielded \{"title":"no name"\}, which is not a finding/,
    )
    const runner = await createTrialRunner(
      { generate: { ...DEFAULT_GENERATE_OPTIONS, families: [] }, shrinkBudget: 0, verifyEvery: 0 },
      [defineWorkload({ name: 'mine', clients, check })],
    )
    const summary = await runner({ index: 0, seed: 'x', workload: 'mine' })
    expect(summary).toMatchObject({ verdict: 'unknown', mistake: { message: expect.stringMatching(/no such row/) } })
    expect(summary.crash).toBeUndefined()
  })

  it.each<[string, () => unknown, RegExp]>([
    ['a number', () => 5, /^the check of workload 'mine' returned 5, which is not a list of findings$/],
    ['a single finding', () => ({ anomaly: 'a' }), /returned \{"anomaly":"a"\}, which is not a list/],
    ['a promise of a number', async () => 5, /^the check of workload 'mine' returned 5/],
    [
      'findings without end',
      function* () {
        for (;;) yield { anomaly: 'a', title: 'b' }
      },
      /^the check of workload 'mine' yields more than 100000 findings$/,
    ],
  ])('is named when the check returns %s', LONG, async (_, check, message) => {
    await expect(run({ check: check as never })).rejects.toMatchObject({ code: 'config', message })
  })

  it.each<[string, (id: number) => unknown, RegExp]>([
    [
      'throws',
      fails,
      /the value of workload 'mine' threw TypeError: no such row at test\/workloads\/user\/mistakes\.test\.ts:\d+:\d+/,
    ],
    ['is no text', id => id, /the value of workload 'mine' returned \d+ for send \d+, which is no text/],
    ['differs each time', () => String(Math.random()), /returned two texts for send \d+/],
  ])('is named when a value %s', async (_, value, message) => {
    await expect(run({ value: value as never })).rejects.toMatchObject({ code: 'config', message })
  })

  it('in a value is a mistake of the definition for a campaign, not a crash of the harness', async () => {
    const options = { generate: DEFAULT_GENERATE_OPTIONS, shrinkBudget: 0, verifyEvery: 0 }
    const runner = await createTrialRunner(options, [defineWorkload({ name: 'mine', clients, value: fails })])
    const { mistake, crash } = await runner({ index: 0, seed: 'x', workload: 'mine' })
    expect([mistake?.message, crash]).toEqual([expect.stringContaining('no such row'), undefined])
  })

  it('does no harm when code changes what it was given', LONG, async () => {
    const { history, verdict } = await run({
      clients: {
        async reader(context) {
          ;(context.topics as unknown[]).length = 0
          context.record('look', context.topics.length).ok(null)
        },
      },
      *check({ history: seen, log }) {
        ;(seen as unknown[]).reverse()
        Object.assign(seen[0]!, { f: 'changed' })
        for (const records of Object.values(log)) (records as unknown[]).length = 0
      },
    })
    expect([verdict, history.length > 0, history.some(({ f }) => f === 'changed')]).toEqual(['valid', true, false])
  })

  it('names the script and the line when it is in a client', LONG, async () => {
    const { findings } = await run({
      clients: {
        async billing() {
          fails()
        },
      },
      check: () => [{ anomaly: 'never-billed', title: 'It died before it billed anything.' }],
    })
    expect([...new Set(findings.map(({ anomaly }) => anomaly))]).toEqual(['client-error', 'never-billed'])
    expect(findings[0]).toMatchObject({
      anomaly: 'client-error',
      title: expect.stringMatching(
        /^client-3 \(billing\) died of its own error: no such row \(test\/workloads\/user\/mistakes\.test\.ts:\d+:\d+\)$/,
      ),
    })
  })

  it.each<[string, (context: ScriptContext) => unknown, RegExp]>([
    ['a topic', context => context.consumer().subscribe('orders' as never), /subscribe was given 'orders'/],
    [
      'a partition',
      context => context.consumer().assign({ topic: 'a', partition: 0 } as never),
      /assign was given \{"topic/,
    ],
    ['no time', context => context.consumer().poll(undefined as never), /poll was given undefined/],
    ['a text for a time', context => context.sleep('100' as never), /sleep was given '100'/],
    [
      'a number for a value',
      context => context.producer().send({ topic: 'a', value: 5 as never }),
      /send was given .*5/,
    ],
  ])('is a mistake with its line when a client is given %s', LONG, async (_, call, message) => {
    const billing = async (context: ScriptContext): Promise<void> => void (await call(context))
    await expect(run({ clients: { billing } })).rejects.toThrow(message)
    await expect(run({ clients: { billing } })).rejects.toThrow(
      /^client-3 \(billing\): .* \(test\/workloads\/user\/mistakes\.test\.ts:\d+:\d+\)$/,
    )
  })

  it('is a mistake and no finding when no client of Kafka would start so', LONG, async () => {
    const billing = async (context: ScriptContext): Promise<void> => void context.consumer({ maxPollRecords: 0 })
    await expect(run({ clients: { billing } })).rejects.toThrow(
      trialError('config', 'client-3 (billing)', 'consumer', 'maxPollRecords is 0', 'at least 1'),
    )
  })

  it('is found out when a loop waits for nothing, and time is paused', LONG, async () => {
    const { findings } = await run({
      clients: {
        async billing(context) {
          while (!context.isStopping);
        },
      },
    })
    expect(findings[0]?.title).toMatch(
      /^client-3 \(billing\) died of its own error: .*time is paused until it waits for something/,
    )
  })
})
