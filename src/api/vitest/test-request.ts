/** Makes the request of a campaign from the options of `runTrials`. */
import type { Workload } from '../../../workloads/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import type { TestCase } from '../../../reports/report-model.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { oneOf } from '../../base/setting-values.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignOutput } from '../../campaign/subjects/core/output.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { campaignRequestOf } from '../../campaign/request/campaign-settings.ts'
import { unusedSettings } from '../../campaign/request/unused-settings.ts'
import { checkOptions } from '../../base/unused-options.ts'
import { flagOf, supports } from '../../config/service-runtimes.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { loadConfig, type TrialConfig } from '../../trial/input/load-config.ts'
import { inOptionNames, type OptionSettings, settingsOf, withOptionNames } from './option-settings.ts'
import { whyInTestThread } from './test-threads.ts'
import type { RunTrialsOptions } from './trial-options.ts'
import { configDefining, configForProcesses } from './test-config.ts'

const DEFAULTS = {
  seeds: '100',
  maxFailures: '1',
  shrinkBudget: '200',
  unknown: 'fail',
  out: DEFAULT_OUT,
  report: true,
  trace: 'full',
}

/** @throws TrialError */
export async function testRequestOf(
  options: RunTrialsOptions,
  output: CampaignOutput,
  test?: TestCase,
): Promise<CampaignRequest> {
  const given = settingsOf(options)
  try {
    const request = await requestOf(options, given)
    for (const warning of unusedOptions(request, options, given)) output.warn(inOptionNames(warning))
    return { ...request, ...(typeof options.workload !== 'string' && { test }) }
  } catch (error) {
    throw error instanceof TrialError ? withOptionNames(error) : error
  }
}

async function requestOf(options: RunTrialsOptions, { settings, names }: OptionSettings): Promise<CampaignRequest> {
  const named = options.config ? await loadConfig(options.config) : {}
  const workload = workloadOf(options.workload, named)
  const hasProcesses = supports(workload, 'real-processes')
  const config = hasProcesses ? await configForProcesses(options.config) : named
  const workloads = [workload]
  const request = campaignRequestOf(
    {
      ...DEFAULTS,
      // A workflow sets the variable to an empty text when its expression has no value.
      seed: process.env['TRIAL_SEED'] || workload.name,
      shrink: options.shrinkBudget !== 0,
      ...settings,
      ...readSwitches({ failOnClusterBug: false, ...settings }, config),
    },
    {
      workloads,
      areNamed: true,
      configFile: options.config || (hasProcesses ? await configDefining(workload) : undefined),
      hasDefaultSeeds: !names.has('seeds'),
    },
  )
  return {
    ...request,
    hasDefaultLength: !names.has('seeds'),
    ...(typeof options.requireMarks === 'object' && { thresholds: { ...options.requireMarks } }),
  }
}

/** @returns warnings. @throws TrialError('usage') for an option that is refused */
function unusedOptions(
  request: CampaignRequest,
  options: RunTrialsOptions,
  { settings, names }: OptionSettings,
): string[] {
  // False is the default of a switch. With 0, `seeds` and `shrinkBudget` switch their step off for every workload.
  const isOff = (name: string): boolean => Reflect.get(settings, name) === (name in DEFAULTS ? '0' : false)
  const why = request.jobs > 1 && whyInTestThread(options)
  return checkOptions([...names].filter(name => !isOff(name)).map(flagOf), [
    typeof why === 'string' && {
      flags: ['--jobs'],
      why: `is for worker threads, which this workload cannot use, because ${why}`,
    },
    ...unusedSettings(request, settings),
  ])
}

function workloadOf(workload: Workload | string, config: TrialConfig): Workload {
  if (typeof workload !== 'string') return workload
  const known = new Map([...BUILT_IN_WORKLOADS, ...(config.workloads ?? [])].map(one => [one.name, one]))
  return known.get(oneOf('workload', workload, [...known.keys()]))!
}
