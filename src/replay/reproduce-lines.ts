/**
 * Makes the lines with which a user reproduces a run: a shell command, and a regression test. Their paths may be
 * relative to the current folder, so both must be used there.
 */
import { join, resolve, sep } from 'node:path'
import type { Finding } from '../../checkers/contract.ts'
import type { RegressionPoint, ReproduceSection, TestCase } from '../../reports/report-model.ts'
import type { Workload } from '../../workloads/contract.ts'
import { isShipped } from '../../workloads/index.ts'
import type { Plan } from '../plan/plan.ts'
import { isExperimentToken, isToken } from '../base/names/token-form.ts'
import { findConfigFile } from '../trial/input/load-config.ts'
import { flagsBeside, seedArguments, settingsBeside } from './seed-arguments.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'
import { pathHere, quote, trialCommand } from './shell-command.ts'
import { testCommand } from './test-command.ts'
import { namesInTest } from './test-source.ts'
import { portableSeedOf, shortestSeedOf } from '../stored/seeds/portable-seed.ts'

/** Windows allows 8 191 characters in a command line, and Linux 131 071 in an argument. */
const FITS_ANYWHERE = 8_000
const FITS_HERE = process.platform === 'win32' ? FITS_ANYWHERE : 100_000
/** In milliseconds, as in the manual. A test that fails also starts its databases and writes a report. */
const TIME_LIMIT = '600_000'

/**
 * Where the workload of a run is defined: in this package, in a config file, or in a test. With `'test'`, the file that
 * defines it is not known.
 */
export type Home = 'package' | 'test' | { readonly config: string } | { readonly test: TestCase }

export interface Reproducible {
  readonly home: Home
  /** A token, or the path of a plan file or of a run folder. Undefined: the run has neither. */
  readonly target: string | undefined
  /** The plan file, for a token that does not fit on a command line. */
  readonly file?: string | undefined
  readonly origin?: SeedOrigin | undefined
  /** The anomaly that the run shows, or `valid`. */
  readonly anomaly: string
  /** The verdict that a test of the run expects. */
  readonly expect: string
  /** The real processes of the run were isolated by a setting, which the test must repeat. */
  readonly isolate?: boolean | undefined
  /** The test names this request of the service, and not the target. */
  readonly point?: RegressionPoint | undefined
}

/** `config` is the config file that was loaded, and `test` the test that has passed the workload as an object. */
export function homeOf(workload: Workload, config: string | undefined, test?: TestCase): Home {
  if (isShipped(workload) || workload.kind === 'library') return 'package'
  if (test !== undefined) return { test }
  return config === undefined ? 'test' : { config }
}

export const configOf = (home: Home): string | undefined =>
  typeof home === 'object' && 'config' in home ? home.config : undefined

export const testOf = (home: Home): TestCase | undefined =>
  typeof home === 'object' && 'test' in home ? home.test : undefined

/**
 * The verdict that a test of this run expects: `valid` if the run has no finding, or if users can fix the failure
 * because it concerns their own code. Otherwise the anomaly.
 */
export function pinned(finding: Finding | undefined, plan: Plan, home: Home): string {
  const isFixable =
    home !== 'package' && finding?.status === 'bad' && finding.isClusterBug !== true && plan.defects.length === 0
  return finding === undefined || isFixable ? 'valid' : finding.anomaly
}

export function reproduceLines(run: Reproducible): Pick<ReproduceSection, 'command' | 'vitest'> {
  const { home, target, origin, file } = run
  const isPortable = target !== undefined && isToken(target) && target.length <= FITS_ANYWHERE
  // Unlike a path, the seed also works on another machine. On this one it leads to the plan file.
  const bySeed = origin === undefined || isPortable ? undefined : seedCommand(origin, home)
  if (target === undefined && home === 'test' && origin !== undefined)
    return reproduceLines({ ...run, target: shortestSeedOf(origin) })
  if (target === undefined)
    return { command: bySeed ?? 'repeat this run with a report, whose folder gets the plan as a file', vitest: '' }
  const name = isToken(target) || isExperimentToken(target) ? target : pathHere(target)
  const argument = name.length > FITS_HERE && file !== undefined ? pathHere(file) : name
  const test = testOf(home)
  if (home !== 'test' && test === undefined)
    return { command: bySeed ?? trialCommand('replay', argument, ...configFlags(home)), vitest: newTest(run, name) }
  const option = regressionsOption(name)
  return {
    command: test === undefined ? `${option} among the options of runTrials` : (bySeed ?? testCommand(test, argument)),
    vitest: (test && furtherTest(run, test)) ?? `// Among the options of the runTrials that found it:\n${option},`,
  }
}

