/** What a failure or a known issue needs beside its faults, and the words for it. */
import { listed } from '../base/words.ts'

export interface NeededSetting {
  readonly name: string
  readonly value: string
  /** Kafka's default. */
  readonly standard: string
}

export interface Needs {
  /** With the default of any one of these, the run does not show the anomaly. */
  readonly settings: readonly NeededSetting[]
  /** What an administrator does in the run, as kinds of operations and faults. */
  readonly actions: readonly string[]
  /** No run was found that also fails with Kafka's default timeouts. */
  readonly hasShortTimeouts?: true
  /** The run fails with only one timing, so it is not established that it needs `settings`. */
  readonly isFragile?: true
  /** The documented advice that the settings go against. */
  readonly misconfiguration?: string
}

/** From what every cluster may meet to what only a wrong configuration does. */
export const KINDS_OF_NEEDS = ['defaults', 'administrator', 'setting', 'misconfiguration', 'open'] as const
export type KindOfNeeds = (typeof KINDS_OF_NEEDS)[number]

export function kindOfNeeds(needs: Needs): KindOfNeeds {
  if (needs.misconfiguration !== undefined) return 'misconfiguration'
  if (needs.settings.length > 0) return needs.isFragile === true ? 'open' : 'setting'
  if (needs.hasShortTimeouts === true) return 'open'
  return needs.actions.length > 0 ? 'administrator' : 'defaults'
}

/** What follows `It`, such as `needs acks=1 (default: all)`. */
export function needsText({ settings, actions, hasShortTimeouts, isFragile, misconfiguration }: Needs): string {
  const named = settings.map(({ name, value, standard }) => `${name}=${value} (default: ${standard})`)
  const byAdministrator = actions.length === 0 ? [] : [`an administrator's action (${actions.join(', ')})`]
  const needed = [...(isFragile === true ? [] : named), ...byAdministrator]
  const doubtful = [...(isFragile === true ? named : []), ...(hasShortTimeouts === true ? ['shortened timeouts'] : [])]
  const parts = [
    ...(needed.length > 0 ? [`needs ${listed(needed)}`] : []),
    ...(doubtful.length > 0 ? [`was found with ${listed(doubtful)}, and may or may not occur without`] : []),
    ...(misconfiguration === undefined ? [] : [`is a misconfiguration: ${misconfiguration}`]),
  ]
  return parts.length === 0 ? "needs only Kafka's default settings" : parts.join('; it ')
}
