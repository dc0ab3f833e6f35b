/** The sentences that say what the table of `trial guarantees` rests on, for the terminal and the page. */
import type { MatrixRow } from '../../../reports/html/guarantees-html.ts'
import { count, listed } from '../../base/text/words.ts'
import type { RowOutcome } from '../../campaign/measure-row.ts'

export function plansNote(outcomes: readonly RowOutcome[], isFresh: boolean): string | undefined {
  const searched = outcomes.filter(({ source }) => source === 'searched')
  const stale = searched.filter(({ control }) => !isFresh || control !== undefined).map(({ row }) => row.id)
  const sentences = [
    isFresh && searched.length > stale.length && 'The counterexamples come from a new search.',
    outcomes.some(({ source }) => source === 'stored') &&
      (isFresh
        ? 'Safe rows also ran plans that come with kafka-trial.'
        : 'Stored plans that come with kafka-trial ran just now. --seed N searches for new counterexamples.'),
    stale.length > 0 && `This run searched for new plans of ${listed(stale)}: the stored ones are outdated.`,
  ]
  return sentences.filter(Boolean).join(' ') || undefined
}

export function safeNote(outcomes: readonly RowOutcome[]): string | undefined {
  return outcomes.some(({ verdict }) => verdict === 'holds')
    ? 'Each row with no violation ran under random faults, under those that break the unsafe rows of its question, ' +
        'and under those that break it once its safeguard, such as idempotence, is switched off. That is evidence, not proof.'
    : undefined
}

export function issuesNote(rows: readonly MatrixRow[]): string | undefined {
  const { size } = new Set(rows.flatMap(({ footnotes }) => footnotes.map(({ id }) => id)))
  const apart = rows.reduce((sum, { trialsApart }) => sum + trialsApart, 0)
  const parts = [
    size > 0 && `${count(size, 'known issue')} of Kafka can break safe rows`,
    apart > 0 && `${count(apart, 'trial')}, not counted above, met a known issue`,
  ].filter(Boolean)
  return parts.length === 0 ? undefined : `${parts.join('; ')}. See the report.`
}
