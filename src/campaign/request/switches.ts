/** Reads the settings that are on or off from flags, the environment or the config file. */
import { TrialError } from '../../base/trial-error.ts'
import type { TrialConfig } from '../../trial/input/load-config.ts'
import { type Switches, switchesFrom } from '../../config/switches.ts'

/** A flag takes precedence over the environment, and the environment over the config file. */
export function readSwitches(flags: Switches, config: TrialConfig = {}): Switches {
  return switchesFrom(name => {
    const variable = variableOf(name)
    // A workflow sets a variable to an empty text when its expression has no value.
    return flags[name] ?? isTrue(variable, process.env[variable] || (config.run?.[name] ?? false))
  })
}

export const variableOf = (name: string): string =>
  `TRIAL_${name.replace(/[A-Z]/g, letter => `_${letter}`).toUpperCase()}`

export function isTrue(name: string, value: string | number | boolean): boolean {
  if (typeof value === 'boolean') return value
  if (value === 'true' || value === '1' || value === 1) return true
  if (value === 'false' || value === '0' || value === 0) return false
  throw new TrialError('config', `${name} is true or false, not '${value}'`)
}
