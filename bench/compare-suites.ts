/**
 * `npm run bench:suite`: the quick start's suite, with its fix, under two builds. The busiest thread decides how long a
 * user waits if there are enough processors, and its processor time hardly depends on other load. Linux only.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { ExitCode } from '../src/base/exit-code.ts'
import { PACKAGE } from '../src/base/package-folder.ts'
import { sumOf } from './detect/processor-time.ts'

const command = new Command('bench:suite')
  .description("compare the busiest thread and the wall time of the wallet's suite with two builds")
  .requiredOption('--against <DIR>', 'the built checkout or package to compare with')
  .option('--build <DIR>', 'the built checkout or package to measure', PACKAGE)
  .option('--jobs <N>', "threads of the measured build; 'default' leaves the option out", '4')
  .option('--rounds <N>', 'runs of each build, in turns', '1')
  .parse()
const flags = command.opts<{ against: string; build: string; jobs: string; rounds: string }>()

interface Measured {
  readonly trials: number
  readonly wall: number
  readonly total: number
  /** The processor seconds of each thread, the busiest first. */
  readonly threads: readonly number[]
}

/** A thread's time is lost when it ends, so it is read all along. The first number of `schedstat` is nanoseconds. */
const suite = (options: object): string => `import { readdirSync, readFileSync } from 'node:fs'
import 'kafka-trial/register'
import * as fc from 'fast-check'
import { defineService } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'

const seconds = new Map()
function readThreads() {
  for (const id of readdirSync('/proc/self/task'))
    try {
      seconds.set(id, parseInt(readFileSync('/proc/self/task/' + id + '/schedstat', 'utf8')) / 1e9)
    } catch {}
}
setInterval(readThreads, 250).unref()
const workload = defineService({
  name: 'wallet',
  entry: './client.ts',
  writes: [{ name: 'deposits', partitions: 1 }],
  generator: fc.oneof(fc.constant({ f: 'read' }), fc.integer({ min: 1, max: 100 }).map(value => ({ f: 'add', value }))),
  finalOperations: [{ f: 'read' }],
  checkers: [{ name: 'linearizable', model: 'counter' }],
})
const { trials } = await runTrials({ workload, ...${JSON.stringify(options)} })
readThreads()
const { user, system } = process.cpuUsage()
const threads = [...seconds.values()].sort((a, b) => b - a)
console.log(JSON.stringify({ trials, wall: process.uptime(), total: (user + system) / 1e6, threads }))
`

const APPLY = '  #apply(id: string, amount: number): void {\n'
const APPLY_ONCE = `  readonly #seen = new Set<string>()\n${APPLY}if (this.#seen.has(id)) return\nthis.#seen.add(id)\n`

function measure(build: string, options: object): Measured {
  const cwd = mkdtempSync(join(tmpdir(), 'kafka-trial-bench-'))
  try {
    for (const file of ['package.json', 'client.ts']) cpSync(join(PACKAGE, 'examples/wallet', file), join(cwd, file))
    const wallet = readFileSync(join(PACKAGE, 'examples/wallet/wallet.ts'), 'utf8')
    writeFileSync(join(cwd, 'wallet.ts'), wallet.replace(APPLY, APPLY_ONCE))
    writeFileSync(join(cwd, 'suite.js'), suite(options))
    mkdirSync(join(cwd, 'node_modules'))
    for (const name of ['fast-check', 'kafkajs'])
      symlinkSync(join(PACKAGE, 'node_modules', name), join(cwd, 'node_modules', name))
    symlinkSync(resolve(build), join(cwd, 'node_modules/kafka-trial'))
    const { status, stdout, stderr } = spawnSync(process.execPath, ['suite.js'], { cwd, encoding: 'utf8' })
    if (status !== 0) throw new Error(`the suite did not pass with ${build}:\n${stderr}`)
    const measured = JSON.parse(stdout) as Measured
    const { trials, wall, total, threads } = measured
    const busiest = threads.slice(0, 5).map(seconds => seconds.toFixed(1))
    console.log(
      `${build}: ${trials} trials in ${wall.toFixed(1)} s, with ${total.toFixed(1)} processor seconds; ` +
        `the busiest threads: ${busiest.join(', ')}`,
    )
    return measured
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}

for (const build of [flags.build, flags.against])
  if (!existsSync(join(build, 'dist/src/index.js')))
    command.error(`error: '${build}' has no build of Kafka Trial\nhint: run \`npm run build\` there`, {
      exitCode: ExitCode.Usage,
    })

const rounds = Array.from({ length: Number(flags.rounds) }, () => ({
  against: measure(flags.against, {}),
  build: measure(flags.build, flags.jobs === 'default' ? {} : { jobs: Number(flags.jobs) }),
}))
const ratio = (of: (measured: Measured) => number): string =>
  (sumOf(rounds.map(({ build }) => of(build))) / sumOf(rounds.map(({ against }) => of(against)))).toFixed(2)
console.log(
  `ratios: busiest thread ${ratio(({ threads }) => threads[0]!)}, all threads ${ratio(({ total }) => total)}, ` +
    `wall time ${ratio(({ wall }) => wall)}`,
)
