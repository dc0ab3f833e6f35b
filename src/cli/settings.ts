/**
 * Merges the sources of a setting. Precedence: flags, TRIAL_* environment variables, the profile, the config file,
 * defaults.
 */
import type { Command } from 'commander'
import { TrialError } from '../base/trial-error.ts'
import type { TrialConfig } from '../trial/input/load-config.ts'
import { closest, oneOf } from './suggest.ts'
import { isTrue, variableOf } from '../campaign/request/switches.ts'

type Settings = Readonly<Record<string, string | number | boolean>>

/** Profiles that work without a config file. */
const BUILT_IN_PROFILES: Readonly<Record<string, Settings>> = {
  dev: { seeds: 100 },
  ci: { seeds: 1000, reporter: 'pretty,github' },
  nightly: { time: '30m', seeds: 1_000_000_000, verifyDeterminism: 50 },
}

/**
 * Adds settings that the command line did not give. `flags`: the flags as parsed by commander, with their defaults.
 * @throws TrialError('config' | 'usage')
 */
export function mergeSettings<F extends object>(
  command: Command,
  flags: F,
  config: TrialConfig,
  environment: NodeJS.ProcessEnv,
): F {
  const merged: Record<string, unknown> = { ...(flags as Record<string, unknown>) }
  const profile = profileOf((flags as { readonly profile?: string }).profile ?? environment['TRIAL_PROFILE'], config)
  for (const settings of [config.run ?? {}, profile]) checkNames(command, settings)
  const defaults: Settings = { ...(config.metadata === undefined ? {} : { metadata: config.metadata }), ...config.run }
  for (const option of command.options) {
    const name = option.attributeName()
    const source = command.getOptionValueSource(name)
    if (source === 'cli' || name === 'config' || name === 'profile') continue
    const variable = variableOf(name)
    const value = environment[variable] ?? profile[name] ?? defaults[name]
    if (value === undefined) continue
    merged[name] = option.variadic
      ? String(value).split(',')
      : option.isBoolean() || option.negate
        ? isTrue(variable, value)
        : typeof value === 'boolean'
          ? value
          : String(value)
  }
  const workload = environment['TRIAL_WORKLOAD'] ?? profile['workload'] ?? config.run?.['workload']
  return (workload === undefined ? merged : { ...merged, workload: String(workload) }) as F
}

function profileOf(name: string | undefined, config: TrialConfig): Settings {
  if (name === undefined) return {}
  const all: Readonly<Record<string, Settings>> = { ...BUILT_IN_PROFILES, ...config.profiles }
  return all[oneOf('profile', name, Object.keys(all))]!
}

function checkNames(command: Command, settings: Settings): void {
  // `workload` is no option: on the command line, workloads are arguments.
  const known = [...new Set(command.options.map(option => option.attributeName())), 'workload']
  for (const name of Object.keys(settings)) {
    if (known.includes(name)) continue
    const near = closest(name, known)
    throw new TrialError(
      'config',
      `the config file sets '${name}', which \`trial run\` does not have`,
      near === undefined ? `it has: ${known.join(', ')}` : `did you mean '${near}'?`,
    )
  }
}
