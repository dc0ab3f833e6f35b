/**
 * Topic patterns (KIP-848). A group stores the topics that each pattern matched, so that a new coordinator computes the
 * same assignment. All patterns of a group are resolved together: when one is new, when topics were created, and after
 * a refresh interval, but only when the last resolution is more than 10 seconds old. Until then a new pattern matches
 * nothing. A pattern that no member uses is dropped (GroupMetadataManager#maybeUpdateRegularExpressions).
 *
 * Unlike Kafka, which resolves patterns on a background thread and uses the syntax of RE2/J, this resolves them within
 * the heartbeat and uses JavaScript's syntax.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { GroupScope } from '../group-shard.ts'
import type { ConsumerGroup, ResolvedRegex } from './consumer-group.ts'
import { sameNames } from './consumer-member.ts'
import { regexRecord, regexTombstone } from './consumer-records.ts'

/** Kafka's REGEX_BATCH_REFRESH_MIN_INTERVAL_MS. */
const MIN_REFRESH_INTERVAL_MS = 10_000
/** Default of group.consumer.regex.refresh.interval.ms. */
const REFRESH_INTERVAL_MS = 600_000

export interface ResolvedRegexes {
  readonly regexes: ReadonlyMap<string, ResolvedRegex>
  readonly records: readonly CoordinatorRecord[]
  /** The patterns were resolved just now. */
  readonly isFresh: boolean
  /** A pattern matches other topics than before. */
  readonly changed: boolean
}

/**
 * `used`: the group's patterns after the request.
 * @throws ApiError INVALID_REGULAR_EXPRESSION
 */
export function resolveRegexes(scope: GroupScope, group: ConsumerGroup, used: ReadonlySet<string>): ResolvedRegexes {
  const unresolved = [...used].filter(regex => !group.regexes.has(regex))
  // An invalid pattern is refused at once, even if it has to wait for its resolution.
  for (const regex of unresolved) compile(regex)
  const regexes = new Map([...group.regexes].filter(([regex]) => used.has(regex)))
  const records = [...group.regexes.keys()]
    .filter(regex => !used.has(regex))
    .map(regex => regexTombstone(group.groupId, regex))
  const isFresh = used.size > 0 && isDue(scope, group, unresolved.length > 0)
  let changed = false
  for (const regex of isFresh ? used : []) {
    const resolved = { topics: matching(scope, regex), version: scope.image.offset, timestampMs: scope.nowMs() }
    if (!sameNames(regexes.get(regex)?.topics ?? [], resolved.topics)) changed = true
    regexes.set(regex, resolved)
    records.push(regexRecord(group.groupId, regex, resolved))
  }
  return { regexes, records, isFresh, changed }
}

/** Whether the group's present patterns must be resolved now, by the rules at the start of this file. */
export function isResolutionDue(scope: GroupScope, group: ConsumerGroup): boolean {
  const { patternCount } = group.subscriptions
  return patternCount > 0 && isDue(scope, group, patternCount !== group.regexes.size)
}

function isDue(scope: GroupScope, group: ConsumerGroup, hasUnresolved: boolean): boolean {
  const [last] = group.regexes.values()
  if (last === undefined) return true
  const ageMs = scope.nowMs() - last.timestampMs
  if (ageMs <= MIN_REFRESH_INTERVAL_MS) return false
  return hasUnresolved || last.version < scope.newestTopicOffset || ageMs > REFRESH_INTERVAL_MS
}

function matching(scope: GroupScope, regex: string): string[] {
  const pattern = compile(regex)
  return [...scope.image.topicIds.keys()].filter(name => pattern.test(name)).sort()
}

function compile(regex: string): RegExp {
  try {
    return new RegExp(`^(?:${regex})$`, 'u')
  } catch {
    throw new ApiError(
      ErrorCode.INVALID_REGULAR_EXPRESSION,
      `SubscribedTopicRegex \`${regex}\` is not a valid regular expression.`,
    )
  }
}
