/** The flags with which `trial replay` generates the trial of a seed that is not kept in this folder. */
import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import { selectCheckers } from '../../checkers/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { workloadNamed } from '../replay/reproduction.ts'
import { withDerived } from '../replay/seed-arguments.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'
import { originOf } from '../replay/plan-of-origin.ts'
import { TrialError } from '../base/trial-error.ts'
import type { UnusedOptions } from '../base/unused-options.ts'
import { checkNamedConditions } from '../campaign/request/command-settings.ts'
import {
  type GenerateFlags,
  generateOptionsOf,
  knownIssueIds,
  withDefaultConfiguration,
} from '../replay/generate-settings.ts'
import type { GivenOptions } from '../campaign/replay/find-origin.ts'
import type { RunSource } from '../campaign/replay/find-target.ts'
import { optionsOfFlags, settingsOfOptions } from '../replay/seed-settings.ts'
import { supports } from '../config/service-runtimes.ts'
import { checkFamilies } from '../plan/generate-options.ts'
import { checkMetadata } from '../plan/metadata-mode.ts'
import { withGenerateFlags } from './generate-flags.ts'
import { isService } from '../config/workload-kind.ts'

export interface SeedFlags extends GenerateFlags {
  readonly workload?: string
  readonly checkers?: string
  readonly risks?: boolean
  readonly input?: string
  readonly derived?: string
}

const HEADING = 'For a seed from another machine, as printed by `trial run`:'

/** Also adds `--fix`, which applies to tokens and files too. */
export function withSeedFlags(command: Command): Command {
  const before = command.options.length
  withGenerateFlags(command.option('--workload <NAME>', 'generate the trial of the seed for this workload'))
    .option('--checkers <LIST>', 'checkers and groups; default: all')
    .option('--no-risks', 'the campaign has left out the runs that only look for risks')
    .option('--input <SEED>', 'the small input that an experiment of a service shares with others')
    .option('--derived <CODE>', 'how the search derived the trial from another, and options that have no flag')
  for (const option of command.options.slice(before)) if (option.attributeName() !== 'fix') option.helpGroup(HEADING)
  return command
}

export const withoutWorkload = (command: Command): UnusedOptions => ({
  flags: command.options.filter(option => option.helpGroupHeading === HEADING).map(({ long }) => long!),
  why: 'is for generating the trial of a seed, which needs --workload',
  hint: 'a token, a run folder and a seed that ran in this folder need neither',
  isRefused: true,
})

/** A short seed names its workload, and all that the campaign has derived. */
export const besideShortSeed: UnusedOptions = {
  flags: ['--input', '--derived'],
  why: 'is for a plain seed',
  hint: 'give only the flags that are printed beside this seed',
  isRefused: true,
}

export const besidePlainSeed: UnusedOptions = { flags: ['--no-risks'], why: 'is for a seed that is printed with it' }

/** The fixes of the campaign stand together as they were printed. Any before or after them are for this replay. */
export const optionsBesideSeed =
  (flags: SeedFlags): GivenOptions =>
  async workload => {
    const fixes = knownIssueIds(flags.fix ?? [])
    const parts = fixes.flatMap((_, first) => fixes.slice(first).map((_, more) => fixes.slice(first, first + more + 1)))
    return [[], ...parts].map(fix => optionsOfFlags({ ...flags, fix }, workload))
  }

/** Whether a log has the seed, from a campaign that had these flags. */
export async function isLoggedWith(flags: SeedFlags, { source, workloads }: RunSource): Promise<boolean> {
  const origin = typeof source === 'string' || 'short' in source ? undefined : source.origin
  const workload = workloads.find(({ name }) => name === origin?.workload)
  if (workload === undefined) return false
  const given = await optionsBesideSeed(flags)(workload)
  return given.some(options => isDeepStrictEqual(settingsOfOptions(options, workload), origin?.place?.settings))
}

/** @throws TrialError('usage' | 'config') */
export function originOfFlags(seed: string, flags: SeedFlags, workloads: readonly Workload[]): SeedOrigin {
  const workload = workloadNamed(flags.workload!, workloads)
  if (!supports(workload, 'deterministic'))
    throw new TrialError(
      'usage',
      `no seed decides a run of the real processes of '${workload.name}'`,
      'give the token of the failure, which starts them again',
    )
  const generate = generateOptionsOf(withDefaultConfiguration(flags, [workload]), workload.name, isService(workload))
  checkFamilies(generate, workload)
  checkNamedConditions(generate, [workload])
  checkMetadata(generate, [workload])
  const checkers = flags.checkers?.split(',')
  selectCheckers(checkers ?? ['all'])
  const origin = originOf(
    { seed, choice: flags.input === undefined || !isService(workload) ? {} : { inputSeed: flags.input } },
    { generate, checkers },
    workload,
  )
  return flags.derived === undefined ? origin : withDerived(origin, flags.derived)
}
