/** `npm run check -- libraries`: `trial client` finds three released bugs, and not in the fixed releases. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { readLibraryToken } from '../../../src/libraries/live/library-token.ts'
import { trial } from '../stores/projects.ts'

const ADAPTERS = fileURLToPath(new URL('../../../examples/clients', import.meta.url))
const LIMIT_MS = 300_000
const LOOK_EVERY_MS = 5_000
const MAX_STARTS = 3

interface ReleasedBug {
  readonly name: string
  readonly adapter: string
  /** A consumer that goes back breaks a rule on the wire only if its commit was confirmed before. */
  readonly anomalies: readonly string[]
  readonly affected: string
  readonly fixed: string
  readonly command: string
  install(version: string): readonly (readonly [string, ...string[]])[]
}

const BUGS: readonly ReleasedBug[] = [
  {
    name: 'librdkafka-4249',
    adapter: 'confluent-kafka',
    anomalies: ['position-goes-back', 'nonmonotonic-poll'],
    affected: '2.1.0',
    fixed: '2.1.1',
    command: '.venv/bin/python main.py',
    install: version => [
      ['python3', '-m', 'venv', '--clear', '.venv'],
      ['.venv/bin/pip', 'install', '--quiet', `confluent-kafka==${version}`],
    ],
  },
  {
    name: 'franz-go-1217',
    adapter: 'franz-go',
    anomalies: ['sequence-reused'],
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
    affected: '1.27.0',
    fixed: '1.31.0',
    command: 'node main.mjs',
    install: version => [['npm', 'install', '--silent', '--ignore-scripts', `@platformatic/kafka@${version}`, 'avsc']],
  },
]

const { only } = new Command('check-libraries')
  .description('does trial client tell the affected releases of client libraries from the fixed ones?')
  .option('--only <NAME...>', BUGS.map(({ name }) => name).join(', '))
  .parse()
  .opts<{ only?: string[] }>()

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-libraries-'))

/** @returns by anomaly, the time until its report was written */
function reportsIn(cwd: string, began: number): Map<string, number> {
  const runs = join(cwd, 'reports/runs')
  // Other folders are drafts, which may be half written.
  const names = existsSync(runs) ? readdirSync(runs).filter(name => name.startsWith('seed-')) : []
  const models = names.map(name => join(runs, name, 'report.json'))
  const anomalyIn = (file: string): string => JSON.parse(readFileSync(file, 'utf8')).verdict.anomaly
  return new Map(models.filter(existsSync).map(file => [anomalyIn(file), statSync(file).mtimeMs - began]))
}

/** Another bug of a library may fail the baseline by chance. No fault follows then, so the sweep must start again. */
async function failuresOf(bug: ReleasedBug, version: string): Promise<Map<string, number>> {
  const cwd = join(folder, `${bug.adapter}-${version}`)
  cpSync(join(ADAPTERS, bug.adapter), cwd, { recursive: true })
  for (const [program, ...words] of bug.install(version)) execFileSync(program, words, { cwd, stdio: 'pipe' })
  for (let start = 1; start <= MAX_STARTS; start++) {
    rmSync(join(cwd, 'reports'), { recursive: true, force: true })
    const { times, hasBaselineFailed } = await sweep(bug, version, cwd)
    if (!hasBaselineFailed || bug.anomalies.some(one => times.has(one))) return times
    console.log(`the baseline of ${version} has failed with ${[...times.keys()].join(', ')}`)
  }
  throw new Error(`the baseline has failed ${MAX_STARTS} times`)
}

/** The affected release is interrupted once it has shown its bug. The fixed one must get through its sweep. */
async function sweep(bug: ReleasedBug, version: string, cwd: string) {
  const { command, anomalies } = bug
  const began = Date.now()
  let timer: NodeJS.Timeout | undefined
  let isInterrupted = false
  const interruptWhenFound = (pid: number): void => {
    timer = setInterval(() => {
      if (isInterrupted || !anomalies.some(one => reportsIn(cwd, began).has(one))) return
      isInterrupted = process.kill(pid, 'SIGINT')
    }, LOOK_EVERY_MS)
  }
  const programs = ['producer', 'consumer'].flatMap(role => [`--${role}`, `${command} ${role}`])
  const words = ['client', ...programs, '--seed', 'a', '--progress', 'none']
  const { code, stdout, stderr } = await trial(cwd, words, version === bug.affected ? interruptWhenFound : undefined)
  clearInterval(timer)
  if (!isInterrupted && code !== 0 && code !== 1) throw new Error(`trial client ended with ${code}\n${stdout}${stderr}`)
  const tokens = [...new Set(stdout.match(/(?<= client )c1-\S+/g))].map(readLibraryToken)
  const hasBaselineFailed = tokens.length === 1 && tokens[0]!.experiments.length === 0
  return { times: reportsIn(cwd, began), hasBaselineFailed }
}

for (const bug of BUGS.filter(({ name }) => only?.includes(name) ?? true)) {
  const { name, anomalies, affected, fixed } = bug
  const anomaly = anomalies.join(' or ')
  await check(`${name} in ${affected}`, async () => {
    const times = await failuresOf(bug, affected)
    const ms = Math.min(...anomalies.map(one => times.get(one) ?? Infinity))
    if (ms > LIMIT_MS) throw new Error(`${anomaly} was not reported within ${LIMIT_MS / 1_000} s`)
    return `${anomaly} after ${Math.round(ms / 1_000)} s`
  })
  await check(`${name} in ${fixed}`, async () => {
    const found = [...(await failuresOf(bug, fixed)).keys()]
    if (found.some(one => anomalies.includes(one))) throw new Error(`the fixed release shows ${anomaly}`)
    return found.length === 0 ? 'valid' : `only ${found.join(', ')}`
  })
}
if (counts.failed === 0) rmSync(folder, { recursive: true, force: true })
else console.log(`the adapters and their reports are in ${folder}`)
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
