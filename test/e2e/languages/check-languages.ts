/**
 * `npm run test:e2e -- languages`: the examples in Python, Go and Java, and the one with Confluent's client for Node,
 * run as real processes. Each planted mistake must be found in time, with one fault, and fail again; the right programs
 * must pass; and `trial init` must learn each.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { withAcceptedLines } from '../accept-lines.ts'
import type { Repetition, Sweep } from '../../../src/plan/sweep/sweep.ts'
import { check, counts } from '../../../scripts/check-report.ts'
import { campaign, expectValid, type Outcome, trial } from '../stores/projects.ts'
import { build, type Example, EXAMPLES, MAX_REPORT_SECONDS, missingTools, type Mistake } from './examples.ts'

const PARTS = ['mistake', 'twin', 'init']
const MIN_SHARE_FAILING = 0.9
const WORKLOADS = EXAMPLES.flatMap(({ name, mistakes }) => [name, ...mistakes.map(one => `${name}-${one.name}`)])

function whole(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a whole number.')
  return Number(text)
}

const options = new Command('check-languages')
  .description('are mistakes of services in other languages found, and do the right programs pass?')
  .addOption(new Option('--only <NAME...>', 'only these examples, or these mistakes').choices(WORKLOADS))
  .addOption(new Option('--parts <NAME...>', 'what to check').choices(PARTS).default(PARTS))
  .option('--repeats <N>', 'how often the token of each failure is replayed', whole, 10)
  .option('--rounds <N>', 'rounds of each right program (default: one full pass)', whole)
  .option('--busy', 'run beside two busy loops, without limits of time')
  .option('--no-isolate', 'run the examples without network namespaces')
  .option('--no-limits', 'only print the times')
  .option('--seed <BASE>', 'seed of the clusters and of the pairs of faults', 'languages')
  .option('--folder <DIR>', 'build the examples here, and keep them')
  .parse()
  .opts<{
    only?: string[]
    parts: string[]
    repeats: number
    rounds?: number
    busy?: boolean
    limits: boolean
    isolate: boolean
    seed: string
    folder?: string
  }>()

interface OutcomeOfRounds extends Outcome {
  readonly passes: readonly Sweep[]
  readonly clusterBugs?: readonly unknown[]
  readonly failures: readonly (Outcome['failures'][number] & { readonly token: string; repetition: Repetition })[]
}

async function run(cwd: string, flags: readonly string[]) {
  const start = performance.now()
  const outcome = (await campaign(cwd, ['--seed', options.seed, '--conditions', 'none', ...flags])) as OutcomeOfRounds
  if (options.isolate && outcome.passes.some(({ network }) => network?.kind !== 'isolated'))
    throw new Error('the processes were not isolated: enable network namespaces, or use --no-isolate')
  return { ...outcome, seconds: Math.round((performance.now() - start) / 1000) }
}

const isLate = (seconds: number, limit: number): boolean => options.limits && options.busy !== true && seconds > limit

async function findsMistake(workload: string, mistake: Mistake): Promise<string> {
  const { anomaly, faults, seconds: limit = MAX_REPORT_SECONDS } = mistake
  const { failures, undecided, problems, seconds } = await run(folder, [workload])
  const [failure] = failures
  if (failure?.anomaly !== anomaly)
    throw new Error(`${anomaly} was not found, but ${JSON.stringify([...failures, ...undecided, ...problems])}`)
  const { round, faults: count, failed, runs } = failure.repetition
  let again = 0
  for (let time = 0; time < options.repeats; time++) {
    const { code, stdout } = await trial(folder, ['replay', failure.token])
    if (code === 1 && stdout.includes(anomaly)) again++
  }
  const replayed = options.repeats === 0 ? '' : `; its token failed in ${again} of ${options.repeats} replays`
  const text = `${anomaly} told after ${seconds} s: ${round}; failed again in ${failed} of ${runs}${replayed}`
  if (count !== 1 || !faults.includes(round.split(' ')[0]!))
    throw new Error(`${text}; expected one ${faults.join(' or ')}`)
  if (again < MIN_SHARE_FAILING * options.repeats) throw new Error(text)
  if (isLate(seconds, limit)) throw new Error(`${text}; the limit is ${limit} s`)
  return text
}

async function passes({ name, passSeconds }: Example): Promise<string> {
  const { rounds } = options
  const outcome = await run(folder, [name, ...(rounds === undefined ? [] : ['--rounds', `${rounds}`])])
  expectValid(outcome, 1)
  const { tried, moments, isComplete } = outcome.passes[0]!
  const injected = tried.filter(({ isInjected }) => isInjected).length
  // The second tier begins at the fetch.
  const firstTier = tried.slice(0, tried.findIndex(({ round }) => round.includes(' after Fetch ')) >>> 0)
  const text =
    `${tried.length} experiments valid in ${outcome.seconds} s, ${injected} with their faults, at ${moments.length} ` +
    `injection points of a record; those of the first tier took ` +
    `${Math.round(firstTier.reduce((sum, { seconds }) => sum + seconds, 0))} s`
  if (outcome.clusterBugs?.length) throw new Error(`${text}; the cluster: ${JSON.stringify(outcome.clusterBugs)}`)
  if (!isComplete || injected === 0) throw new Error(`${text}; the pass is not complete`)
  if (rounds === undefined && isLate(outcome.seconds, passSeconds))
    throw new Error(`${text}; the limit is ${passSeconds} s`)
  return text
}

async function convictsUnconfigured({ folder: own, planted: [variable, value], command }: Example): Promise<string> {
  const cwd = join(folder, own)
  const file = join(cwd, 'trial.config.ts')
  rmSync(file, { force: true })
  const { code, stdout, stderr } = withAcceptedLines(
    cwd,
    await trial(cwd, ['init', ...(command ? ['--', ...command] : [])]),
  )
  if (code !== 0) throw new Error(`trial init ended with ${code}\n${stdout}${stderr}`)
  writeFileSync(file, readFileSync(file, 'utf8').replace('env: {', `env: { ${variable}: '${value}',`))
  const [failure] = (await run(cwd, [])).failures
  if (failure === undefined || failure.repetition.faults === 0) throw new Error(`no fault has shown ${value}`)
  return `learned; with ${value}, ${failure.anomaly} was found by ${failure.repetition.round}`
}

const { only, parts } = options
const chosen = EXAMPLES.filter(({ name }) => only?.some(one => one.split('-')[0] === name) ?? true)
const missing = [...new Set(chosen.flatMap(missingTools))]
if (missing.length > 0) {
  console.error(
    `error: this check needs ${missing.join('; ')}\nhint: install that, or choose other examples with --only`,
  )
  process.exit(3)
}

const folder = resolve(options.folder ?? mkdtempSync(join(tmpdir(), 'kafka-trial-languages-')))
mkdirSync(folder, { recursive: true })
const built: Example[] = []
for (const example of chosen) if (await check(example.folder, () => build(example, folder))) built.push(example)

if (!options.isolate) {
  const config = join(folder, 'trial.config.ts')
  writeFileSync(config, readFileSync(config, 'utf8').replace(/^ +command: /gm, '  isolate: false,\n$&'))
}

// Each ends by itself when this process is gone.
const BUSY = 'for (;;) { for (let count = 0; count < 1e8; count++); process.kill(Number(process.argv[1]), 0) }'
const loops = Array.from({ length: options.busy === true ? 2 : 0 }, () =>
  spawn(process.execPath, ['-e', BUSY, `${process.pid}`], { stdio: 'ignore' }),
)
for (const example of built) {
  const { name, mistakes } = example
  const isWhole = only?.includes(name) ?? true
  for (const mistake of parts.includes('mistake') ? mistakes : []) {
    const workload = `${name}-${mistake.name}`
    if (isWhole || only!.includes(workload)) await check(workload, () => findsMistake(workload, mistake))
  }
  if (isWhole && parts.includes('twin')) await check(name, () => passes(example))
  if (isWhole && parts.includes('init')) await check(`${name}, without a config`, () => convictsUnconfigured(example))
}
for (const loop of loops) loop.kill()

const isOk = counts.failed === 0 && counts.passed > built.length
if (isOk && options.folder === undefined) rmSync(folder, { recursive: true, force: true })
else console.log(`the examples and reports are in ${folder}`)
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = isOk ? 0 : 1
