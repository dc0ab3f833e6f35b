/** Finds the options of `trial run` and `runTrials` that cannot act on the workloads of a campaign. */
import { isShipped } from '../../../workloads/index.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { flagOf, RUNTIME_CAPABILITIES, supports } from '../../config/service-runtimes.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import type { CampaignSettings } from './campaign-settings.ts'

type Rules = (UnusedOptions | false)[]

export function unusedSettings(request: CampaignRequest, settings: Partial<CampaignSettings>): Rules {
  const { workloads, generate, kafka, configFile } = request
  const hasTrials = workloads.some(workload => supports(workload, 'random-trials'))
  const hasNoFaults = generate.families.length === 0 && (generate.experiments ?? generate.scenario) === undefined
  return [
    ...ofCapabilities(request),
    !hasTrials && { flags: ['--seeds'], why: 'counts simulated trials', hint: 'limit the experiments with --rounds' },
    !hasTrials && { flags: ['--shrink-budget'], why: 'is for simulated trials' },
    !hasTrials &&
      configFile === undefined &&
      request.jobs > 1 && { flags: ['--jobs'], why: 'needs a config file from which other threads load the service' },
    !workloads.some(workload => supports(workload, 'real-processes')) && {
      flags: ['--isolate', '--allow-real-servers'],
      why: 'is for a service with a `command`',
    },
    !workloads.some(({ isService }) => isService === true) && { flags: ['--exotic'], why: 'is for services' },
    workloads.every(isShipped) && {
      flags: ['--fail-on-cluster-bug'],
      why: 'is for your own workloads, and the built-in ones always fail for a cluster bug',
    },
    kafka === undefined
      ? { flags: ['--kafka-home'], why: 'is for real brokers', hint: 'add --backend kafka', isRefused: true }
      : { flags: ['--wire', '--shrink-budget', '--no-shrink'], why: 'is for the simulated cluster' },
    hasNoFaults && { flags: ['--fault-rate', '--beyond-budget'], why: 'is for trials with faults' },
    settings.shrink === false && { flags: ['--shrink-budget'], why: 'limits shrinking, which is switched off' },
    !request.writesReports && { flags: ['--trace'], why: 'is for reports, which are switched off' },
    settings.untilFailure === true && { flags: ['--max-failures'], why: 'is overridden by --until-failure' },
  ]
}

function ofCapabilities({ workloads }: CampaignRequest): Rules {
  return RUNTIME_CAPABILITIES.map(({ id, runtime, settings = [], ownSettings = [] }) => {
    const lacking = workloads.filter(workload => !supports(workload, id))
    if (lacking.length === 0) return false
    const doAllLack = lacking.length === workloads.length
    const flags = [...settings, ...(doAllLack ? ownSettings : [])].map(flagOf)
    const { why, hint } = REFUSALS[runtime](lacking[0]!.name)
    return { flags, why, hint: doAllLack ? hint : 'name the other workloads', isRefused: true }
  })
}

/** By the runtime that has the missing capability. */
const REFUSALS = {
  entry: (name: string) => ({
    why: `is for simulated programs, and service '${name}' has a \`command\`, which runs in real time`,
    hint: 'leave it out; --faults, --rounds and --time say what is tried',
  }),
  command: () => ({ why: 'is for a service with a `command`', hint: 'give the number of trials with --seeds' }),
}

/**
 * The flags of the settings that every workload must support, if only some do. These are refused wherever they come
 * from, because they would act on a part of the campaign.
 */
export function partlySupported({ workloads }: CampaignRequest, merged: object): string[] {
  return RUNTIME_CAPABILITIES.filter(({ id }) => new Set(workloads.map(one => supports(one, id))).size > 1)
    .flatMap(({ settings = [] }) => settings)
    .filter(name => Boolean(Reflect.get(merged, name)))
    .map(flagOf)
}
