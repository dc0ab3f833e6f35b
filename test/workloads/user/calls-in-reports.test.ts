/**
 * A report of a user's own code names its calls: a consumer that commits before it writes loses an order in a crash,
 * and the story tells so with the lines of the code.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { withCalls } from '../../../reports/page/page-calls.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { trialSeed } from '../../../src/plan/seed-random.ts'
import { loadConfiguredWorkloads } from '../../../src/trial/input/load-config.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { sizeOf } from '../../../src/trial/plan-size.ts'
import { ENTRY } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** `at`: comments that mark the lines of the calls. */
const code = (types: boolean): string => `import { defineWorkload } from '${ENTRY}'

${types ? 'interface Order {\n  readonly id: number\n}\n' : ''}
/** Commits before it writes. */
async function billing(context${types ? ': any' : ''}) {
  const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false, autoOffsetReset: 'earliest' })
  consumer.subscribe(['orders'], {
    onPartitionsAssigned() {},
  })
  while (!context.isStopping) {
    const records = await consumer.poll(100) // at poll
    if (records.length === 0) continue
    await consumer.commit() // at commit
    for (const { value } of records) {
      const order${types ? ': Order' : ''} = JSON.parse(String(value))
      await context.transaction(tx => { // at transaction
        tx.put(\`order \${order.id}\`, 'billed') // at put
      })
    }
  }
  await consumer.shutDown()
}

export default {
  workloads: [
    defineWorkload({
      name: 'commits-first',
      topics: [{ name: 'orders', partitions: 1 }],
      clients: { billing },
      *check({ log, database }) {
        for (const { id } of Object.values(log).flat())
          if (!database.has(\`order \${id}\`)) yield { anomaly: 'never-billed', title: \`Order \${id} was never billed.\` }
      },
    }),
  ],
}
`

/** The client dies as soon as its second commit has succeeded. */
const CRASH: Fault = {
  id: 0,
  when: { on: { kind: 'client-committed' }, nth: 2, after: 0 },
  action: { kind: 'crash', machine: false, target: { host: 'client-3' }, durationUs: 200_000 },
}

async function traced(file: string, source: string): Promise<{ run: TracedRun; lineOf: (mark: string) => string }> {
  writeFileSync(join(folder, file), source)
  const [workload] = await loadConfiguredWorkloads(join(folder, file))
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload!.name, families: [], operations: 8, brokers: 1 }
  const plan: Plan = { ...generatePlan(trialSeed('calls', 0), options, workload!), faults: [CRASH] }
  const size = sizeOf(plan, 0)
  const request = { plan, token: undefined, before: size, after: size, executions: 0, cutShort: false, remaining: [] }
  const run = await traceRun(request, workload!)
  expect(run.result.digests, 'with and without a trace').toEqual((await runTrial(plan, workload!)).digests)
  const lines = source.split('\n')
  return { run, lineOf: mark => `${file}:${lines.findIndex(line => line.endsWith(`// at ${mark}`)) + 1}` }
}

describe.each([
  ['trial.config.ts', true],
  ['trial.config.mjs', false],
])('the report of a workload in %s', (file, types) => {
  it('tells the poll, the commit, and the crash before the write, each with its line', LONG, async () => {
    const { run, lineOf } = await traced(file, code(types))
    const told = run.story.flatMap(({ text, source, isOnChain }) =>
      isOnChain || /never|^Fault/.test(text) ? [[text, source]] : [],
    )
    expect(told.slice(-4)).toEqual([
      [expect.stringMatching(/reads offset 1 of orders-0, record 2/), lineOf('poll')],
      ['client-3 (billing) commits offset 2 of orders-0.', lineOf('commit')],
      ['client-3 (billing) calls transaction(), which never returns.', lineOf('transaction')],
      [expect.stringMatching(/^Fault: /), null],
    ])
    // The plan is not shrunk, so no run has shown that the crash is needed.
    expect(run.story.find(({ text }) => text.startsWith('Fault'))).not.toHaveProperty('isOnChain')
    const calls = withCalls([], run.trace)
    expect(calls.filter(({ to }) => to === null).map(({ f, source }) => [f, source])).toEqual([
      ['transaction', lineOf('transaction')],
    ])
    const writes = run.timeline.events.filter(({ kind }) => kind === 'database')
    expect(writes.length).toBeGreaterThan(0)
    expect(new Set(writes.map(({ source }) => source))).toEqual(new Set([lineOf('put')]))
  })
})
