/** `npm run test:e2e -- libraries`: `trial client` finds six released bugs, and not in the fixed releases. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { trial } from '../stores/projects.ts'

const ADAPTERS = fileURLToPath(new URL('../../../examples/clients', import.meta.url))
const LOOK_EVERY_MS = 5_000
const MAX_STARTS = 8

interface Failure {
  readonly anomaly: string
  readonly evidence: { readonly offsets?: readonly number[] } | null
  readonly whichFaults: string
  /** The time from the start of the sweep until its report was written. */
  readonly ms: number
}

interface ReleasedBug {
  readonly name: string
  readonly adapter: string
  /** A consumer that goes back breaks a rule on the wire only if its commit was confirmed before. */
  readonly anomalies: readonly string[]
  /** Only if another bug of these releases has the same anomaly. */
  isShownBy?(failure: Failure): boolean
  readonly affected: string
  readonly fixed: string
  readonly command: string
  /** The flags that choose one experiment, which runs without the producer. Absent: the sweep of all faults. */
  readonly aimed?: readonly string[]
  install(version: string): readonly (readonly [string, ...string[]])[]
}

const withPip =
  (library: string): ReleasedBug['install'] =>
  version => [
    ['python3', '-m', 'venv', '--clear', '.venv'],
    ['.venv/bin/pip', 'install', '--quiet', `${library}==${version}`],
  ]

const BUGS: readonly ReleasedBug[] = [
  {
    name: 'librdkafka-4249',
    adapter: 'confluent-kafka',
    anomalies: ['position-goes-back', 'nonmonotonic-poll'],
    affected: '2.1.0',
    fixed: '2.1.1',
    command: '.venv/bin/python main.py',
    install: withPip('confluent-kafka'),
  },
  {
    name: 'franz-go-1217',
    adapter: 'franz-go',
    anomalies: ['sequence-reused'],
    // Both releases also reuse the sequence number of a record that times out during a leader change.
    isShownBy: ({ whichFaults }) => whichFaults.startsWith('stall-replication'),
    affected: '1.20.6',
    fixed: '1.20.7',
    command: 'build/client',
    install: version => [
      ['rm', 'go.mod', 'go.sum', 'kip848.go'],
      ['go', 'mod', 'init', 'adapter'],
      ['go', 'get', `github.com/twmb/franz-go/pkg/kgo@v${version}`],
      ['go', 'build', '-o', 'build/client', '.'],
    ],
  },
  {
    name: 'platformatic-223',
    adapter: 'platformatic-kafka',
    anomalies: ['position-goes-back'],
    // The fallback position is offset 0. Both releases can also go back a few records, by repeating an earlier fetch.
    isShownBy: ({ evidence }) => evidence?.offsets?.[0] === 0,
    affected: '1.27.0',
    fixed: '1.31.0',
    command: 'node main.mjs',
    install: version => [['npm', 'install', '--silent', '--ignore-scripts', `@platformatic/kafka@${version}`, 'avsc']],
  },
  {
    name: 'kafkajs-1384',
    adapter: 'kafkajs',
    anomalies: ['no-progress'],
    affected: '2.0.2',
    fixed: '2.2.4',
    command: 'node main.mjs',
    aimed: ['--conditions', 'kafkaOutage=10s', '--recovery', '20s'],
    install: version => [['npm', 'install', '--silent', '--ignore-scripts', `kafkajs@${version}`]],
  },
  {
    name: 'librdkafka-4637',
    adapter: 'confluent-kafka',
    anomalies: ['position-goes-back', 'nonmonotonic-poll'],
    affected: '2.3.0',
    fixed: '2.4.0',
    command: '.venv/bin/python main.py',
    aimed: ['--calls', 'all'],
    install: withPip('confluent-kafka'),
  },
  {
    name: 'kafka-python-1853',
    adapter: 'kafka-python',
    anomalies: ['invented-value'],
    affected: '2.0.2',
    fixed: '2.1.5',
    command: '.venv/bin/python main.py',
    aimed: ['--conditions', 'transactionMarkers'],
    install: withPip('kafka-python'),
  },
]

const { only } = new Command('check-libraries')
  .description('does trial client tell the affected releases of client libraries from the fixed ones?')
  .option('--only <NAME...>', BUGS.map(({ name }) => name).join(', '))
  .parse()
  .opts<{ only?: string[] }>()

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-libraries-'))

