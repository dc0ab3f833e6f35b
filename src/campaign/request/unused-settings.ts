/** Finds the options of `trial run` and `runTrials` that cannot act on the workloads of a campaign. */
import { isShipped } from '../../../workloads/index.ts'
import { KAFKA_CAPABILITIES } from '../../backend/kafka/fit-plan.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { flagOf, RUNTIME_CAPABILITIES, supports } from '../../config/service-runtimes.ts'
import { definitionOf, FAULT_FAMILIES } from '../../nemesis/fault.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import type { CommandService } from '../../service/hosting/workload/command-workload.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import type { CampaignSettings } from './campaign-settings.ts'
import { hasCommand, isService } from '../../config/workload-kind.ts'
import { asService } from '../../../workloads/kinds.ts'

type Rules = (UnusedOptions | false)[]

export function unusedSettings(request: CampaignRequest, settings: Partial<CampaignSettings>): Rules {
  const { workloads, generate, kafka, configFile } = request
  const hasTrials = workloads.some(workload => supports(workload, 'random-trials'))
  return [
    ...ofCapabilities(request),
    !hasTrials && { flags: ['--seeds'], why: 'counts simulated trials', hint: 'limit the experiments with --rounds' },
    request.commands.words !== undefined && {
      flags: ['--shrink-budget'],
      why: 'is for simulated trials and generated input',
    },
    !hasTrials &&
      configFile === undefined &&
      request.jobs > 1 && { flags: ['--jobs'], why: 'needs a config file from which other threads load the service' },
    !workloads.some(workload => supports(workload, 'real-processes')) && {
      flags: ['--isolate', ...consentFlagsWithoutSetup(workloads)],
      why: 'is for a service with a `command`',
    },
    ...withoutIsolation(workloads, request.switches.isolate),
    !workloads.some(isService) && {
      flags: ['--exotic', '--conditions', '--variant', '--no-risks'],
      why: 'is for services',
    },
    workloads.every(isShipped) && {
      flags: ['--fail-on-cluster-bug'],
      why: 'is for your own workloads, and the built-in ones always fail for a cluster bug',
    },
    kafka?.running === undefined
      ? {
          flags: ['--command-config'],
          why: 'is for a running cluster',
          hint: 'add --bootstrap-server',
          isRefused: true,
        }
      : {
          flags: [
            '--kafka-home',
            '--brokers',
            '--metadata',
            '--beyond-budget',
            '--checkers',
            '--require-marks',
            '--list',
          ],
          why: 'is not for a running cluster',
          isRefused: true,
        },
    kafka === undefined
      ? { flags: ['--kafka-home'], why: 'is for real brokers', hint: 'add --backend kafka', isRefused: true }
      : {
          flags: ['--wire', '--shrink-budget', '--no-shrink', '--fail-on-cluster-bug'],
          why: 'is for the simulated cluster',
        },
    kafka !== undefined &&
      needsSimulation(generate) && { flags: ['--faults'], why: 'names only faults that real brokers cannot get' },
    ...unusedByFaults(generate),
    !hasTrials &&
      generate.scenario !== undefined &&
      request.jobs > 1 && { flags: ['--jobs'], why: 'divides a sweep, and a scenario is one experiment' },
    settings.shrink === false && { flags: ['--shrink-budget'], why: 'limits shrinking, which is switched off' },
    !request.writesReports && { flags: ['--trace'], why: 'is for reports, which are switched off' },
    settings.untilFailure === true && { flags: ['--max-failures'], why: 'is overridden by --until-failure' },
  ]
}

/** A replay that generates the trial of a seed has these flags too. */
export function unusedByFaults({ families, experiments, scenario, exotic }: GenerateOptions): Rules {
  if (scenario === undefined)
    return [
      families.length === 0 &&
        experiments === undefined && { flags: ['--fault-rate', '--beyond-budget'], why: 'is for trials with faults' },
    ]
  // `--faults all` also chooses the exotic clusters, which a scenario keeps.
  return [{ flags: ['--fault-rate', '--rounds', ...(exotic ? [] : ['--faults'])], why: 'is overridden by --scenario' }]
}

export function withoutIsolation(workloads: CampaignRequest['workloads'], isolate = false): Rules {
  const isAsked =
    isolate || workloads.some(one => !hasCommand(one) || (one.command as CommandService).definition.isolate !== false)
  return [!isAsked && { flags: consentFlagsWithoutSetup(workloads), why: 'is not used with `isolate: false`' }]
}

/** The flags of consent, except the one that a `setup` needs in any runtime. */
const consentFlagsWithoutSetup = (workloads: CampaignRequest['workloads']): string[] =>
  workloads.some(one => asService(one)?.setup) ? ['--allow-unisolated'] : ['--allow-unisolated', '--allow-real-servers']

function needsSimulation({ families }: GenerateOptions): boolean {
  const kinds = families.flatMap(family => FAULT_FAMILIES[family])
  return (
    kinds.length > 0 && kinds.every(kind => definitionOf(kind).needs.some(one => !KAFKA_CAPABILITIES.includes(one)))
  )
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
