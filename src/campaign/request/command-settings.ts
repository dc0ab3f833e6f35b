/** What a campaign's settings mean for services with a `command`, which run in real time and on this machine. */
import { TrialError } from '../../base/trial-error.ts'
import { ROUND_FAULTS, type RoundFault } from '../../service/injection/round.ts'
import { oneOf } from '../../base/setting-values.ts'
import type { Workload } from '../../../workloads/contract.ts'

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

export const isSimulated = ({ command }: Workload): boolean => command === undefined

export const areAllCommands = (workloads: readonly Workload[]): boolean =>
  workloads.length > 0 && !workloads.some(isSimulated)

/**
 * @param typed the settings that were given for this campaign. A config file's settings may be for other workloads.
 * @throws TrialError('usage')
 */
export function refuseUnfitSettings(
  workloads: readonly Workload[],
  flags: Partial<Record<(typeof NEED_PLANS)[number], unknown>>,
  typed: readonly string[],
): void {
  const service = workloads.find(workload => !isSimulated(workload))?.name
  if (service === undefined) {
    if (!typed.includes('rounds')) return
    throw new TrialError(
      'usage',
      '--rounds is for a service with a `command`',
      'give the number of trials with --seeds',
    )
  }
  const isAlone = areAllCommands(workloads)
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
