/** Turns the options of a campaign into the settings that are printed beside a short seed, and back. */
import type { Workload } from '../../workloads/contract.ts'
import { hasUserCode, isService } from '../config/workload-kind.ts'
import type { GenerateOptions } from '../plan/generate-options.ts'
import { faultNamed, SIMULATED_FAULT_NAMES } from '../plan/sweep/fault-catalogue.ts'
import { flagOfOption } from './seed-arguments.ts'
import type { SeedSettings } from '../stored/seeds/seed-origin.ts'
import { type GenerateFlags, generateOptionsOf, withDefaultConfiguration } from './generate-settings.ts'

/** The options that decide, with the base seed, which runs the trial at an index has. */
export interface DecidingOptions {
  readonly generate: GenerateOptions
  readonly checkers?: readonly string[] | undefined
  readonly skipsRisks?: boolean | undefined
}

export interface DecidingFlags extends Omit<GenerateFlags, 'defect' | 'fix'> {
  readonly defect?: string | string[]
  readonly fix?: string | string[]
  readonly checkers?: string
  readonly risks?: boolean
}

/** @throws TrialError('usage') */
export function optionsOfFlags(given: DecidingFlags, workload: Workload): DecidingOptions {
  const { defect = [], fix = [], checkers, risks, ...others } = given
  const flags = withDefaultConfiguration({ ...others, defect: [defect].flat(), fix: [fix].flat() }, [workload])
  return {
    generate: generateOptionsOf(flags, workload.name, isService(workload)),
    checkers: checkers?.split(','),
    skipsRisks: risks === false,
  }
}

/** @returns undefined if no flags give exactly these options, as for a step of a scenario with `nth` */
export function settingsOfOptions(options: DecidingOptions, workload: Workload): SeedSettings | undefined {
  const { generate, checkers, skipsRisks } = options
  const differencesFrom = (flags: DecidingFlags): string[] => {
    const other = optionsOfFlags(flags, workload).generate
    const differs = (name: string): boolean =>
      JSON.stringify(Reflect.get(generate, name)) !== JSON.stringify(Reflect.get(other, name))
    return Object.keys({ ...generate, ...other }).filter(name => name !== 'workload' && differs(name))
  }
  const settings: Record<string, string | boolean> = {}
  for (const name of differencesFrom({}).sort()) {
    const [flag, value = true] = flagFor(name, generate, workload) ?? []
    if (flag !== undefined) settings[flag.slice(2).replace(/-(.)/g, (_, first: string) => first.toUpperCase())] = value
  }
  if (differencesFrom(settings).length > 0) return undefined
  // The other workloads have random trials only.
  const hasNoRisks = skipsRisks === true && hasUserCode(workload)
  return { ...settings, ...(checkers && { checkers: checkers.join() }), ...(hasNoRisks && { risks: false }) }
}

function flagFor(name: string, options: GenerateOptions, workload: Workload): string[] | undefined {
  const { families, experiments = [], givesRequired, profile } = options
  if (name === 'families' || name === 'experiments') {
    const ofSweep = SIMULATED_FAULT_NAMES.filter(one => experiments.includes(faultNamed(one)))
    return ['--faults', [...families, ...ofSweep].join() || 'none']
  }
  if (name === 'givesRequired') return ['--configuration', givesRequired ? 'required' : profile]
  if (Reflect.get(options, name) === undefined) return undefined
  return flagOfOption(name, { options, ...(isService(workload) && { isService: true }) })
}
