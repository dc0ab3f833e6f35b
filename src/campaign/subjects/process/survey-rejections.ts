/**
 * Guesses from the names of topics and columns whether a service has rejected the records that `trial init` made up.
 * `init` then proposes other records. No verdict depends on this guess.
 */
import { isNamedDeadLetterTopic } from '../../../service/definition/released-roles.ts'
import { idsIn, type SideEffect } from '../../../service/side-effects.ts'
import { shortened } from '../../../base/shortened.ts'

const ERROR_COLUMN = /^(?:last_?)?(?:error|exception|stack_?trace)(?:_?(?:message|msg|text|details?))?$/i
const NO_ERROR = /^(?:\W*|0|ok|none|null|nil|false)$/i
const SUCCESS_COLUMN = /^(?:is_?|was_?)?(?:success(?:ful)?|succeeded)$/i
const RETRIES = /^topic .*retr(?:y|ies)/i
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
 * Describes where a record was rejected, if it was.
 * @param traces all side effects of that record
 */
function failureIn(traces: readonly SideEffect[]): string | undefined {
  // A dead letter decides alone, since a row in an inbox or a record in a retry topic may have come before it.
  const deadLetter = traces.find(({ sink }) => sink.startsWith('topic ') && isNamedDeadLetterTopic(sink))
  const failures = traces.map(trace => (RETRIES.test(trace.sink) ? trace.sink : errorIn(trace)))
  return deadLetter?.sink ?? (failures.includes(undefined) ? undefined : failures[0])
}

type FedRecords = readonly { readonly id: number; readonly topic: string }[]

const isForFailures = (feed: string): boolean => isNamedDeadLetterTopic(feed) || RETRIES.test(`topic ${feed}`)

/** Returns the ids of the records that the service seems to have rejected. */
export const rejectedRecords = (records: FedRecords, traces: readonly SideEffect[]): readonly number[] =>
  records.flatMap(({ id, topic }) =>
    isForFailures(topic) || failureIn(traces.filter(({ text }) => idsIn(text).has(id))) === undefined ? [] : id,
  )

/**
 * Finds the feeds most of whose records were rejected. A majority is enough, since the first of several equal records
 * may get past a unique key.
 * @returns for each such feed, the sink in which one of its records has ended
 */
export function rejectedFeeds(records: FedRecords, traces: readonly SideEffect[]): ReadonlyMap<string, string> {
  const rejected = new Map<string, string>()
  for (const feed of new Set(records.map(({ topic }) => topic))) {
    if (isForFailures(feed)) continue
    const own = records
      .filter(({ topic }) => topic === feed)
      .map(({ id }) => traces.filter(({ text }) => idsIn(text).has(id)))
      .filter(effects => effects.length > 0)
    const failures = own.flatMap(effects => failureIn(effects) ?? [])
    if (2 * failures.length > own.length) rejected.set(feed, failures[0]!)
  }
  return rejected
}
