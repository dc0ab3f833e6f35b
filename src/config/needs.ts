/** What a failure or a known issue needs beside its faults, and the words for it. */
import { listed } from '../base/text/words.ts'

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
  /** The settings were not tested at all. */
  readonly isUntested?: true
  /** It is not established that the run needs `settings` and `actions`, for example since any change disturbs it. */
  readonly isFragile?: true
  /** The documented advice that the settings go against. */
  readonly misconfiguration?: string
}

/** From what every cluster may meet to what only a wrong configuration does. */
export const KINDS_OF_NEEDS = ['defaults', 'administrator', 'setting', 'misconfiguration', 'open'] as const
export type KindOfNeeds = (typeof KINDS_OF_NEEDS)[number]

/** Kafka's manual recommends it for three replicas, so a cluster that has it has changed nothing unusual. */
export const isRecommended = ({ name, value }: NeededSetting): boolean =>
  name === 'min.insync.replicas' && value === '2'

/** A run that is timed for short timeouts seems to need whatever shifts its timing. */
const isDoubtful = ({ isFragile, hasShortTimeouts, isUntested }: Needs): boolean =>
  (isFragile ?? hasShortTimeouts ?? isUntested) === true

export function kindOfNeeds(needs: Needs): KindOfNeeds {
  if (needs.misconfiguration !== undefined) return 'misconfiguration'
  const isUsual = needs.settings.every(isRecommended)
  if (isUsual && needs.actions.length === 0 && !needs.hasShortTimeouts && !needs.isUntested) return 'defaults'
  if (isDoubtful(needs)) return 'open'
  return isUsual ? 'administrator' : 'setting'
}

/** What follows `It`, such as `needs acks=1 (default: all)`. */
export function needsText(needs: Needs): string {
  const { settings, actions, hasShortTimeouts, isUntested, misconfiguration } = needs
  if (isUntested === true) return 'has not been tested for the settings that it needs'
  const parts = [
    ...settings.map(({ name, value, standard }) => `${name}=${value} (default: ${standard})`),
    ...(actions.length === 0 ? [] : [`an administrator's action (${actions.join(', ')})`]),
    ...(hasShortTimeouts === true ? ['shortened timeouts'] : []),
  ]
  if (parts.length === 0) return "needs only Kafka's default settings"
  const text = isDoubtful(needs)
    ? `was found with ${listed(parts)}, and may or may not occur without`
    : `needs ${listed(parts)}`
  return misconfiguration === undefined ? text : `${text}. That is a misconfiguration: ${misconfiguration}`
}
