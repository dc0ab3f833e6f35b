/** `trial list THINGS`: prints a table of the workloads, faults, checkers and other things with names. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import * as z from 'zod/mini'
import { ANOMALIES } from '../../../checkers/anomalies.ts'
import { CHECKER_GROUPS, CHECKERS } from '../../../checkers/index.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { BUGGIFY_SITES } from '../../config/buggify.ts'
import { DEFECTS } from '../../catalogue/defects.ts'
import { KNOWN_ISSUES } from '../../catalogue/known-issues/known-issues.ts'
import { modesOf } from '../../config/metadata-modes.ts'
import { definitionOf, FAULT_KINDS } from '../../nemesis/fault.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { describeConditions } from '../../plan/conditions/describe-conditions.ts'
import { PROFILES } from '../../plan/generate-options.ts'
import { API_CATALOGUE } from '../../trial/api-catalogue.ts'
import { CORE_MARKS } from '../../trial/coverage/coverage.ts'
import { ZOOKEEPER_MARKS } from '../../trial/coverage/zookeeper-coverage.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { REPORTER_NAMES } from '../reporters/index.ts'
import { oneOf } from '../suggest.ts'
import { LIST_NAMES, type ListName } from '../list-names.ts'
import { markdownTable, type Row, table } from '../../base/text/table.ts'
import { reporterOption } from '../reporters/reporter-option.ts'
import { reporterSpecs } from '../reporters/reporter-spec.ts'
import { checkFlags } from '../given-flags.ts'
import { writeWhole } from '../../base/files/write-file.ts'

interface ListFlags extends CommonFlags {
  readonly reporter: readonly string[]
  readonly out: string
}

const LISTS: Readonly<
  Record<
    ListName,
    (flags: ListFlags) => Promise<{ readonly columns: readonly string[]; readonly rows: readonly Row[] }>
  >
> = {
  workloads: async flags => ({
    columns: ['name', 'describes', 'checkers'],
    rows: (await loadWorkloads(flags)).workloads.map(({ name, describes, checkers }) => [
      name,
      describes,
      checkers.join(' '),
    ]),
  }),
  faults: async () => ({
    columns: ['kind', 'family', 'describes'],
    rows: FAULT_KINDS.map(definitionOf).map(({ kind, family, summary }): Row => [kind, family, summary]),
  }),
  conditions: async () => ({
    columns: ['name', 'kind', 'runtimes', 'for example'],
    rows: CATALOGUE.map(({ name, kind, runtimes, scale }): Row => [
      name,
      kind,
      runtimes.join(' '),
      describeConditions({ [name]: scale?.most ?? 1 }),
    ]),
  }),
  apis: async () => ({
    columns: ['key', 'name', 'versions', 'served by'],
    rows: API_CATALOGUE.map(({ key, name, versions, servedBy }) => [key, name, versions, servedBy.join(' ') || '-']),
  }),
  defects: async () => ({
    columns: ['id', 'area', 'depth', 'oracle', 'fixed in', 'metadata', 'mechanism'],
    rows: DEFECTS.map(({ id, area, depth, oracle, fixedIn, mechanism, ...modes }) => [
      id,
      area,
      depth,
      oracle,
      fixedIn,
      modesOf(modes).join(' '),
      mechanism,
    ]),
  }),
  fixes: async () => ({
    columns: ['id', 'metadata', 'known issue', 'link'],
    rows: KNOWN_ISSUES.map(issue => [issue.id, modesOf(issue).join(' '), issue.mechanism, issue.link]),
  }),
  checkers: async () => ({
    columns: ['name', 'kind', 'describes'],
    rows: [
      ...CHECKERS.map(({ name, kind, describes }): Row => [name, kind, describes]),
      ...Object.entries(CHECKER_GROUPS).map(([name, members]): Row => [name, 'group', members.join(' ')]),
    ],
  }),
  anomalies: async () => ({
    columns: ['id', 'checker', 'title'],
    rows: ANOMALIES.map(({ id, checker, title }) => [id, checker, title]),
  }),
  configurations: async () => ({
    columns: ['name', 'pins'],
    rows: Object.entries(PROFILES).map(([name, pins]) => [name, JSON.stringify(pins)]),
  }),
  buggify: async () => ({
    columns: ['site', 'describes'],
    rows: BUGGIFY_SITES.map(({ id, describes }) => [id, describes]),
  }),
  marks: async () => ({ columns: ['mark'], rows: [...CORE_MARKS, ...ZOOKEEPER_MARKS].map(mark => [mark]) }),
  reporters: async () => ({ columns: ['name'], rows: REPORTER_NAMES.map(name => [name]) }),
  runs: async flags => ({ columns: ['run', 'anomaly', 'what broke'], rows: storedRuns(flags.out) }),
}

const FORMATS = {
  pretty: table,
  markdown: markdownTable,
  json: (columns: readonly string[], rows: readonly Row[]) => {
    const objects = rows.map(row => Object.fromEntries(columns.map((column, index) => [column, row[index]])))
    return [JSON.stringify(objects, null, 2)]
  },
}
const FORMAT_NAMES = Object.keys(FORMATS) as (keyof typeof FORMATS)[]

export function defineList(command: Command): void {
  command
    .addOption(reporterOption(FORMAT_NAMES).default(['pretty']))
    .option('--out <DIR>', 'where runs are kept', DEFAULT_OUT)
    .action((things: string, flags: ListFlags) =>
      runAction(flags, async output => {
        const list = LISTS[oneOf('list', things, LIST_NAMES)]
        checkFlags(command, output, [
          list !== LISTS.runs && { flags: ['--out'], why: 'is for the list of runs' },
          list !== LISTS.workloads && { flags: ['--config'], why: 'is for the list of workloads' },
        ])
        const { columns, rows } = await list(flags)
        for (const { name, path } of reporterSpecs(flags.reporter, FORMAT_NAMES)) {
          const text = `${FORMATS[name](columns, rows).join('\n')}\n`
          if (path === undefined) output.text(text)
          else writeWhole(path, text)
        }
        return ExitCode.Valid
      }),
    )
}

const verdictSchema = z.object({ anomaly: z.nullish(z.string()), finding: z.nullish(z.object({ title: z.string() })) })

function storedRuns(out: string): Row[] {
  if (!existsSync(out)) return []
  const runs = readdirSync(out, { withFileTypes: true }).filter(
    ({ name }) => !name.startsWith('.') && existsSync(join(out, name, 'verdict.json')),
  )
  return runs.map((entry): Row => {
    try {
      const verdict = z.parse(verdictSchema, JSON.parse(readFileSync(join(out, entry.name, 'verdict.json'), 'utf8')))
      return [entry.name, verdict.anomaly ?? 'valid', verdict.finding?.title ?? '']
    } catch {
      return [entry.name, '?', 'its verdict.json cannot be read']
    }
  })
}
