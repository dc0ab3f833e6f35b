/**
 * `npm run test:e2e -- stores`: services run with the real servers of their stores. A planted mistake must be found and
 * shrunk, the right program must pass, and its plans must give the same digests in another process. `trial init` and
 * `trial run` alone must convict one more. It needs the servers on the PATH.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { withAcceptedLines } from '../accept-lines.ts'
import { check, counts } from '../../../scripts/check-report.ts'
import { withoutHolds } from '../../../src/nemesis/holds.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { StoreCase, StoreCases } from './cases.ts'
import { campaign, expectValid, install, type Outcome, project, trial } from './projects.ts'
import { STORES } from './stores.ts'

const PARTS = ['mistake', 'twin', 'init', 'features']
const FOUND_WITHIN = 30
const MAX_FAULTS = 2

const options = new Command('check-stores')
  .description('are mistakes of services with real stores found, and do the right programs pass and repeat?')
  .addOption(new Option('--store <NAME...>', 'only these stores').choices(Object.keys(STORES)))
  .addOption(new Option('--parts <NAME...>', 'what to check').choices(PARTS).default(PARTS))
  .option('--only <NAME...>', 'only these services and programs of features')
  .option('--seeds <N>', 'trials of each right program', '100')
  .option('--repeats <N>', 'how many of them run again, in another process', '30')
  .option('--seed <BASE>', 'base seed of all trials', 'stores')
  .option('--jobs <N>', 'worker threads', '2')
  .option('--folder <DIR>', 'install the services here, and keep them')
  .parse()
  .opts<
    Record<'seeds' | 'repeats' | 'seed' | 'jobs', string> & {
      store?: string[]
      parts: string[]
      only?: string[]
      folder?: string
    }
  >()

const folder = resolve(options.folder ?? mkdtempSync(join(tmpdir(), 'kafka-trial-stores-')))
const always = ['--seed', options.seed, '--jobs', options.jobs]

async function convicts(path: string, anomaly: string, flags: readonly string[]): Promise<Outcome> {
  // With several threads it would be a race which failure comes first, and is shrunk.
  const outcome = await campaign(path, [...always, '--jobs', '1', '--seeds', `${FOUND_WITHIN}`, '-x', '1', ...flags])
  const found = outcome.failures.map(failure => failure.anomaly)
  if (found[0] === anomaly) return outcome
  const instead = [...found, ...outcome.problems.map(problem => JSON.stringify(problem))].join(', ') || 'nothing'
  throw new Error(`${anomaly} was not found in ${outcome.trials} trials, but ${instead}`)
}

async function findsMistake(path: string, { mistake }: StoreCase): Promise<string> {
  const { file, from, to, anomaly, flags = [], fault, isRace = false } = mistake
  const pieces = readFileSync(join(path, file), 'utf8').split(from)
  if (pieces.length !== 2) throw new Error(`${file} does not have this piece once: ${from}`)
  writeFileSync(join(path, file), pieces.join(to))
  const { trials, failures } = await convicts(path, anomaly, flags)
  const shrunk = readFileSync(resolve(path, dirname(failures[0]!.report!), 'repro.trial.json'), 'utf8')
  const { plan } = JSON.parse(shrunk) as { plan: Plan }
  const kinds: string[] = withoutHolds(plan.faults).map(({ action }) => action.kind)
  const text = `${anomaly} found in trial ${trials}, shrunk to ${kinds.join(', ') || 'no fault'}`
  const lacksFault = fault === undefined ? kinds.length === 0 && !isRace : !kinds.includes(fault)
  if (lacksFault || kinds.length > MAX_FAULTS) throw new Error(text)
  return text
}

/** @returns the digest of each trial, by its number */
async function passes(path: string, count: number, flags: readonly string[]): Promise<ReadonlyMap<number, string>> {
  const file = join(path, `digests-${flags.length}.jsonl`)
  const own = ['--seeds', `${count}`, '--no-shrink', '--conditions', 'none', '--add-reporter', `jsonl=${file}`]
  const outcome = await campaign(path, [...always, ...own, ...flags])
  expectValid(outcome, count)
  if (count >= FOUND_WITHIN && !(outcome.marks['at-work store-error']! > 0 && outcome.marks['at-work kill']! > 0))
    throw new Error('no error of the store and no kill has hit the service at work')
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  const trials = lines.map(line => JSON.parse(line) as { index: number; digest?: string })
  return new Map(trials.flatMap(({ index, digest }) => (digest === undefined ? [] : [[index, digest] as const])))
}

async function passesAndRepeats(path: string): Promise<string> {
  const first = await passes(path, Number(options.seeds), [])
  const repeats = Math.min(Number(options.repeats), Number(options.seeds))
  // With another number of threads a server has had other trials before.
  const again = await passes(path, repeats, ['--jobs', '1'])
  const differing = [...again].flatMap(([index, digest]) => (first.get(index) === digest ? [] : index))
  if (differing.length > 0 || again.size !== repeats) throw new Error(`of ${again.size} trials, ${differing} differ`)
  return `${first.size} trials valid; ${repeats} have the same digests in another process`
}

async function hasFeatures(path: string): Promise<string> {
  await passes(path, 1, ['--faults', 'none', '--verify-determinism'])
  return 'valid, and the same when it runs again'
}

async function convictsUnconfigured(path: string, { entry, anomaly }: StoreCases['unconfigured']): Promise<string> {
  const manifest = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as object
  writeFileSync(join(path, 'package.json'), JSON.stringify({ ...manifest, scripts: { start: `node ${entry}` } }))
  const { code, stdout, stderr } = withAcceptedLines(path, await trial(path, ['init', '--service', entry]))
  if (code !== 0) throw new Error(`trial init ended with ${code}\n${stdout}${stderr}`)
  return `${anomaly} found in trial ${(await convicts(path, anomaly, ['--no-shrink'])).trials}`
}

const isAsked = (name: string): boolean => options.only?.includes(name) ?? true

mkdirSync(folder, { recursive: true })
for (const store of options.store ?? Object.keys(STORES)) {
  const { folder: own, cases, unconfigured, features = {} } = STORES[store]!
  if (![...cases.map(({ name }) => name), ...Object.keys(features)].some(isAsked)) continue
  const installed = await install(own, folder)
  for (const one of cases.filter(({ name }) => isAsked(name))) {
    const { name, mistake } = one
    const definition = `{ name: 'with-${name}', ...STORES['${store}'].cases[${cases.indexOf(one)}].definition }`
    if (options.parts.includes('mistake'))
      await check(`${name}, which ${mistake.does}`, () =>
        findsMistake(project(installed, `${name}-mistake`, definition), one),
      )
    if (options.parts.includes('twin')) await check(name, () => passesAndRepeats(project(installed, name, definition)))
  }
  const names = Object.keys(options.parts.includes('features') ? features : {}).filter(isAsked)
  for (const name of names) {
    const definition = `{ name: '${name}', ...STORES['${store}'].features['${name}'] }`
    await check(name, () => hasFeatures(project(installed, name, definition)))
  }
  if (options.parts.includes('init'))
    await check(`${store}, without a config`, () => convictsUnconfigured(project(installed, 'init'), unconfigured))
}
const isOk = counts.failed === 0 && counts.passed > 0
if (isOk && options.folder === undefined) rmSync(folder, { recursive: true, force: true })
else console.log(`the services and reports are in ${folder}`)
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = isOk ? 0 : 1
