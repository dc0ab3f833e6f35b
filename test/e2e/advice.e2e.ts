/**
 * `npm run test:e2e -- advice [PATTERN...]`: a program with a mistake fails, its report has the advice for its client,
 * and the same fault does no harm after exactly that change. The patterns choose tests by name, such as `sarama.*acks`.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { extname, join } from 'node:path'
import { expect, inject, it } from 'vitest'
import { CLIENT_NAMES, CLIENTS, type ClientName } from '../../checkers/catalogue/client-settings.ts'
import { defineService } from '../../src/index.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { type Case, LIBRARIES } from './advice/cases.ts'
import { sourcesOf } from './advice/sources.ts'
import { TOOLCHAINS } from './advice/toolchains.ts'
import { SHELL_ENV } from '../setup/environment.ts'

/** Keeps the libraries, and the programs and reports of the last run. */
const CACHE = join(SHELL_ENV.XDG_CACHE_HOME || join(homedir(), '.cache'), 'kafka-trial', 'advice')

async function build(client: ClientName, version: string, name: string, source: string) {
  const { program, library } = LIBRARIES[client]
  const toolchain = TOOLCHAINS[extname(program)]!
  const folder = join(CACHE, `${program}-${version}`)
  const cwd = join(folder, name)
  const stamp = join(folder, 'installed')
  rmSync(cwd, { recursive: true, force: true })
  mkdirSync(cwd, { recursive: true })
  if (!existsSync(stamp)) await toolchain.install(folder, library, version)
  writeFileSync(stamp, '')
  writeFileSync(join(cwd, `main${extname(program)}`), source)
  return { cwd, ...(await toolchain.build(cwd)) }
}

/** @returns the verdict. @throws the text of the report if the trial fails, and the reason if it is unknown */
async function runExperiment(client: ClientName, version: string, tested: Case, side: 'wrong' | 'fixed') {
  const { goal, variant = '', fault, point, anomaly, service } = tested
  const name = `${goal} ${variant} ${side}`.replaceAll(/ +/g, '-')
  const program = await build(client, version, name, sourcesOf(client, tested)[side])
  const workload = defineService({
    name: 'shipping',
    ...program,
    ...(program.command === undefined && { records: [6, 6] }),
    env: { KAFKA_BROKERS: '{kafka}' },
    instances: 1,
    outageMs: 2_000,
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'shipments', partitions: 1 }],
    allowed: anomaly === 'handled-twice' ? [] : ['handled-twice'],
    ...service,
  })
  const out = join(program.cwd, 'runs')
  if (program.command === undefined) {
    const totals = await runTrials({ workload, out, scenario: `${fault} ${point}`, seed: '1', seeds: 1, shrink: false })
    return totals.valid === 1 ? 'valid' : 'known'
  }
  // A scenario would run five more times to confirm a failure.
  const token = experimentToken({ workload: workload.name, anomaly, instances: 1, experiments: [[{ fault, point }]] })
  return (await replayToken(token, { workloads: [workload], out, isolate: true, expect: 'valid' })).verdict
}

const patterns = inject('checkArguments').slice(1)

function check(name: string, body: () => Promise<void>): void {
  if (patterns.length === 0 || patterns.some(pattern => new RegExp(pattern).test(name))) it(name, body)
}

for (const client of CLIENT_NAMES) {
  const { since, advice } = CLIENTS[client]
  const { recent, cases } = LIBRARIES[client]
  for (const tested of cases) {
    const subject = [tested.goal, tested.variant].join(' ').trim()
    check(`${client} ${since}: ${subject}: the mistake fails`, async () => {
      const report = await runExperiment(client, since, tested, 'wrong').catch(String)
      expect(report).toContain(`FAIL ${tested.anomaly}`)
      expect(report.includes(advice[tested.goal]!), report).toBe(tested.hasNoCause !== true)
    })
    for (const version of recent === undefined ? [since] : [since, recent])
      check(`${client} ${version}: ${subject}: the fix passes`, async () => {
        expect(await runExperiment(client, version, tested, 'fixed')).toBe('valid')
      })
  }
}
