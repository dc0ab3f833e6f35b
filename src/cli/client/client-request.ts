/** Checks the flags of `trial client`. */
import { randomBytes } from 'node:crypto'
import { TrialError } from '../../base/trial-error.ts'
import { experimentFaultsOf } from '../../campaign/request/command-settings.ts'
import { shellWords } from '../../formats/shell-words.ts'
import { programsOf } from '../../subjects/client/live/library-plan.ts'
import type { LibrarySweepOptions } from '../../subjects/client/live/library-sweep.ts'
import { type LibraryToken, readLibraryToken } from '../../subjects/client/live/library-token.ts'
import { type ClientRole, ROLES } from '../../subjects/client/verifiable-protocol.ts'
import type { CommonFlags } from '../command-context.ts'
import { metadataSetting } from '../metadata-option.ts'
import { duration, wholeNumber } from '../suggest.ts'

export interface ClientFlags extends CommonFlags, Partial<Record<ClientRole, string>> {
  readonly faults: string
  readonly random?: string
  readonly seed?: string
  readonly outage: string
  readonly recovery: string
  readonly maxFailures: string
  readonly metadata?: string
  readonly out: string
}

type Listener = 'onExperiment' | 'onFailure' | 'onUnconfirmed'

export interface ClientRequest extends Omit<LibrarySweepOptions, Listener | 'signal'> {
  readonly out: string
  readonly token: LibraryToken | undefined
  /** The flags that a token needs beside it. */
  readonly words: readonly string[]
}

const DEFAULT_SERIES = 2
const DEFAULTS = { outage: '5s', recovery: '60s' } as const

/** @throws TrialError('usage' | 'token') */
export function clientRequestOf(given: string | undefined, flags: ClientFlags): ClientRequest {
  const token = given === undefined ? undefined : readLibraryToken(given)
  const roles = ROLES.filter(role => flags[role] !== undefined)
  if (roles.length === 0)
    throw new TrialError(
      'usage',
      'there is no program to test',
      "add --producer 'COMMAND', --consumer 'COMMAND' or both",
    )
  const limits = (['outage', 'recovery'] as const).filter(name => flags[name] !== DEFAULTS[name])
  const series = flags.faults === 'all' ? DEFAULT_SERIES : 0
  return {
    programs: programsOf(Object.fromEntries(roles.map(role => [role, commandOf(role, flags[role]!)]))),
    faults: experimentFaultsOf(flags.faults),
    random: flags.random === undefined ? series : wholeNumber('--random', flags.random, 0, 10_000),
    seed: token?.seed ?? flags.seed ?? randomBytes(6).toString('hex'),
    metadata: token?.metadata ?? metadataSetting(flags.metadata),
    outageMs: positive('--outage', flags.outage),
    recoveryMs: positive('--recovery', flags.recovery),
    maxFailures: wholeNumber('--max-failures', flags.maxFailures, 0, 1_000),
    only: token?.experiments,
    out: flags.out,
    token,
    words: [...roles, ...limits].flatMap(name => [`--${name}`, flags[name]!]),
  }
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