/** @returns undefined if the failure has no injection point, or if the workload has no name outside its test */
function furtherTest(run: Reproducible, test: TestCase): string | undefined {
  const names = run.point && namesInTest(test)
  if (run.point === undefined || names === undefined) return undefined
  return [
    `// Beside the test that found it:`,
    `${names.test}(${titleOf(run)}, async () => {`,
    `  await ${names.runTrials}({ workload: ${names.workload}, ${optionsOf(run.point)} })`,
    // A test of `node:test` has no time limit.
    test.runner === 'node' ? '})' : `}, ${TIME_LIMIT})`,
  ].join('\n')
}

/** @param name a token or a path */
export const regressionsOption = (name: string): string => `regressions: [${inCode(name)}]`

/** A portable seed with the options of its campaign: as flags, or as those of `runTrials` if a test has the workload. */
export function seedWithOptions(origin: SeedOrigin, home: Home): string {
  const seed = shortestSeedOf(origin)
  if (home !== 'test' && testOf(home) === undefined) return [seed, ...flagsBeside(origin).map(quote)].join(' ')
  const options = Object.entries(settingsBeside(origin)).map(([name, value]) => `${name}: ${optionValue(name, value)}`)
  return options.length === 0 ? seed : `${seed} with { ${options.join(', ')} }`
}

export function seedFields(origin: SeedOrigin, home: Home): Pick<ReproduceSection, 'portableSeed' | 'seedWithOptions'> {
  const portableSeed = portableSeedOf(origin)
  const printed = seedWithOptions(origin, home)
  return { portableSeed, ...(printed !== portableSeed && { seedWithOptions: printed }) }
}

function optionValue(name: string, value: string | boolean): string {
  if (typeof value === 'boolean' || name === 'ops' || name === 'brokers') return String(value)
  if (!['faults', 'defect', 'fix', 'checkers'].includes(name) || value === 'none') return quoted(value)
  return `[${value.split(',').map(quoted).join(', ')}]`
}

/**
 * The command that replays a seed on any machine; undefined if the file that defines the workload is not known.
 * @param isUntested the trial lacked a fault or condition that the user required, which no flag of a replay can say
 */
export function seedCommand(origin: SeedOrigin, home: Home, isUntested = false): string | undefined {
  if (home === 'test') return undefined
  const test = testOf(home)
  if (test !== undefined) return testCommand(test, shortestSeedOf(origin))
  return trialCommand(
    'replay',
    ...(isUntested ? [shortestSeedOf(origin), ...flagsBeside(origin)] : seedArguments(origin)),
    ...configFlags(home),
  )
}

/**
 * For a run on real servers, which only another such run can repeat, and no test can pin.
 * Of a trial on a user's running cluster, only the history can be checked again.
 */
export function confirmLines(folder: string, home: Home, isOfRunningCluster: boolean) {
  const words = isOfRunningCluster ? ['check', pathHere(join(folder, 'history.jsonl'))] : undefined
  return { command: trialCommand(...(words ?? ['confirm', pathHere(folder), ...configFlags(home)])), vitest: '' }
}

export function configFlags(home: Home): string[] {
  const config = configOf(home)
  return config === undefined || resolve(config) === findConfigFile(process.cwd()) ? [] : ['--config', pathHere(config)]
}

const titleOf = ({ anomaly, expect }: Reproducible): string =>
  inCode(anomaly === 'valid' ? 'stays valid' : `${anomaly} ${expect === 'valid' ? 'does not come back' : 'is seen'}`)

function newTest(run: Reproducible, target: string): string {
  const { home, expect, isolate, point } = run
  const file = configOf(home)
  const config = file === undefined ? '' : `, config: ${inCode(pathHere(file))}`
  const [name, args] =
    point === undefined
      ? ['replayToken', `${inCode(target)}, { expect: ${inCode(expect)}${config}${isolate ? ', isolate: true' : ''} }`]
      : ['runTrials', `{ workload: ${quoted(point.workload)}${config}, ${optionsOf(point)} }`]
  return [
    "import { test } from 'vitest'",
    `import { ${name} } from 'kafka-trial/vitest'`,
    '',
    `test(${titleOf(run)}, async () => {`,
    `  await ${name}(${args})`,
    `}, ${TIME_LIMIT})`,
  ].join('\n')
}

const optionsOf = ({ workload: _, ...options }: RegressionPoint): string =>
  Object.entries(options)
    .map(([name, value]) => `${name}: ${quoted(value)}`)
    .join(', ')

const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`

/** Text or path as a TypeScript string literal. */
const inCode = (text: string): string => quoted(text.replaceAll(sep, '/'))
