/** What the flags of `trial run` mean for services with a `command`, which run in real time and on this machine. */
import { TrialError } from '../../base/trial-error.ts'
import { ROUND_FAULTS, type RoundFault } from '../../service/injection/round.ts'
import { oneOf } from '../suggest.ts'
import type { RunFlags } from './run-request.ts'

/** They need plans that can be drawn again, sent elsewhere or varied. */
const NEED_PLANS = ['redis', 'shard', 'resume', 'search', 'corpus', 'saveCorpus', 'list', 'verifyDeterminism'] as const
/** They shape drawn plans. Beside other workloads they apply to those. */
const SHAPE_PLANS = [
  'metadata',
  'nodes',
  'faultRate',
  'simTime',
  'ops',
  'configuration',
  'defect',
  'mend',
  'wire',
  'beyondBudget',
  'exotic',
  'checkers',
] as const

const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`

/**
 * @param typed the names of the flags on the command line. Settings are meant for other workloads.
 * @throws TrialError('usage')
 */
export function refusePlanFlags(service: string, flags: RunFlags, typed: readonly string[], isAlone: boolean): void {
  const wrong =
    NEED_PLANS.find(name => (isAlone ? typed.includes(name) : flags[name] !== undefined && flags[name] !== false)) ??
    (isAlone ? SHAPE_PLANS.find(name => typed.includes(name)) : undefined)
  if (wrong === undefined) return
  throw new TrialError(
    'usage',
    `${flagOf(wrong)} is for simulated programs, and service '${service}' has a \`command\`, which runs in real time`,
    isAlone ? 'leave it out; --faults, --rounds and --time say what is tried' : 'name the other workloads',
  )
}

/** @throws TrialError('usage') */
export function roundFaultsOf(text = 'all'): readonly RoundFault[] {
  if (text === 'all' || text === 'none') return text === 'all' ? ROUND_FAULTS : []
  return text.split(',').map(name => oneOf('fault for a command', name.trim(), ROUND_FAULTS))
}