function failuresIn(cwd: string, began: number): Failure[] {
  const runs = join(cwd, 'reports/runs')
  // Other folders are drafts, which may be half written.
  const names = existsSync(runs) ? readdirSync(runs).filter(name => name.startsWith('seed-')) : []
  return names.map(name => {
    const read = (file: string) => JSON.parse(readFileSync(join(runs, name, file), 'utf8'))
    const { anomaly, evidence } = read('verdict.json').finding
    const ms = statSync(join(runs, name, 'report.json')).mtimeMs - began
    return { anomaly, evidence, whichFaults: read('report.json').verdict.whichFaults, ms }
  })
}

const anomaliesOf = (failures: readonly Failure[]): string => failures.map(({ anomaly }) => anomaly).join(', ')

/**
 * Other bugs of a release can hide this one. They may end the sweep early, or show the same anomaly first, which a
 * sweep reports only once. Such a sweep proves nothing, so it starts again.
 */
async function search(bug: ReleasedBug, version: string) {
  const cwd = join(folder, `${bug.adapter}-${version}`)
  cpSync(join(ADAPTERS, bug.adapter), cwd, { recursive: true })
  for (const [program, ...words] of bug.install(version)) execFileSync(program, words, { cwd, stdio: 'pipe' })
  for (let start = 1; start <= MAX_STARTS; start++) {
    rmSync(join(cwd, 'reports'), { recursive: true, force: true })
    const { failures, isComplete } = await sweep(bug, cwd)
    const alike = failures.filter(({ anomaly }) => bug.anomalies.includes(anomaly))
    const shown = alike.find(failure => bug.isShownBy?.(failure) ?? true)
    if (shown !== undefined || (isComplete && alike.length === 0)) return { shown, failures }
    console.log(`sweep ${start} of ${version} has ended with other bugs: ${anomaliesOf(failures)}`)
  }
  throw new Error(`other bugs have ended ${MAX_STARTS} sweeps`)
}

/** The sweep is interrupted once it has reported an anomaly of the bug. */
async function sweep({ command, anomalies, aimed }: ReleasedBug, cwd: string) {
  const began = Date.now()
  let timer: NodeJS.Timeout | undefined
  let isInterrupted = false
  const interruptWhenFound = (pid: number): void => {
    timer = setInterval(() => {
      if (isInterrupted || !failuresIn(cwd, began).some(({ anomaly }) => anomalies.includes(anomaly))) return
      isInterrupted = process.kill(pid, 'SIGINT')
    }, LOOK_EVERY_MS)
  }
  const roles = aimed === undefined ? ['producer', 'consumer'] : ['consumer']
  // Under a condition, another bug of an old release could show the same anomaly first in every sweep.
  const chosen = aimed === undefined ? ['--conditions', 'none'] : ['--faults', 'none', ...aimed]
  const programs = roles.flatMap(role => [`--${role}`, `${command} ${role}`])
  const words = ['client', ...programs, ...chosen, '--seed', 'a', '--progress', 'none', '--verbose']
  const { code, stdout, stderr } = await trial(cwd, words, interruptWhenFound)
  clearInterval(timer)
  if (!isInterrupted && code !== 0 && code !== 1) throw new Error(`trial client ended with ${code}\n${stdout}${stderr}`)
  return { failures: failuresIn(cwd, began), isComplete: code === 0 || /\((\d+) of \1 experiments\)/.test(stdout) }
}

for (const bug of BUGS.filter(({ name }) => only?.includes(name) ?? true)) {
  const { name, affected, fixed } = bug
  await check(`${name} in ${affected}`, async () => {
    const { shown } = await search(bug, affected)
    if (shown === undefined) throw new Error('a complete sweep did not show the bug')
    return `${shown.anomaly} after ${Math.round(shown.ms / 1_000)} s`
  })
  await check(`${name} in ${fixed}`, async () => {
    const { shown, failures } = await search(bug, fixed)
    if (shown !== undefined) throw new Error(`the fixed release shows ${shown.anomaly}`)
    return failures.length === 0 ? 'valid' : `only ${anomaliesOf(failures)}`
  })
}
if (counts.failed === 0) rmSync(folder, { recursive: true, force: true })
else console.log(`the adapters and their reports are in ${folder}`)
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
