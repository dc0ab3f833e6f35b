/**
 * `npm run test:slow`: runs the slow checks that have waited longest, and writes each result into the table at once.
 * It ends with 1 if a check has failed or could not be run, and with 130 after an interrupt.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Command, Option } from 'commander'
import { duration } from '../../src/base/setting-values.ts'
import { count } from '../../src/base/text/words.ts'
import { type Check, slowChecks } from './checks.ts'
import { hasName, inTurn, isTest, mustWait, nextStep, sample } from './choose.ts'
import { watchCommit } from './commit.ts'
import { runScript } from './run-script.ts'
import { install, runTests, WORKERS } from './run-step.ts'
import { formatRun, formatTable, parseTable, type Result, TABLE, withResult } from './table.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const SHOWN_WAITING = 10
/** The time that checks get after an interrupt, to stop their servers. */
const KILL_AFTER_MS = 30_000

const program = new Command('npm run test:slow --')
  .description(`runs slow checks, first those that have waited longest, and records their results in ${TABLE}`)
  .argument('[name...]', 'only these checks, test files or folders of tests')
  .option('--budget <TIME>', 'start only what fits into this wall time, such as 30m')
  .addOption(new Option('--all', 'run all of them').conflicts('budget'))
  .addOption(
    new Option('--sample <SEED>', 'five processor minutes of the tests that need only Node; records nothing').conflicts(
      ['all', 'budget', 'update'],
    ),
  )
  .option('--list', 'run nothing, and print the checks in their order')
  .option('--update', 'run nothing, add the rows of new checks, and remove those of deleted ones')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 64))
  .parse()
const options = program.opts<{ budget?: string; all?: true; sample?: string; list?: true; update?: true }>()
const refuse = (problem: string, hint: string): never => program.error(`error: ${problem}\nhint: ${hint}`)

function orRefuse<T>(read: () => T, hint: string): T {
  try {
    return read()
  } catch (error) {
    return refuse((error as Error).message, hint)
  }
}

process.chdir(ROOT)
const checks = slowChecks(ROOT)
const before = orRefuse(() => parseTable(readFileSync(TABLE, 'utf8')), 'git has the last version of the table')
const table = new Map(before)
const results = new Map<string, Result>()
/** Failures that belong to no row. */
const problems: string[] = []

function save(): void {
  const names = checks.map(({ name }) => name)
  // An interrupt must not leave half a table.
  writeFileSync(`${TABLE}.new`, formatTable(table, names))
  renameSync(`${TABLE}.new`, TABLE)
}

function chosenChecks(): Check[] {
  const names = program.args.map(name => relative(ROOT, name))
  const unknown = names.find(name => !checks.some(check => hasName(check, name)))
  if (unknown !== undefined)
    refuse(`there is no slow check called '${unknown}'`, '--list names them; a test file needs a LONG test')
  if (names.length === 0 && Object.keys(options).length === 0)
    refuse('no checks were chosen', 'give --budget TIME, --all or names, which --list prints')
  const named = checks.filter(check => names.length === 0 || names.some(name => hasName(check, name)))
  return options.sample === undefined ? inTurn(named, table) : sample(named, table, options.sample)
}

function lineOf({ name, needs }: Check): string {
  const { cost, passed, failed } = table.get(name) ?? {}
  const facts = [
    passed === undefined ? 'never passed' : `passed at ${formatRun(passed)}`,
    ...(failed === undefined ? [] : [`failed at ${formatRun(failed)}`]),
    ...(cost === undefined ? [] : [`${cost.processorSeconds.toFixed(1)} processor s`]),
    `needs ${needs.join(' ') || 'only Node'}`,
  ]
  return `${name}: ${facts.join(', ')}`
}

function printWaiting(): void {
  const waiting = inTurn(checks, table).filter(({ name }) => !results.get(name)?.hasPassed)
  const rows = waiting.map(({ name }) => table.get(name) ?? {})
  const minutes = rows.reduce((sum, { cost }) => sum + (cost?.processorSeconds ?? 0), 0) / 60
  console.log(
    `${waiting.length} of ${checks.length} slow checks wait, with ${minutes.toFixed(0)} recorded processor minutes;`,
    `${rows.filter(({ passed }) => passed === undefined).length} have never passed`,
  )
  for (const check of waiting.slice(0, SHOWN_WAITING)) console.log(`  ${lineOf(check)}`)
  if (waiting.length > SHOWN_WAITING) console.log('  `npm run test:slow -- --list` prints all.')
}

/** @returns a function that writes a result into the table */
function recorder(): (name: string, result: Result) => void {
  const currentRun = orRefuse(() => watchCommit(ROOT), 'results belong to a commit, so run this in a clone')
  let hasWarned = false
  const runOrWarning = () => {
    const run = currentRun()
    if (run === undefined && !hasWarned) console.error('warning: files have changed, so only costs are recorded')
    hasWarned = run === undefined
    return run
  }
  runOrWarning()
  return (name, result) => {
    table.set(name, withResult(before.get(name) ?? {}, result, runOrWarning()))
    save()
  }
}

