/**
 * Declares the options of `defineService` that make a service's input harder or add checks, such as `brokenRecords` and
 * `ordered`, and has the functions that read them. `trial init` offers each of these options.
 */
import type { ConditionOptions } from '../../../config/conditions.ts'
import { BROKEN_KINDS, type BrokenKind, type Feeding } from '../../../config/feeding.ts'
import { optionsOf } from '../../hosting/registry/topic-schemas.ts'
import type { RequestDefinition } from '../../hosting/requests/definition.ts'
import type { FedTopicDefinition } from './definition.ts'
import { type DamageLimits, USUAL_DAMAGE } from '../../../../checkers/exemptions.ts'
import type { ExpectedFailure } from '../../../config/expected-failure.ts'

export type { BrokenKind }

/** A topic that is no feed of its own. */
export interface LateTopic {
  readonly name: string
  /** The feed whose records it gets, too. */
  readonly like: string
}

/**
 * `waitMs` and `crashes` hold while no fault has been injected. Without them, the same is only a note. Other damage
 * without a default limit is a risk, but `copies` only above ten. With `defaultCheck: false`, only `lastingRefusals`
 * and the limits on positions and commits are accepted.
 */
export interface ServiceLimits extends DamageLimits {
  /** How long a record that is the next in its partition may wait for its side effects. */
  readonly waitMs?: number
  /** How often consumers or processes may crash in one trial. */
  readonly crashes?: number
}

export interface FeedOptions {
  /**
   * What production can do to the service. A violation beyond these bounds is only a risk.
   * @default { backlog: 100, kafkaOutage: '5s', clockSkew: '100ms', latency: '50ms' }
   * @example { latency: '500ms', backlog: 2000, repeatedEvents: true, brokenRecords: false }
   */
  readonly conditions?: ConditionOptions
  /**
   * The records of each key must take effect in the order of their partition: in all feeds, or in the named ones.
   * The list may also name routes, whose requests for one entity must take effect in the order in which they succeeded.
   * `true` covers no routes. Without known entities, requests are compared by the key of their records.
   * @example ['orders', 'POST /changes']
   * @default false
   */
  readonly ordered?: boolean | readonly string[]
  /**
   * Each trial also sends tombstones and broken values, of all kinds or of the named ones. They may have any side
   * effect or none, but the other records must be handled. The kinds are `not-json`, `truncated`, `empty`,
   * `other-shape`, `wrong-type`, `magic-byte` and `tombstone`. A tombstone has a key that no other record has.
   * @default false
   */
  readonly brokenRecords?: boolean | readonly BrokenKind[]
  /**
   * Topics that are created while the service runs: names of feeds, or further topics. Each has one partition, and the
   * service gets five more minutes to find it.
   * @default []
   * @example [{ name: 'tenant.late.changes', like: 'tenant.first.changes' }]
   */
  readonly lateTopics?: readonly (string | LateTopic)[]
  /**
   * How many further records wait in each trial when the service starts, at most 10,000.
   * @default in every fifth trial, three quarters of the largest number of `records`
   */
  readonly backlog?: number
  /**
   * Fails a trial in which, without any fault, a record waits longer or consumers crash more often, or in which faults
   * cause more damage of a kind. Damage that is a wrong result has the limit 0 unless it is stated here.
   * @example { waitMs: 10_000, crashes: 0, deadLetters: 0 }
   */
  readonly limits?: ServiceLimits
  /**
   * Failures that you accept for now. Each is listed, and does not change the exit code. A failure prints its entry.
   * @default []
   */
  readonly expectedFailures?: readonly ExpectedFailure[]
}

export interface WithFeeds extends FeedOptions {
  readonly feeds: readonly FedTopicDefinition[]
  readonly requests?: readonly RequestDefinition[]
  readonly check?: unknown
  readonly entities?: unknown
}

/**
 * The percentage of plans without faults, if the definition has `limits`, or a `check` or `entities`. These need such
 * plans to show a failure that takes no fault. The default check needs none, because it has the baseline.
 */
const FAULT_FREE = { limits: 25, check: 10 }

export const lateTopicsOf = ({ lateTopics = [] }: FeedOptions): readonly string[] =>
  lateTopics.map(one => (typeof one === 'string' ? one : one.name))

export const orderedFeedsOf = ({ feeds, ordered = false }: WithFeeds): readonly FedTopicDefinition[] =>
  feeds.filter(({ name }) => (typeof ordered === 'boolean' ? ordered : ordered.includes(name)))

/** Picks the routes from `ordered`. The name of a route has a space, which that of a topic cannot have. */
export const orderedRoutesOf = ({ ordered }: FeedOptions): readonly string[] =>
  Array.isArray(ordered) ? ordered.filter(name => /^[A-Z]+ \//.test(name)) : []

export const hasMagicByte = ({ schema }: FedTopicDefinition): boolean =>
  schema !== undefined && optionsOf(schema).registry !== false

export const brokenKindsOf = (feed: FedTopicDefinition, kinds: readonly BrokenKind[]): readonly BrokenKind[] =>
  kinds.filter(kind => kind !== 'magic-byte' || hasMagicByte(feed))

/** Adds a feed for each late topic that is like another. They come last, since sends name their feed by its index. */
export function withLateFeeds<T extends WithFeeds>(definition: T): T {
  const { feeds, lateTopics = [] } = definition
  const copies = lateTopics.flatMap(late => {
    if (typeof late === 'string') return []
    const model = feeds.find(feed => feed.name === late.like)
    return model === undefined ? [] : [{ ...model, name: late.name }]
  })
  return { ...definition, feeds: [...feeds, ...copies] }
}

export function feedingOf(definition: WithFeeds, maxRecords: number): Feeding {
  const { feeds, brokenRecords = false, backlog = 0, limits, check, entities } = definition
  const kinds = brokenRecords === true ? BROKEN_KINDS : brokenRecords || []
  // Only faults cause damage, so a limit on it must not replace trials with faults by trials without.
  const names = Object.keys(limits ?? {})
  const limitsOnlyDamage = names.length > 0 && names.every(name => name in USUAL_DAMAGE)
  return {
    broken: Object.fromEntries(feeds.map(feed => [feed.name, brokenKindsOf(feed, kinds)])),
    lateTopics: lateTopicsOf(definition),
    backlog,
    maxRecords,
    faultFreePercent:
      limits !== undefined && !limitsOnlyDamage
        ? FAULT_FREE.limits
        : (check ?? entities) !== undefined
          ? FAULT_FREE.check
          : 0,
  }
}
