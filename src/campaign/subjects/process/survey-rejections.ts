/**
 * Guesses from the names of topics and columns whether a service has rejected the records that `trial init` generated.
 * The guess is a part of the survey, the run in which `init` observes a service, and makes `init` propose other
 * records. No verdict depends on it.
 */
import { isNamedDeadLetterTopic } from '../../../service/definition/failure-names.ts'
import { idsIn, type SideEffect } from '../../../service/side-effects.ts'
import { shortened } from '../../../base/text/shortened.ts'

const ERROR_COLUMN = /^(?:last_?)?(?:error|exception|stack_?trace)(?:_?(?:message|msg|text|details?))?$/i
const NO_ERROR = /^(?:\W*|0|ok|none|null|nil|false)$/i
const SUCCESS_COLUMN = /^(?:is_?|was_?)?(?:success(?:ful)?|succeeded)$/i
const RETRY_TOPIC = /^topic .*retr(?:y|ies)/i
const MAX_QUOTED = 300

/** Describes the error that a row of a log table records. A status such as `DECLINED` is an ordinary result. */
function errorIn({ sink, row = {} }: SideEffect): string | undefined {
  const columns = Object.entries(row)
  const found =
    columns.find(([name, value]) => ERROR_COLUMN.test(name) && typeof value === 'string' && !NO_ERROR.test(value)) ??
    columns.find(([name, value]) => SUCCESS_COLUMN.test(name) && (value === false || value === 0))
  return found && `${sink} with ${found[0]} ${shortened(String(found[1]).replace(/\s+/g, ' '), MAX_QUOTED)}`
}

/**
 * Describes where a record was rejected: in a dead-letter topic, or if all its side effects are retries or errors.
 * @param sideEffects all side effects of that record
 */
function rejectionIn(sideEffects: readonly SideEffect[]): string | undefined {
  // A dead letter decides alone, since a row in an inbox or a record in a retry topic may have come before it.
  const deadLetter = sideEffects.find(({ sink }) => sink.startsWith('topic ') && isNamedDeadLetterTopic(sink))
  const rejections = sideEffects.map(effect => (RETRY_TOPIC.test(effect.sink) ? effect.sink : errorIn(effect)))
  return deadLetter?.sink ?? (rejections.includes(undefined) ? undefined : rejections[0])
}

type FedRecords = readonly { readonly id: number; readonly topic: string }[]

/** Whether the feed is itself a dead-letter or retry topic, whose records say nothing about a rejection. */
const isDeadLetterOrRetryFeed = (feed: string): boolean =>
  isNamedDeadLetterTopic(feed) || RETRY_TOPIC.test(`topic ${feed}`)

/** Returns the ids of the records that the service seems to have rejected. */
export const rejectedRecords = (records: FedRecords, sideEffects: readonly SideEffect[]): readonly number[] =>
  records.flatMap(({ id, topic }) =>
    isDeadLetterOrRetryFeed(topic) || rejectionIn(sideEffects.filter(({ text }) => idsIn(text).has(id))) === undefined
      ? []
      : id,
  )

/**
 * Finds the feeds most of whose records were rejected. A majority is enough, since the first of several equal records
 * may get past a unique key.
 * @returns for each such feed, the sink in which one of its records has ended
 */
export function rejectedFeeds(records: FedRecords, sideEffects: readonly SideEffect[]): ReadonlyMap<string, string> {
  const rejected = new Map<string, string>()
  for (const feed of new Set(records.map(({ topic }) => topic))) {
    if (isDeadLetterOrRetryFeed(feed)) continue
    const effectsByRecord = records
      .filter(({ topic }) => topic === feed)
      .map(({ id }) => sideEffects.filter(({ text }) => idsIn(text).has(id)))
      .filter(effects => effects.length > 0)
    const rejections = effectsByRecord.flatMap(effects => rejectionIn(effects) ?? [])
    if (2 * rejections.length > effectsByRecord.length) rejected.set(feed, rejections[0]!)
  }
  return rejected
}
