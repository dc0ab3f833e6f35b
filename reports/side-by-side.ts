/**
 * Builds the table that compares a service's operations for a few records in the failing run and in a run without
 * faults.
 */
import { shownWithin } from './trace/words/phrases.ts'
import type { RunColumns, SideBySide } from './report-model.ts'
import { attemptText } from './story/service/attempts.ts'
import { resultOf, type RunComparison } from './story/service/compare-runs.ts'
import type { FirstDifference } from './story/service/first-difference.ts'
import type { ServiceAttempt } from './story/service/attempt-log.ts'

const MAX_COLUMNS = 4
const MAX_ROWS = 40
const LONGEST = 300

type NameOf = (host: string) => string

export function sideBySide(difference: FirstDifference, nameOf: NameOf): SideBySide {
  const { comparison, input, write, counterpart, reason, overwritten } = difference
  const others = [reason?.racingWrite?.own ?? reason?.racingWrite?.reference, overwritten].flatMap(
    one => one?.deliveries[0]?.input.id ?? [],
  )
  const marked = new Set([
    reason?.attempt,
    reason?.reference,
    write,
    difference.kind === 'changed' ? counterpart : undefined,
  ])
  return tables(comparison, [input.id, ...others], marked, nameOf)
}

/**
 * For records of which no write is known to differ, as when the service never learned the outcome of one. It marks the
 * first attempt that has not ended as in the reference run.
 */
export function recordsSideBySide(
  comparison: RunComparison,
  ids: readonly string[],
  nameOf: NameOf,
): SideBySide | undefined {
  const [own, reference] = bothRuns(comparison, ids)
  if (own.length + reference.length === 0) return undefined
  const endsAlike = (one: ServiceAttempt, other: ServiceAttempt | undefined): boolean =>
    one.signature === other?.signature && one.effect === other.effect && one.error === other.error
  const first = own.findIndex((one, at) => !endsAlike(one, reference[at]))
  const at = first < 0 ? own.length : first
  return tables(comparison, ids, new Set([own[at], reference[at]]), nameOf)
}

function bothRuns(comparison: RunComparison, ids: readonly string[]): readonly [ServiceAttempt[], ServiceAttempt[]] {
  const attempts = (isReference: boolean) => [
    ...new Set(ids.flatMap(id => comparison.attemptsFor(id, { isReference }))),
  ]
  return [attempts(false), attempts(true)]
}

function tables(
  comparison: RunComparison,
  ids: readonly string[],
  marked: ReadonlySet<ServiceAttempt | undefined>,
  nameOf: NameOf,
): SideBySide {
  const [own, reference] = bothRuns(comparison, ids)
  return {
    failing: columnsOf(own, marked, host => `${nameOf(host)}, `),
    reference: columnsOf(reference, marked, () => ''),
  }
}

function columnsOf(
  all: readonly ServiceAttempt[],
  marked: ReadonlySet<ServiceAttempt | undefined>,
  prefix: (host: string) => string,
): RunColumns {
  const titleOf = ({ deliveries: [first, ...more], ids, event }: ServiceAttempt): string => {
    const name = first?.input.name ?? `record ${ids[0]}`
    const batch = more.length > 0 ? ' and its batch' : ''
    return `${prefix(event.host)}${name}${batch}${first?.previousDelivery ? ', delivered again' : ''}`
  }
  const titles = [...new Set([...all.filter(one => marked.has(one)), ...all].map(titleOf))].slice(0, MAX_COLUMNS)
  const works = all.filter(one => titles.includes(titleOf(one))).sort((a, b) => a.index - b.index)
  const rows = works.flatMap((work, at) => {
    const { event, transaction, kind, contents } = work
    const text =
      kind === 'statement' ? contents[0]! : `${attemptText(work)}${kind === 'send' ? `: ${contents.join(', ')}` : ''}`
    const fields = { statement: shownWithin(text, LONGEST), result: shownWithin(resultOf(work), LONGEST) }
    const row = { index: work.index, title: titleOf(work), fields, source: event.source, isDifferent: marked.has(work) }
    const end = works.slice(at + 1).some(one => one.transaction === transaction)
      ? undefined
      : transaction?.queries.at(-1)
    if (end === undefined || end === work.query) return [row]
    const ended = {
      statement: shownWithin(end.data.sql, LONGEST),
      result: end.end ? (end.end.data.error ?? '') : 'no response',
    }
    return [row, { ...row, index: end.end?.index ?? end.index, fields: ended, source: null, isDifferent: false }]
  })
  const sorted = rows.sort((a, b) => a.index - b.index)
  const from = Math.max(0, sorted.findLastIndex(({ isDifferent }) => isDifferent) + 2 - MAX_ROWS)
  const shown = sorted.slice(from, from + MAX_ROWS)
  const columns = [...new Set(shown.map(({ title }) => title))]
  return { columns, rows: shown.map(({ index: _, title, ...row }) => ({ ...row, column: columns.indexOf(title) })) }
}
