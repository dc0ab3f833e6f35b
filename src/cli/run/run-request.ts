/**
 * The request of `trial run`: its flags, merged with the environment, the profile and the config file, checked and
 * turned into the options of a campaign.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { selectCheckers } from '../../../checkers/index.ts'
import { decodeFile } from '../../base/file-text.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { defaultJobs } from '../../campaign/campaign.ts'
import { belongsTo } from '../../config/metadata-modes.ts'
import { checkMetadata, metadataOf } from '../../plan/metadata-mode.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { type Search, SEARCHES, type CampaignShard } from '../../campaign/search/blocks.ts'
import type { ClusterBugFlags } from '../cluster-bug-option.ts'
import type { CommonFlags } from '../command-context.ts'
import { type LoadedConfig, loadWorkloads } from '../load-workloads.ts'
import { type GenerateFlags, generateOptionsOf } from '../generate-flags.ts'
import type { Starter } from '../fleet/starter.ts'
import type { CliOutput } from '../output.ts'
import { chooseWorkloads } from './choose-workloads.ts'
import { readCorpus } from '../../campaign/corpus-file.ts'
import { seedOfWatch } from './watch-runs.ts'
import type { ServiceFlags } from '../service-flags.ts'
import { withBackend } from './kafka-request.ts'
import { refusePlanFlags } from './command-request.ts'
import { mergeSettings } from '../settings.ts'
import { duration, oneOf, wholeNumber } from '../suggest.ts'
import { findCampaign, resumedFlags } from '../../campaign/resume.ts'

export interface RunFlags extends CommonFlags, GenerateFlags, ClusterBugFlags, ServiceFlags {
  /** Names of workloads with commas between them; only a setting, because the command line has arguments for it. */
  readonly workload?: string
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
  readonly shrink: boolean
  readonly shrinkBudget: string
  readonly verifyDeterminism?: string | boolean
  readonly requireMarks?: string
  readonly unknown: string
  readonly reporter: string[]
  readonly addReporter?: string[]
  readonly out: string
  readonly report: string
  readonly trace: string
  readonly profile?: string
  readonly list?: boolean
  readonly watch?: boolean
  readonly printConfig?: boolean
  readonly marks?: boolean
  readonly resume?: boolean
  readonly redis?: string
  readonly backend?: string
  readonly kafkaHome?: string
}

export const UNKNOWN_MEANINGS = ['fail', 'warn', 'ignore'] as const

export interface RunRequest extends CampaignRequest {
  /** The merged flags. */
  readonly flags: RunFlags
  /** True if only the workloads of the config file run, because no workload was named. */
  readonly isOwn: boolean
  /** With `--redis`. `flags` lack the URL, which may hold a password. */
  readonly starter?: Starter
}

/** @throws TrialError('usage' | 'config' | 'input') about the first flag with an invalid value */
export async function runRequestOf(
  command: Command,
  names: readonly string[],
  given: RunFlags,
  output: CliOutput,
): Promise<RunRequest> {
  const loaded = await loadWorkloads(given)
  const { redis = '', ...merged } = mergeSettings(command, given, loaded.config, process.env)
  const isDefault = (name: string): boolean => command.getOptionValueSource(name) !== 'cli'
  const typed = command.options.map(option => option.attributeName()).filter(name => !isDefault(name))
  // A campaign that is resumed names its workloads itself.
  const chosen =
    merged.resume === true && given.ownService === undefined
      ? []
      : chooseWorkloads(names, merged.workload, loaded).workloads
  const real = chosen.find(workload => workload.command !== undefined)
  const areAllReal = real !== undefined && chosen.every(workload => workload.command !== undefined)
  if (real !== undefined) refusePlanFlags(real.name, { ...merged, ...(redis !== '' && { redis }) }, typed, areAllReal)
  else if (typed.includes('rounds'))
    throw new TrialError(
      'usage',
      '--rounds is for a service with a `command`',
      'give the number of trials with --seeds',
    )
  if (areAllReal) {
    const { faults = 'all', ...others } = merged
    const request = requestOf(others, names, loaded, true)
    const flags = typed.includes('faults') ? { ...others, faults } : others
    return withBackend({ ...request, flags, trials: chosen.length, shard: undefined }, typed, false)
  }
  // An empty variable is no setting, but `--redis "$URL"` with an empty one is a mistake.
  const isLocal = redis === '' && given.redis === undefined
  const starter = isLocal ? undefined : new (await import('../fleet/starter.ts')).Starter(redis, loaded, output)
  const fleet = starter === undefined ? {} : { starter }
  const find = starter?.find.bind(starter) ?? findCampaign
  const stored = merged.resume === true ? await find(typed, names, { ...withSeed(merged) }, merged.out) : undefined
  // `--until-failure` on the command line overrides a number of trials in the settings; two settings both hold.
  const areBothSet = merged.untilFailure === true && isDefault('untilFailure') && merged.seeds !== given.seeds
  if (stored === undefined) {
    const fresh = { ...requestOf(merged, names, loaded, isDefault('seeds') && !areBothSet), ...fleet }
    return withBackend(fresh, typed, isDefault('seeds') && merged.seeds === given.seeds)
  }
  const { request } = stored
  const flags = resumedFlags(typed, merged, stored)
  const hasDefaultSeeds = request.hasDefaultSeeds && isDefault('seeds')
  const resumed = requestOf(flags, request.names, await loadWorkloads(flags), hasDefaultSeeds)
  const thresholds = typed.includes('requireMarks') ? { thresholds: resumed.thresholds } : {}
  return withBackend(
    { ...resumed, ...stored.files, ...thresholds, stored, ...fleet },
    typed,
    hasDefaultSeeds && flags.seeds === given.seeds,
  )
}

