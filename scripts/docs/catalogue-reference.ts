/** The parts of the reference that list a catalogue of the source: faults, known issues, defects and others. */
import { ANOMALIES } from '../../checkers/anomalies.ts'
import { entryOf } from '../../checkers/catalogue/cause-entries.ts'
import { type CauseCode, type Mistake, MISTAKES } from '../../checkers/catalogue/mistakes.ts'
import { CHECKERS } from '../../checkers/index.ts'
import { RULE_BOOKS } from '../../checkers/invariants/rules/rule-books.ts'
import { markdownTable, type Row } from '../../src/base/text/table.ts'
import { BUGGIFY_SITES } from '../../src/config/buggify.ts'
import { DEFECTS } from '../../src/catalogue/defects.ts'
import { MODE_NAMES } from '../../src/config/metadata-modes.ts'
import { flagOf, RUNTIME_CAPABILITIES } from '../../src/config/service-runtimes.ts'
import { definitionOf, FAULT_KINDS } from '../../src/nemesis/fault.ts'
import { API_CATALOGUE } from '../../src/trial/api-catalogue.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { knownIssuesReference } from './known-issues-reference.ts'
import { CATALOGUE } from '../../src/plan/conditions/catalogue.ts'

const code = (text: string): string => `\`${text}\``
const table = (columns: readonly string[], rows: readonly Row[]): string => markdownTable(columns, rows).join('\n')

const ORACLES = { S: 'safety', L: 'liveness', W: 'monitors only' } as const

function defects(): string {
  return [...new Set(DEFECTS.map(({ area }) => area))]
    .flatMap(area => [
      area === 'zookeeper' ? '## ZooKeeper' : `## ${area[0]!.toUpperCase()}${area.slice(1)}`,
      DEFECTS.filter(defect => defect.area === area)
        .map(({ id, depth, oracle, fixedIn, mechanism, only }) => {
          const facts = [`depth ${depth}`, ORACLES[oracle], ...(fixedIn === '' ? [] : [`fixed in ${fixedIn}`])]
          if (only !== undefined) facts.push(`only ${MODE_NAMES[only]}`)
          return `- **${id}** (${facts.join(', ')}). ${mechanism}`
        })
        .join('\n'),
    ])
    .join('\n\n')
}

function runtimes(): string {
  const capabilities = RUNTIME_CAPABILITIES.map(capability => {
    const { feature, runtime, text, instead, fields = {}, settings = [], ownSettings = [] } = capability
    const names = [...Object.keys(fields), ...[...settings, ...ownSettings].map(flagOf)].map(code)
    const options = names.length === 0 ? '' : `only for ${code(runtime)}: ${names.join(', ')}`
    return [feature, ...(runtime === 'entry' ? [text, instead] : [instead, text]), options]
  })
  const simulated = CATALOGUE.filter(one => !one.runtimes.includes('command')).map(({ name }) => code(name))
  const conditions = [
    'conditions',
    `all ${CATALOGUE.length} conditions`,
    `${CATALOGUE.length - simulated.length} conditions`,
    `tried only for \`entry\`: ${simulated.join(', ')}`,
  ]
  return table(['feature', '`entry`', '`command`', 'fields and flags'], [...capabilities, conditions])
}

/** By the name in the marker of a page. */
export const CATALOGUES: Readonly<Record<string, () => string>> = {
  'known-issues': knownIssuesReference,
  defects,
  faults: () =>
    table(
      ['fault', 'family', 'what happens'],
      FAULT_KINDS.map(definitionOf).map(({ kind, family, summary }) => [code(kind), family, summary]),
    ),
  runtimes,
  buggify: () =>
    table(
      ['site', 'what happens'],
      BUGGIFY_SITES.map(({ id, describes }) => [code(id), describes]),
    ),
  apis: () =>
    table(
      ['key', 'API', 'versions', 'served by'],
      API_CATALOGUE.map(({ key, name, versions, servedBy }) => [key, name, versions, servedBy.join(', ') || '-']),
    ),
  workloads: () =>
    table(
      ['workload', 'what it does', 'checkers'],
      BUILT_IN_WORKLOADS.map(({ name, describes, checkers }) => [code(name), describes, checkers.join(', ')]),
    ),
  checkers: () =>
    table(
      ['checker', 'kind', 'what it checks'],
      CHECKERS.map(({ name, kind, describes }) => [code(name), kind, describes]),
    ),
  rules: () =>
    table(
      ['monitor', 'rule', 'promise'],
      RULE_BOOKS.flatMap(({ name, rules }) => rules.map(({ id, says }) => [code(name), code(id), `${says}.`])),
    ),
  causes: () =>
    table(
      ['code', 'named when'],
      Object.entries<Mistake>(MISTAKES).map(([name, { evidence }]) => [
        `[${code(name)}](${entryOf(name as CauseCode).replace(/^[^#]*/, '')})`,
        evidence,
      ]),
    ),
  anomalies: () =>
    table(
      ['anomaly', 'checker', 'meaning'],
      ANOMALIES.map(({ id, checker, title }) => [code(id), checker, title]),
    ),
}
