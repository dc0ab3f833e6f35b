/**
 * The arguments with which `trial replay` generates the trial of a seed on any machine. Options appear as the flags of
 * `trial run`. The value of `--derived` holds what no flag can say, such as the variations of the search.
 */
import { fits } from '../base/schema.ts'
import { MAX_OPERATIONS } from '../config/workload.ts'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { TrialError } from '../base/trial-error.ts'
import { conditionsText } from '../plan/conditions/named-conditions.ts'
import { ALL_FAMILIES, type GenerateOptions, hasClusterFamilies } from '../plan/generate-options.ts'
import { experimentText } from '../plan/sweep/experiment.ts'
import { flagOf } from '../config/service-runtimes.ts'
import { runBitsOf } from '../stored/seeds/short-seed.ts'
import { type SeedSettings, seedOriginSchema, type SeedOrigin } from '../stored/seeds/seed-origin.ts'

const PREFIX = 'd1'
const MAX_BYTES = 100_000

type Options = Required<GenerateOptions>
type OfWorkload = Pick<SeedOrigin, 'isService' | 'options'>
/** Each returns false for a value that `runTrials` takes and the flag does not. */
type Flags = { readonly [K in keyof Options]?: (value: Options[K], origin: OfWorkload) => string[] | false }

const FLAGS: Flags = {
  metadata: mode => ['--metadata', mode],
  brokers: brokers => ['--brokers', String(brokers)],
  families: (families, { isService, options }) => {
    const isInOrder = ALL_FAMILIES.filter(family => families.includes(family)).join() === families.join()
    const impliesExotic = isService === true && hasClusterFamilies(families) && options.exotic !== true
    return isInOrder && !impliesExotic && ['--faults', families.join() || 'none']
  },
  scenario: steps =>
    steps.every(one => (one.nth ?? one.leaderOf) === undefined) && ['--scenario', experimentText(steps)],
  conditions: conditions => ['--conditions', conditionsText(conditions)],
  inputSeed: seed => ['--input', seed],
  variant: name => ['--variant', name],
  faultRate: rate => ['--fault-rate', rate],
  chaosMs: ms => Number.isInteger(ms) && ms >= 100 && ms <= 3_600_000 && ['--sim-time', `${ms}ms`],
  operations: operations => operations <= MAX_OPERATIONS && ['--ops', String(operations)],
  profile: name => ['--configuration', name],
  givesRequired: () => ['--configuration', 'required'],
  defects: ids => ['--defect', ids.join()],
  fixes: ids => ['--fix', ids.join()],
  wire: form => ['--wire', form],
  beyondBudget: isOn => isOn && ['--beyond-budget'],
  exotic: (isOn, { isService }) => isOn && isService === true && ['--exotic'],
}

/** The flag that gives this option, with its value. */
export const flagOfOption = (name: string, origin: OfWorkload): string[] | undefined =>
  FLAGS[name as keyof Options]?.(origin.options[name as keyof Options] as never, origin) || undefined

/** The settings that a replay needs beside the portable seed. Only a short seed needs any. */
export const settingsBeside = ({ place, ...origin }: SeedOrigin): SeedSettings =>
  (place?.runBits === runBitsOf(origin) && place.settings) || {}

export const flagsBeside = (origin: SeedOrigin): string[] =>
  Object.entries(settingsBeside(origin)).flatMap(([name, value]) =>
    typeof value === 'string' ? [flagOf(name), value] : value ? flagOf(name) : flagOf(`no-${name}`),
  )

export function seedArguments(origin: SeedOrigin): string[] {
  const { seed, workload, checkers, descent, isFollowed } = origin
  const flags = ['--workload', workload]
  let options: object | undefined
  for (const [name, value] of Object.entries(origin.options).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const flag = flagOfOption(name, origin)
    if (flag) flags.push(...flag)
    else options = { ...options, [name]: value }
  }
  if (checkers !== undefined) flags.push('--checkers', checkers.join())
  const rest = JSON.stringify({ options, descent, isFollowed })
  if (rest !== '{}') flags.push('--derived', PREFIX + deflateRawSync(rest).toString('base64url'))
  return [seed, ...flags]
}

/** Adds the value of `--derived` to what the other flags say. @throws TrialError('usage') */
export function withDerived(origin: SeedOrigin, code: string): SeedOrigin {
  try {
    const bytes = inflateRawSync(Buffer.from(code.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const { options, descent, isFollowed } = JSON.parse(bytes.toString()) as Partial<SeedOrigin>
    const whole = {
      ...origin,
      options: { ...origin.options, ...options },
      ...(descent && { descent }),
      ...(isFollowed && { isFollowed }),
    }
    if (code.startsWith(PREFIX) && fits(seedOriginSchema, whole)) return whole
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('usage', 'the value of --derived is damaged or cut off', 'copy the whole command again')
}
