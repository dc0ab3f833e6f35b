/** Checks the flags of `trial client`. */
import { TrialError } from '../../../base/trial-error.ts'
import { duration, oneOf, wholeNumber } from '../../../base/setting-values.ts'
import type { MetadataMode } from '../../../config/cluster.ts'
import type { Switches } from '../../../config/switches.ts'
import { shellWords } from '../../../formats/shell-words.ts'
import { conditionsOf } from '../../../plan/conditions/named-conditions.ts'
import { chosenFaults } from '../../../plan/sweep/chosen-faults.ts'
import { checkedConditions, defaultConditions } from './live/library-conditions.ts'
import type { LibraryNetwork } from './live/library-network.ts'
import { programsOf } from './live/library-plan.ts'
import type { LibraryOptions } from './live/library-subject.ts'
import { readLibraryToken } from './live/library-token.ts'
import { CALLS, type ClientRole, type ConsumerCall, ROLES } from './verifiable-protocol.ts'

type Flag = ClientRole | 'faults' | 'random' | 'seed' | 'outage' | 'recovery' | 'time' | 'maxFailures'

export interface LibraryFlags extends Partial<Record<Flag, string | undefined>> {
  readonly metadata?: MetadataMode | undefined
  readonly conditions?: string | undefined
  readonly calls?: string | undefined
  readonly switches?: Switches
  readonly out: string
}

type OfCampaign = 'onExperiment' | 'onFailure' | 'onUnconfirmed' | keyof LibraryNetwork

export interface LibraryRequest extends Omit<LibraryOptions, OfCampaign> {
  readonly switches: Switches
  /** For both, 0 is no limit. */
  readonly timeMs: number
  readonly maxFailures: number
  readonly faultWarning?: string
  readonly out: string
  readonly writesReports: boolean
  readonly keepsTraces: boolean
  /** The flags that a token needs beside it. */
  readonly words: readonly string[]
}

const DEFAULT_SERIES = 2
const DEFAULTS = { outage: '5s', recovery: '60s' } as const

/** @throws TrialError('usage' | 'token') */
export function libraryRequestOf(given: string | undefined, flags: LibraryFlags): LibraryRequest {
  const token = given === undefined ? undefined : readLibraryToken(given)
  const roles = ROLES.filter(role => flags[role] !== undefined)
  if (roles.length === 0)
    throw new TrialError(
      'usage',
      'there is no program to test',
      "add --producer 'COMMAND', --consumer 'COMMAND' or both",
    )
  const missing = token?.roles?.find(role => !roles.includes(role))
  if (missing !== undefined)
    throw new TrialError(
      'usage',
      `this failure was found with a ${missing}, so a replay without one would prove nothing`,
      `add --${missing} 'COMMAND', or give replayToken the option client.${missing}`,
    )
  const limits = (['outage', 'recovery'] as const).filter(name => (flags[name] ?? DEFAULTS[name]) !== DEFAULTS[name])
  const { faults = 'all', outage = DEFAULTS.outage, recovery = DEFAULTS.recovery, maxFailures = '0' } = flags
  const series = faults === 'all' ? DEFAULT_SERIES : 0
  const conditions = token === undefined ? conditionsOf(flags.conditions ?? 'none') : (token.conditions ?? {})
  const calls = token === undefined ? callsOf(flags) : (token.calls ?? [])
  const sweepsConditions = token === undefined && faults === 'all' && flags.conditions === undefined
  return {
    programs: programsOf(Object.fromEntries(roles.map(role => [role, commandOf(role, flags[role]!)])), calls),
    calls,
    conditions: checkedConditions(conditions, roles),
    swept: sweepsConditions ? defaultConditions(roles) : [],
    ...chosenFaults(faults),
    random: flags.random === undefined ? series : wholeNumber('--random', flags.random, 0, 10_000),
    seed: token?.seed ?? flags.seed ?? 'client',
    metadata: token?.metadata ?? flags.metadata,
    outageMs: positive('--outage', outage),
    recoveryMs: positive('--recovery', recovery),
    timeMs: flags.time === undefined ? 0 : duration('--time', flags.time),
    maxFailures: wholeNumber('--max-failures', maxFailures, 0, 1_000),
    only: token?.experiments,
    switches: flags.switches ?? {},
    out: flags.out,
    writesReports: true,
    keepsTraces: true,
    words: [...roles, ...limits].flatMap(name => [`--${name}`, flags[name]!]),
  }
}

function callsOf({ calls = 'none', consumer }: LibraryFlags): readonly ConsumerCall[] {
  if (calls === 'none') return []
  if (consumer === undefined) throw new TrialError('usage', '--calls needs a consumer', "add --consumer 'COMMAND'")
  return calls === 'all' ? CALLS : [...new Set(calls.split(',').map(word => oneOf('call', word.trim(), CALLS)))]
}

function commandOf(role: ClientRole, text: string): readonly string[] {
  const words = shellWords(text)
  if (words.length === 0)
    throw new TrialError('usage', `--${role} is empty`, `for example --${role} './verifiable ${role}'`)
  return words
}

function positive(flag: string, text: string): number {
  const ms = duration(flag, text)
  if (ms === 0) throw new TrialError('usage', `${flag} must be longer than 0`, `for example ${flag} 10s`)
  return ms
}
