/** Finds the trial of a printed seed: in the seed logs of campaigns, and among the stored runs. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Workload } from '../../../workloads/contract.ts'
import { isExperimentToken } from '../../base/names/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import { buildId } from '../../stored/build-id.ts'
import { PLAN_FILE, orNone } from '../../stored/run-folders/run-folder.ts'
import { findReproduction, type Reproduction, workloadNamed } from '../reproduction.ts'
import { trialCommand } from '../shell-command.ts'
import { seedArguments } from '../seed-arguments.ts'
import { type LoggedSeed, loggedSeeds } from './seed-log.ts'
import type { SeedOrigin } from '../../stored/seeds/seed-origin.ts'
import { planOfOrigin } from '../plan-of-origin.ts'
import { type ShortSeed, shortSeedIn } from '../../stored/seeds/short-seed.ts'
import { shortestSeedOf, readPortableSeed } from '../../stored/seeds/portable-seed.ts'
import { buildBitsOf, releaseOfBuildBits } from '../../stored/migrations/releases.ts'
import { readReportFile } from '../../stored/read-report.ts'
import { MODEL_FILE } from './write-artifacts.ts'

/** Its `run` and `config` are paths from the current folder, and they exist. */
export type FoundSeed = LoggedSeed

/** A short seed that no log here has, so that its origin has yet to be derived. */
export interface UnloggedSeed {
  readonly word: string
  readonly short: ShortSeed
}

type Warn = (sentence: string) => void

const MAX_OTHERS = 3

/**
 * Campaigns with one base seed give their trials the same seeds, also with other workloads and options. This takes the
 * latest trial that did not pass, and names the others.
 */
export function findSeed(seed: string, outs: readonly string[], warn: Warn): FoundSeed | undefined {
  const logged = loggedIn(seed, outs)
  // Replays and shrinking add further runs of a logged trial.
  const stored = outs
    .flatMap(out => storedRuns(seed, out))
    .filter(run => !logged.some(({ workload, hasPassed }) => workload === run.workload && !hasPassed))
  const [found, ...rest] = failingFirst([...logged, ...stored])
  if (found === undefined) return undefined
  const others = rest.filter(other => !other.hasPassed && keyOf(other) !== keyOf(found))
  for (const command of [...new Set(others.flatMap(other => other.command ?? []))].slice(0, MAX_OTHERS))
    warn(`seed ${seed} also names another trial: ${command}`)
  return found
}

/** The trial of a whole command. Where it has failed and was shrunk, the result has the shrunk plan. */
export function findOrigin(origin: SeedOrigin, outs: readonly string[], warn: Warn): FoundSeed {
  const { seed, workload } = origin
  const wanted = { seed, workload, origin, build: buildId(), hasPassed: false }
  const logged = failingFirst(loggedIn(seed, outs)).filter(one => one.workload === workload)
  const found = logged.find(one => keyOf(one) === keyOf(wanted))
  if (found === undefined && logged[0]?.command !== undefined)
    warn(`seed ${seed} ran here with other options, and so as another trial: ${logged[0].command}`)
  return found ?? wanted
}

/**
 * A portable seed gives the same plan in every folder, so a shrunk plan that is kept here does not replace it.
 * @throws TrialError('token')
 */
export function findPortableSeed(word: string, outs: readonly string[]): FoundSeed | UnloggedSeed {
  const short = shortSeedIn(word)
  if (short === undefined) {
    const origin = readPortableSeed(word)
    return seedOfOrigin(
      origin,
      loggedIn(word.split('_')[0]!, outs).find(one => one.workload === origin.workload)?.config,
    )
  }
  const [logged] = loggedIn(word, outs)
  return logged?.origin === undefined ? { word, short } : seedOfOrigin(logged.origin, logged.config)
}

export function seedOfOrigin(origin: SeedOrigin, config?: string): FoundSeed {
  const { seed, workload, buildBits } = origin
  const build = buildBits === buildBitsOf(buildId()) ? buildId() : 'another'
  return { seed, workload, origin, build, config, hasPassed: false }
}

