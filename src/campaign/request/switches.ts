/** Reads a setting that is on or off from the environment or the config file. */
import { TrialError } from '../../base/trial-error.ts'
import type { TrialConfig } from '../../trial/input/load-config.ts'

/** A switch of `trial run` that another command has too: from its flag, the environment or the config file. */
export function isSwitchedOn(name: string, flag: boolean | undefined, config: TrialConfig = {}): boolean {
  const variable = variableOf(name)
  return flag ?? isTrue(variable, process.env[variable] ?? config.run?.[name] ?? false)
}

export const variableOf = (name: string): string =>
  `TRIAL_${name.replace(/[A-Z]/g, letter => `_${letter}`).toUpperCase()}`

export function isTrue(name: string, value: string | number | boolean): boolean {
  if (typeof value === 'boolean') return value
  if (value === 'true' || value === '1' || value === 1) return true
  if (value === 'false' || value === '0' || value === 0) return false
  throw new TrialError('config', `${name} is true or false, not '${value}'`)
}