async function runChecks(chosen: readonly Check[], signal: AbortSignal, killSignal: AbortSignal): Promise<void> {
  // An interrupt that has come during a synchronous call shows only after a turn of the event loop.
  async function wasInterrupted(): Promise<boolean> {
    await sleep(1)
    return signal.aborted
  }
  const { budget } = options
  const millis = budget === undefined ? Infinity : orRefuse(() => duration('--budget', budget), 'see --help')
  const deadline = Date.now() + millis
  const record = options.sample === undefined ? recorder() : undefined
  const onResult = (name: string, result: Result): void => {
    results.set(name, result)
    record?.(name, result)
    const outcome = result.hasPassed ? `passed in ${result.cost.processorSeconds.toFixed(1)} processor s` : 'FAILED'
    console.log(`-- ${results.size} of ${chosen.length}, ${outcome}: ${name}`)
  }
  // Otherwise the first check would pay for the build, and a build that fails would fail them all.
  if (spawnSync(process.execPath, ['scripts/build.mjs'], { stdio: 'inherit' }).status !== 0) {
    if (!(await wasInterrupted())) problems.push('the build')
    return
  }

  const scripts = new Set<Promise<unknown>>()
  for (let queue = chosen; !signal.aborted;) {
    const step = nextStep(queue, table, { secondsLeft: (deadline - Date.now()) / 1000, workers: WORKERS })
    if (mustWait(step, scripts.size, WORKERS)) {
      await Promise.race(scripts)
      continue
    }
    if (step.length === 0) break
    const needs = [...new Set(step.flatMap(check => check.needs))]
    const env = install(needs)
    if (await wasInterrupted()) break
    if (env === undefined) {
      // The checks that need something else still get their turn.
      const missing = needs.filter(need => install([need]) === undefined)
      problems.push(`the installation of ${(missing.length === 0 ? needs : missing).join(', ')}`)
      if (missing.length === 0) break
      queue = queue.filter(check => !check.needs.some(need => missing.includes(need)))
      continue
    }
    const given = { env, deadline, signal, killSignal, onResult }
    const script = step.find(check => !isTest(check))
    if (script !== undefined) {
      const end: Promise<unknown> = runScript(script, given).then(() => scripts.delete(end))
      scripts.add(end)
      queue = queue.filter(check => check !== script)
      continue
    }
    const hasSucceeded = await runTests({ ...given, checks: step })
    const isExplained = step.some(({ name }) => results.get(name)?.hasPassed === false)
    if (!hasSucceeded && !isExplained && !signal.aborted) problems.push('Vitest, outside the test files')
    // A worker that dies takes the files with it that it was to run next, so these get another run.
    const ended = step.filter(({ name }) => results.has(name))
    const done = hasSucceeded || ended.length === 0 ? step : ended
    queue = queue.filter(check => !done.includes(check))
    if (hasSucceeded && Date.now() < deadline)
      for (const { name } of step) if (!results.has(name)) console.log(`-- all tests were skipped: ${name}`)
  }
  await Promise.all(scripts)
}

async function main(): Promise<void> {
  if (options.update) {
    for (const { name } of checks) if (!before.has(name)) console.log(`added ${name}`)
    for (const name of before.keys()) if (!checks.some(check => check.name === name)) console.log(`removed ${name}`)
    return save()
  }
  const chosen = chosenChecks()
  if (options.list) return console.log(chosen.map(lineOf).join('\n'))
  if (process.platform !== 'linux') refuse('the slow checks need Linux', '`npx vitest run FILE` runs a file anywhere')

  if (options.sample !== undefined && chosen.length === 0)
    problems.push('the sample, since no test has a recorded cost')
  const interrupt = new AbortController()
  const kill = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => {
      interrupt.abort()
      setTimeout(() => kill.abort(), KILL_AFTER_MS).unref()
    })
  await runChecks(chosen, interrupt.signal, kill.signal)

  printWaiting()
  if (options.sample !== undefined)
    console.log(
      `To repeat this sample, run with Node ${process.versions.node}: npm run test:slow -- --sample ${options.sample}`,
    )
  const failed = [...results].filter(([, { hasPassed }]) => !hasPassed).map(([name]) => name)
  for (const name of [...failed, ...problems]) console.log(`FAILED: ${name}`)
  const passed = count(results.size - failed.length, 'slow check')
  const why = interrupt.signal.aborted ? 'were interrupted' : 'were skipped or did not fit into the budget'
  const rest = results.size < chosen.length ? `; ${chosen.length - results.size} of ${chosen.length} ${why}` : ''
  console.log(`${passed} passed, ${failed.length + problems.length} failed${rest}`)
  process.exitCode = interrupt.signal.aborted ? 130 : Number(failed.length + problems.length > 0)
}

await main()