/** The folder of a report that has this portable seed. */
export function runOfPortableSeed(text: string, outs: readonly string[]): string | undefined {
  const seedsIn = (run: string) =>
    orNone(() => {
      const { portableSeed, seedWithOptions } = readReportFile(join(run, MODEL_FILE)).reproduce
      return [portableSeed, seedWithOptions?.split(' ')[0]]
    })
  // In reverse order, the folder of a shrunk failure (`t6...`) comes before that of a replayed seed (`seed-...`).
  return outs
    .flatMap(out => orNone(() => readdirSync(out).sort().reverse()).map(name => join(out, name)))
    .find(run => seedsIn(run).includes(text))
}

/** @throws TrialError */
export async function reproductionOfSeed(
  { seed, workload: name, build, origin, token, run }: FoundSeed,
  workloads: readonly Workload[],
  warn: Warn,
): Promise<Reproduction> {
  const known = { origin, checkers: origin?.checkers }
  const stored = token === undefined || isExperimentToken(token) ? (run ?? token) : token
  if (stored !== undefined) return { ...(await findReproduction(stored, workloads)), ...known }
  if (origin === undefined)
    throw new TrialError(
      'input',
      `seed ${seed} of ${name} ran on real processes or ended before it had a plan, and no recording is kept`,
      'repeat its `trial run` with the same --seed',
    )
  // The hash of the plan tells for certain. The faults of a release may act differently all the same.
  const mayDiffer =
    build !== buildId() && (!origin.planBits || releaseOfBuildBits(origin.buildBits ?? -1) !== undefined)
  const shown = origin.place === undefined ? seed : shortestSeedOf(origin)
  if (mayDiffer) warn(`another version printed seed ${shown}, which may generate another trial now`)
  const workload = workloadNamed(name, workloads)
  let isOtherPlan = false
  const plan = await planOfOrigin(origin, workload, () => (isOtherPlan = true))
  if (isOtherPlan)
    warn(`warning: seed ${shown} now generates another trial than when it was printed; its token keeps the old plan`)
  return {
    ...known,
    name: seed,
    plan,
    isOtherTrial: isOtherPlan && build === buildId(),
    workload,
    isGenerated: true,
    ...(origin.anomaly !== undefined && { isReported: anomaly => anomaly === origin.anomaly }),
    release: undefined,
    matchesEvents: () => true,
    matchesHistory: () => true,
  }
}

/** A sentence if the base seed of a campaign is the seed of an earlier trial. */
export function trialSeedHint(seed: string, out: string): string | undefined {
  const trial = failingFirst(loggedSeeds(seed, out)).find(({ origin }) => origin !== undefined)
  if (trial === undefined) return undefined
  const command = trial.command ?? trialCommand('replay', seed)
  return `hint: ${seed} is the seed of one trial, and as a base seed it gives other trials; to repeat it: ${command}`
}

const keyOf = ({ origin, token, run }: FoundSeed): string | undefined =>
  origin === undefined ? (token ?? run) : seedArguments(origin).join(' ')

const failingFirst = (seeds: readonly FoundSeed[]): FoundSeed[] =>
  seeds.toSorted((a, b) => Number(a.hasPassed) - Number(b.hasPassed))

function existing(folder: string, path: string | undefined, file = ''): string | undefined {
  return path !== undefined && existsSync(join(folder, path, file)) ? join(folder, path) : undefined
}

const loggedIn = (seed: string, outs: readonly string[]): FoundSeed[] =>
  outs.flatMap(out =>
    loggedSeeds(seed, out).map(one => ({
      ...one,
      run: existing(out, one.run, PLAN_FILE),
      config: existing(out, one.config),
    })),
  )

/** Reports also come from `trial guarantees`, from `trial serve`, from releases and from other machines. */
function storedRuns(seed: string, out: string): FoundSeed[] {
  return orNone(() => readdirSync(out))
    .flatMap(name => orNone(() => storedRun(seed, join(out, name))))
    .sort((a, b) => b.writtenAt - a.writtenAt)
}

function storedRun(seed: string, run: string): (FoundSeed & { readonly writtenAt: number })[] {
  // The plan is much smaller than the report.
  if (JSON.parse(readFileSync(join(run, 'plan.json'), 'utf8')).seed !== seed) return []
  const { workload, verdict, reproduce } = readReportFile(join(run, MODEL_FILE))
  const { build, token, command, config } = reproduce
  const writtenAt = statSync(join(run, PLAN_FILE)).mtimeMs
  const hasPassed = verdict.anomaly === 'valid'
  const paths = { run, config: existing(run, config) }
  return [{ seed, workload, build, hasPassed, token: token ?? undefined, command, writtenAt, ...paths }]
}
