/** Says in plain lines what `trial init` has learned of a service, and what it has not. */
import { STORES, storesOf } from '../../service/definition/stores.ts'
import { groupBy } from '../../base/group-by.ts'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import type { LearnedService } from '../../init/learn-service.ts'
import { migrationText } from '../../init/learners/tables-learner.ts'
import { placeText } from '../../init/project/project.ts'
import { sinkAssumptions } from '../../init/propose-sinks.ts'
import type { CliOutput } from '../output.ts'
import type { Draft } from '../../init/draft.ts'
import { factLine, LABEL_WIDTH } from '../../init/fact-lines.ts'

/** The labels of facts that neither identify the service nor limit a verdict. */
const DETAILS = ['client', 'group', 'ports', 'varies', 'starts']
const LINE_TO_WRITE = /^ {2}(?:\w+|\{ name): .*,$/

/** All that is printed may come from the service, and so hold its secrets. */
export function tell(output: CliOutput, lines: readonly string[]): void {
  for (const line of lines) output.line(masked(line))
}

/** The names of fields in a line to write are our words, even if a `.env` has one of them as a value. */
export function tellLacks(output: CliOutput, lines: readonly string[]): void {
  for (const line of lines) {
    if (LINE_TO_WRITE.test(line)) output.row(line.replace(/(['`]).*?\1/g, masked))
    else output.line(masked(line))
  }
}

/** Prints one line for each label. A fact begins with its label, padded to `LABEL_WIDTH`. */
export function tellFacts(output: CliOutput, facts: readonly string[], hasDetails: boolean): void {
  for (const [label, same] of groupBy(facts, fact => fact.slice(0, LABEL_WIDTH))) {
    const texts = same.map(fact => fact.slice(LABEL_WIDTH))
    if (hasDetails) for (const text of texts) output.line(`  ${label} ${text}`)
    else if (!DETAILS.includes(label.trim())) output.line(`  ${label} ${texts.join('; ')}`)
  }
}

export const setupFacts = ({ setup = [], written }: Draft): readonly string[] =>
  factLine('setup', masked(setup.map(one => `\`${written.text([one].flat().join(' '))}\``)))

export function assumptionsOf({
  service: { entry, client },
  draft,
  observed,
  assumes,
}: LearnedService): readonly string[] {
  const { feeds, writes, postgres, sqlite, ports } = draft
  const reads = feeds.map(({ topic }) => topic)
  const tables = (postgres ?? sqlite)?.migrations.map(migrationText).join(', ')
  const from = tables ? [`tables from ${tables}`] : []
  return [
    ...factLine('program', [
      `${draft.entry || 'unknown'}: ${entry.because}${entry.place ? ` (${placeText(entry.place)})` : ''}`,
    ]),
    ...factLine('client', [client]),
    ...setupFacts(draft),
    ...factLine('reads', reads),
    ...factLine('group', masked([...(observed?.topics.groups ?? [])])),
    ...factLine(
      'writes',
      writes.filter(topic => observed?.topics.writes.has(topic)),
    ),
    ...factLine('calls', [...new Set(observed?.calls.map(({ url }) => masked(URL.parse(url)?.host ?? url)))]),
    ...factLine(
      'ports',
      Object.entries(ports).map(([port, protocol]) => `${port} for ${protocol}`),
    ),
    ...factLine('database', postgres ? ['PostgreSQL', ...from] : []),
    ...factLine(
      'database',
      sqlite ? [sqlite.file ? `SQLite in ${sqlite.file}` : 'SQLite', ...(postgres ? [] : from)] : [],
    ),
    ...storesOf(draft.stores ?? {}).flatMap(store => {
      const own = draft.stores![store]!.migrations.map(migrationText).join(', ')
      return factLine('database', [STORES[store].title, ...(own ? [`tables from ${own}`] : [])])
    }),
    ...maskedSentences([...assumes, ...sinkAssumptions(draft)]),
  ]
}