function requestOf(
  flags: RunFlags,
  names: readonly string[],
  loaded: LoadedConfig,
  hasDefaultSeeds: boolean,
): RunRequest {
  const { workloads: chosen, isOwn, areNamed } = chooseWorkloads(names, flags.workload, loaded)
  const hasServices = chosen.some(({ isService }) => isService === true)
  const generate = generateOptionsOf(flags, chosen[0]!.name, hasServices)
  const fitting = chosen.filter(workload => belongsTo(workload, metadataOf(generate)))
  const workloads = areNamed === true || fitting.length === 0 ? chosen : fitting
  checkMetadata(generate, workloads)
  const baseSeed = baseSeedOf(flags.seed)
  const trials = trialsOf(flags, hasDefaultSeeds)
  const search = searchOf(flags)
  const corpus = flags.corpus === undefined ? [] : readCorpus(flags.corpus, flags.corpus === flags.saveCorpus)
  return {
    flags,
    out: flags.out,
    configFile: loaded.file,
    workloads,
    isOwn,
    generate,
    trials,
    timeMs: flags.time === undefined ? 0 : duration('--time', flags.time),
    maxFailures: maxFailuresOf(flags),
    baseSeed,
    shard: shardOf(flags.shard),
    search,
    corpus: corpus.filter(recipe => workloads.some(({ name }) => name === recipe.workload)),
    jobs: jobsOf(flags.jobs),
    checkers: checkersOf(flags.checkers),
    thresholds: flags.requireMarks === undefined ? {} : readThresholds(flags.requireMarks),
    unknown: oneOf('meaning of unknown', flags.unknown, UNKNOWN_MEANINGS),
    writesReports: oneOf('value of --report', flags.report, ['on-failure', 'never'] as const) === 'on-failure',
    keepsTraces: oneOf('kind of trace', flags.trace, ['full', 'off'] as const) === 'full',
    shrinkBudget: flags.shrink ? wholeNumber('--shrink-budget', flags.shrinkBudget, 0, 1_000_000) : 0,
    verifyEvery: verifyEveryOf(flags.verifyDeterminism),
    toResume: { names, flags: { ...flags, seed: baseSeed, search }, hasDefaultSeeds },
    stored: undefined,
  }
}

/** Replaces `@git` by the current commit, because a stored campaign is found by the seed that it used. */
function withSeed(flags: RunFlags): RunFlags {
  return flags.seed === undefined ? flags : { ...flags, seed: baseSeedOf(flags.seed) }
}

/** Infinity with --until-failure or --time, unless --seeds was given, too. */
function trialsOf(flags: RunFlags, hasDefaultSeeds: boolean): number {
  const isUnlimited = hasDefaultSeeds && (flags.untilFailure === true || flags.time !== undefined)
  return isUnlimited ? Number.POSITIVE_INFINITY : wholeNumber('--seeds', flags.seeds, 0, 1_000_000_000)
}

function searchOf({ search, corpus, saveCorpus }: RunFlags): Search {
  const hasCorpus = corpus !== undefined || saveCorpus !== undefined
  if (search === undefined) return hasCorpus ? 'learning' : 'random'
  if (search === 'random' && hasCorpus)
    throw new TrialError('usage', 'a random search has no corpus', 'leave out --search random, or the corpus')
  return oneOf('search', search, SEARCHES)
}

/** 0: no limit. */
function maxFailuresOf({ untilFailure, maxFailures }: RunFlags): number {
  const most = maxFailures === undefined ? 0 : wholeNumber('--max-failures', maxFailures, 1, 1_000_000)
  return untilFailure === true ? 1 : most
}

function baseSeedOf(seed: string | undefined): string {
  if (seed === undefined) return seedOfWatch() ?? randomBytes(6).toString('hex')
  if (seed === '@git') return currentCommit()
  if (seed === '') throw new TrialError('usage', '--seed takes a text', 'for example --seed 42')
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
  const [index, of] = [Number(match?.[1]), Number(match?.[2])]
  if (match === null || index < 1 || index > of)
    throw new TrialError('usage', `--shard takes I/N with I from 1 to N, not '${text}'`, 'for example --shard 1/4')
  return { index: index - 1, of }
}

export function jobsOf(text: string | undefined): number {
  if (text === undefined) return defaultJobs()
  if (!text.endsWith('%')) return wholeNumber('--jobs', text, 1, 1_024)
  return Math.max(1, Math.floor((defaultJobs() * wholeNumber('--jobs', text.slice(0, -1), 1, 400)) / 100))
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
    parsed = JSON.parse(decodeFile(readFileSync(path), path))
  } catch (error) {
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
