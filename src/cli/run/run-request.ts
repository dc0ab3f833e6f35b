/**
 * The request of `trial run`: its flags, merged with the environment, the profile and the config file, checked and
 * turned into the options of a campaign.
 */
import type { Command } from 'commander'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import type { CommonFlags } from '../command-context.ts'
import { type LoadedConfig, loadWorkloads } from '../load-workloads.ts'
import type { Starter } from '../fleet/starter.ts'
import type { CliOutput } from '../output.ts'
import { chooseWorkloads, refuseUntestedProject } from './choose-workloads.ts'
import { seedOfWatch } from '../watch/watched-run.ts'
import type { ServiceFlags } from '../service-flags.ts'
import { withBackend } from './kafka-request.ts'
import { hasOnlySweeps } from '../../campaign/request/command-settings.ts'
import { mergeSettings } from '../settings.ts'
import { findCampaign, resumedFlags } from '../../campaign/resume.ts'
import { baseSeedOf, campaignRequestOf, type CampaignSettings } from '../../campaign/request/campaign-settings.ts'
import { partlySupported, unusedSettings } from '../../campaign/request/unused-settings.ts'
import { checkOptions } from '../../base/unused-options.ts'
import { givenFlags } from '../given-flags.ts'
import { supports } from '../../config/service-runtimes.ts'

export interface RunFlags extends CommonFlags, CampaignSettings, ServiceFlags {
  /** Names of workloads with commas between them; only a setting, because the command line has arguments for it. */
  readonly workload?: string
  readonly reporter: string[]
  readonly addReporter?: string[]
  readonly profile?: string
  readonly list?: boolean
  readonly watch?: boolean
  readonly printConfig?: boolean
  readonly marks?: boolean
  readonly resume?: boolean
  readonly redis?: string
  readonly backend?: string
  readonly kafkaHome?: string
  readonly bootstrapServer?: string
  readonly commandConfig?: string
}

export interface RunRequest extends CampaignRequest {
  readonly toResume: NonNullable<CampaignRequest['toResume']>
  /** The merged flags. */
  readonly flags: RunFlags
  /** True if only the workloads of the config file run, because no workload was named. */
  readonly isOwn: boolean
  /** True if each workload was asked for by its name. */
  readonly areNamed: boolean
  /** With `--bootstrap-server`: what needs a feature that the cluster lacks. */
  readonly notTried?: readonly string[]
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
  const request = await mergedRequest(command, names, given, output)
  checkRunFlags(command, request, output)
  return request
}

async function mergedRequest(
  command: Command,
  names: readonly string[],
  given: RunFlags,
  output: CliOutput,
): Promise<RunRequest> {
  const loaded = await loadWorkloads(given)
  const { redis = '', ...merged } = mergeSettings(command, given, loaded.config, process.env)
  const isDefault = (name: string): boolean => command.getOptionValueSource(name) !== 'cli'
  const typed = command.options.map(option => option.attributeName()).filter(name => !isDefault(name))
  // With `--bootstrap-server`, the user asks for a test of that cluster.
  if (merged.resume !== true && merged.bootstrapServer === undefined)
    await refuseUntestedProject(names, merged.workload, loaded)
  // A campaign that is resumed names its workloads itself.
  const chosen =
    merged.resume === true && given.ownService === undefined
      ? []
      : chooseWorkloads(names, merged.workload, loaded).workloads
  if (hasOnlySweeps(chosen)) {
    const { faults = 'all', ...others } = merged
    // Releases ran the whole sweep despite this setting.
    if (merged.shard !== undefined && !typed.includes('shard'))
      output.warn(`warning: the setting shard=${merged.shard} also divides sweeps; --shard 1/1 runs all experiments`)
    const flags = typed.includes('faults') ? { ...others, faults } : others
    return withBackend(requestOf(flags, names, loaded, true), false, output)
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
    const fresh = {
      ...requestOf(merged, names, loaded, isDefault('seeds') && !areBothSet, !isDefault('faults')),
      ...fleet,
    }
    // A setting of 100 trials equals the default of the flag, but is still the user's choice.
    const { seeds } = mergeSettings(command, { ...given, seeds: undefined }, loaded.config, process.env)
    return withBackend(
      withLength(fresh, isDefault('seeds') && seeds === undefined),
      isDefault('seeds') && merged.seeds === given.seeds,
      output,
    )
  }
  const { request } = stored
  const flags = resumedFlags(typed, merged, stored)
  const hasDefaultSeeds = request.hasDefaultSeeds && isDefault('seeds')
  const resumed = requestOf(flags, request.names, await loadWorkloads(flags), hasDefaultSeeds)
  const thresholds = typed.includes('requireMarks') ? { thresholds: resumed.thresholds } : {}
  return withBackend(
    withLength(
      { ...resumed, ...stored.files, ...thresholds, stored, ...fleet },
      hasDefaultSeeds && request.hasDefaultLength === true,
    ),
    hasDefaultSeeds && flags.seeds === given.seeds,
    output,
  )
}

const withLength = (request: RunRequest, hasDefaultLength: boolean): RunRequest => ({
  ...request,
  hasDefaultLength,
  toResume: { ...request.toResume, hasDefaultLength },
})

/** Warns about the flags that cannot act. @throws TrialError('usage') for those that are refused */
function checkRunFlags(command: Command, request: RunRequest, output: CliOutput): void {
  const { flags, starter } = request
  const given = new Set([...givenFlags(command), ...partlySupported(request, { ...flags, redis: starter })])
  // Releases accept every flag beside `--resume` for the commands of a config file, and resume the other workloads.
  const resumable = request.workloads.map(one => supports(one, 'deterministic'))
  const isLenient = flags.resume === true && flags.ownService === undefined && resumable.includes(false)
  const rules = [
    ...unusedSettings(request, flags).map(rule =>
      isLenient && rule && rule.isRefused ? !resumable.includes(true) && { ...rule, isRefused: false } : rule,
    ),
    flags.ownService !== undefined && { flags: ['--config'], why: 'is not read for a command after --' },
    starter !== undefined && { flags: ['--jobs'], why: 'is for this machine', hint: 'give it to each worker' },
    flags.printConfig === true && { flags: ['--list'], why: 'is overridden by --print-config' },
  ]
  for (const warning of checkOptions([...given], rules)) output.warn(warning)
}

function requestOf(
  flags: RunFlags,
  names: readonly string[],
  loaded: LoadedConfig,
  hasDefaultSeeds: boolean,
  hasTypedFaults = false,
): RunRequest {
  const { workloads: chosen, isOwn, areNamed } = chooseWorkloads(names, flags.workload, loaded)
  const seed = baseSeedOf(flags.seed ?? seedOfWatch())
  const subject = { workloads: chosen, areNamed: areNamed === true, configFile: loaded.file, hasDefaultSeeds }
  const request = campaignRequestOf({ ...flags, seed }, { ...subject, hasTypedFaults })
  return {
    ...request,
    commands: { ...request.commands, words: flags.ownService?.words },
    flags,
    isOwn,
    areNamed: subject.areNamed,
    toResume: { names, flags: { ...flags, seed, search: request.search }, hasDefaultSeeds },
  }
}

/** Replaces `@git` by the current commit, because a stored campaign is found by the seed that it used. */
function withSeed(flags: RunFlags): RunFlags {
  return flags.seed === undefined ? flags : { ...flags, seed: baseSeedOf(flags.seed) }
}
