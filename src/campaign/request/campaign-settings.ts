/** Checks the settings that `trial run` and `runTrials` share, and turns them into the request of a campaign. */
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { LimitError, withinDepth } from '../../base/files/input-limits.ts'
import { readWithin } from '../../base/files/read-file.ts'
import { selectCheckers } from '../../../checkers/index.ts'
import { decodeFile } from '../../base/files/file-text.ts'
import { wholeProcessors } from '../../base/runtime/machine-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import { defaultJobs } from '../subjects/simulation/executors/thread-budget.ts'
import { belongsTo } from '../../config/metadata-modes.ts'
import { isClientFault, SIMULATED_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { chosenFaults } from '../../plan/sweep/chosen-faults.ts'
import { checkMetadata, metadataOf } from '../../plan/metadata-mode.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { type Search, SEARCHES } from '../subjects/simulation/search/blocks.ts'
import type { CampaignShard } from '../subjects/core/shards.ts'
import { readCorpus } from '../subjects/simulation/corpus-file.ts'
import { duration, oneOf, wholeNumber } from '../../base/setting-values.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { checkNamedConditions, checkScenario, hasOnlySweeps } from './command-settings.ts'
import { type GenerateFlags, generateOptionsOf, withDefaultConfiguration } from '../../replay/generate-settings.ts'
import { type Switches, switchesFrom } from '../../config/switches.ts'
import { isPortableSeed } from '../../base/names/token-form.ts'
import { isService } from '../../config/workload-kind.ts'
import { pastedNames } from '../../replay/pasted-names.ts'

/** Names and values are written as on the command line. */
export interface CampaignSettings extends GenerateFlags, Switches {
  readonly seeds: string
  readonly rounds?: string
  readonly seed?: string
  readonly time?: string
  readonly untilFailure?: boolean
  readonly maxFailures?: string
  readonly jobs?: string
  readonly shard?: string
  readonly search?: string
  readonly corpus?: string
  readonly saveCorpus?: string
  readonly checkers?: string[]
  readonly risks?: boolean
  readonly shrink: boolean
  readonly shrinkBudget: string
  readonly verifyDeterminism?: string | boolean
  readonly requireMarks?: string
  readonly unknown: string
  readonly out: string
  readonly report: boolean
  readonly trace: string
}

interface Subject extends Pick<CampaignRequest, 'configFile'> {
  readonly workloads: readonly Workload[]
  /** False: workloads that the metadata mode cannot run are left out, instead of refused. */
  readonly areNamed: boolean
  readonly hasDefaultSeeds: boolean
  /** True if `faults` is from the command line. A list in the config file is for the simulated workloads. */
  readonly hasTypedFaults?: boolean
}

export const UNKNOWN_MEANINGS = ['fail', 'warn', 'ignore'] as const

/** @throws TrialError('usage' | 'config' | 'input') about the first setting with an invalid value */
export function campaignRequestOf(flags: CampaignSettings, subject: Subject): CampaignRequest {
  const { workloads: chosen, areNamed, configFile, hasDefaultSeeds, hasTypedFaults = false } = subject
  const hasOnlyCommands = hasOnlySweeps(chosen)
  const { faults, ...withoutFaults } = flags
  const hasServices = chosen.some(isService)
  const asked = withDefaultConfiguration(hasOnlyCommands ? withoutFaults : flags, chosen)
  const generate = generateOptionsOf(asked, chosen[0]!.name, hasServices)
  const fitting = chosen.filter(workload => workload.kind !== 'built-in' || belongsTo(workload, metadataOf(generate)))
  const workloads = areNamed || fitting.length === 0 ? chosen : fitting
  checkMetadata(generate, workloads)
  const baseSeed = baseSeedOf(flags.seed)
  const trials = trialsOf(flags, hasDefaultSeeds)
  const search = searchOf(flags)
  checkScenario(generate, workloads, search)
  checkNamedConditions(generate, workloads)
  if (search === 'learning' && generate.experiments !== undefined)
    throw new TrialError('usage', 'the search that learns takes only families in --faults', 'use --search random')
  const corpus = flags.corpus === undefined ? [] : readCorpus(flags.corpus, flags.corpus === flags.saveCorpus)
  return {
    out: flags.out,
    configFile,
    workloads,
    generate,
    trials: hasOnlyCommands ? workloads.length : trials,
    timeMs: flags.time === undefined ? 0 : duration('--time', flags.time),
    maxFailures: maxFailuresOf(flags),
    baseSeed,
    shard: shardOf(flags.shard),
    search,
    corpus: corpus.filter(recipe => workloads.some(({ name }) => name === recipe.workload)),
    jobs: jobsOf(flags.jobs),
    hasDefaultJobs: flags.jobs === undefined,
    checkers: checkersOf(flags.checkers),
    thresholds: flags.requireMarks === undefined ? {} : readThresholds(flags.requireMarks),
    unknown: oneOf('meaning of unknown', flags.unknown, UNKNOWN_MEANINGS),
    writesReports: flags.report,
    keepsTraces: oneOf('kind of trace', flags.trace, ['full', 'off'] as const) === 'full',
    shrinkBudget: flags.shrink ? wholeNumber('--shrink-budget', flags.shrinkBudget, 0, 1_000_000) : 0,
    ...(flags.risks === false && { skipsRisks: true }),
    verifyEvery: verifyEveryOf(flags.verifyDeterminism),
    switches: switchesFrom(name => flags[name] === true),
    saveCorpus: flags.saveCorpus,
    commands: {
      ...chosenFaults(hasOnlyCommands ? faults : sharedFaults(faults, hasTypedFaults), !hasOnlyCommands),
      rounds: flags.rounds === undefined ? undefined : wholeNumber('--rounds', flags.rounds, 0, 100_000),
      scenario: generate.scenario,
      shrinks: flags.shrink,
    },
    stored: undefined,
  }
}

/** The part of `faults` that also applies to real processes beside simulated workloads. */
function sharedFaults(faults = 'all', isTyped: boolean): string {
  if (!isTyped) return faults === 'none' ? faults : 'all'
  const isSimulatedOnly = (name: string) => SIMULATED_FAULTS.some(fault => fault === name && isClientFault(fault))
  const names = faults.split(',').map(name => name.trim())
  return names.filter(name => !isSimulatedOnly(name)).join() || 'all'
}

/** Infinity with --until-failure or --time, unless --seeds was given, too. */
function trialsOf(flags: CampaignSettings, hasDefaultSeeds: boolean): number {
  const isUnlimited = hasDefaultSeeds && (flags.untilFailure === true || flags.time !== undefined)
  return isUnlimited ? Number.POSITIVE_INFINITY : wholeNumber('--seeds', flags.seeds, 0, 1_000_000_000)
}

function searchOf({ search, corpus, saveCorpus }: CampaignSettings): Search {
  const hasCorpus = corpus !== undefined || saveCorpus !== undefined
  if (search === undefined) return hasCorpus ? 'learning' : 'random'
  if (search === 'random' && hasCorpus)
    throw new TrialError('usage', 'a random search has no corpus', 'leave out --search random, or the corpus')
  return oneOf('search', search, SEARCHES)
}

/** 0: no limit. */
function maxFailuresOf({ untilFailure, maxFailures }: CampaignSettings): number {
  const most = maxFailures === undefined ? 0 : wholeNumber('--max-failures', maxFailures, 1, 1_000_000)
  return untilFailure === true ? 1 : most
}

export function baseSeedOf(seed: string | undefined): string {
  // The seed of each trial begins with it, so it has at most six characters.
  if (seed === undefined) return randomInt(36 ** 6).toString(36)
  if (seed === '@git') return currentCommit()
  if (seed === '') throw new TrialError('usage', '--seed takes a text', 'for example --seed 42')
  // A user's own seed, such as `nightly_s1`, may have the same form, but lacks the long code.
  const ofTrial = pastedNames([seed], Infinity).names.find(
    name => isPortableSeed(name) && name.split('_')[1]!.length > 12,
  )
  if (ofTrial !== undefined)
    throw new TrialError(
      'usage',
      `${ofTrial} is the seed of one trial, and as a base seed it would give other trials`,
      'give it to `trial replay`, or to `regressions` or `replayToken` in a test',
    )
  return seed
}

function currentCommit(): string {
  try {
    return execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim()
  } catch {
    throw new TrialError(
      'usage',
      '--seed @git needs a git repository with a commit',
      'give a text instead, such as --seed 42',
    )
  }
}

function shardOf(text: string | undefined): CampaignShard | undefined {
  if (text === undefined) return undefined
  const match = /^(\d+)\/(\d+)$/.exec(text)
  const index = Number(match?.[1])
  const of = Number(match?.[2])
  if (match === null || index < 1 || index > of)
    throw new TrialError('usage', `--shard takes I/N with I from 1 to N, not '${text}'`, 'for example --shard 1/4')
  return { index: index - 1, of }
}

export function jobsOf(text: string | undefined): number {
  if (text === undefined) return defaultJobs()
  if (!text.endsWith('%')) return wholeNumber('--jobs', text, 1, 1_024)
  return Math.max(1, Math.floor((wholeProcessors() * wholeNumber('--jobs', text.slice(0, -1), 1, 400)) / 100))
}

function checkersOf(lists: readonly string[] | undefined): readonly string[] | undefined {
  const checkers = lists?.flatMap(list => list.split(','))
  selectCheckers(checkers ?? ['all'])
  return checkers
}

/** Reads `--verify-determinism [K]`. */
function verifyEveryOf(value: string | boolean | undefined): number {
  if (value === undefined || value === false) return 0
  return value === true ? 1 : wholeNumber('--verify-determinism', value, 1, 1_000_000)
}

export function readThresholds(path: string): MarkCounts {
  let parsed: unknown
  try {
    parsed = withinDepth(JSON.parse(decodeFile(readWithin('file-size', path), path)), path)
  } catch (error) {
    if (error instanceof LimitError) throw error
    throw new TrialError(
      'input',
      `cannot read marks from '${path}': ${error instanceof Error ? error.message : String(error)}`,
      'it is a JSON object of marks and least counts: {"isr-shrink": 10}',
    )
  }
  const isFloor = (value: unknown): value is number => typeof value === 'number' && value >= 0
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed) || !Object.values(parsed).every(isFloor)) {
    throw new TrialError('config', `'${path}' is no object of marks and least counts`, 'for example {"isr-shrink": 10}')
  }
  return parsed as MarkCounts
}
