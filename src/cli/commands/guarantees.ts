/**
 * `trial guarantees`: shows what each configuration guarantees, measured in trials. Witnesses are runs that show what a
 * configuration does not guarantee.
 */
import { join } from 'node:path'
import { type Command, Option } from 'commander'
import { type GuaranteesPage, guaranteesHtml } from '../../../reports/html/guarantees-html.ts'
import { WHAT_IF_BUDGET } from '../../replay/what-if.ts'
import { pathHere, trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { isFailing, type Outcome, type OutcomeCase } from '../../base/outcome.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { count, timeSpan } from '../../base/text/words.ts'
import { defaultJobs } from '../../campaign/subjects/simulation/executors/thread-budget.ts'
import { INTERRUPTED } from '../../base/interrupted.ts'
import { type GuaranteeRow, inTableOrder } from '../../campaign/guarantee-row.ts'
import { measureGuarantees, ROWS_BY_MODE, rowsToRun } from '../../campaign/guarantees.ts'
import { BREAKING_CHECKERS, type RowOutcome } from '../../campaign/measure-row.ts'
import { storedPlans } from '../../campaign/stored-plans.ts'
import type { MetadataMode } from '../../config/cluster.ts'
import { buildId } from '../../stored/build-id.ts'
import { type ClusterFlags, clusterOptions, type GuaranteesContext } from '../cluster/cluster-flags.ts'
import { packageVersion, runAction } from '../command-context.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'
import { matrixRow, rowCase, VERDICTS } from '../guarantees/matrix-rows.ts'
import { detailLines, MatrixTable } from '../guarantees/print-matrix.ts'
import { issuesNote, plansNote, safeNote } from '../guarantees/table-notes.ts'
import { usableOut } from '../guarantees/usable-out.ts'
import { rowJson } from '../guarantees/row-json.ts'
import { RowProgress } from '../guarantees/row-progress.ts'
import { RowReports } from '../guarantees/row-reports.ts'
import { onInterrupt } from '../interrupt.ts'
import { metadataOption, metadataSetting } from '../metadata-option.ts'
import type { CliOutput } from '../output.ts'
import { replayCommand, runArguments } from '../replay-command.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'
import { isShortCampaign, optimiseLess } from '../../campaign/short-campaign.ts'
import { duration, oneOf, wholeNumber } from '../suggest.ts'

interface GuaranteesFlags extends ClusterFlags, ReporterFlags {
  readonly time?: string
  readonly row?: string[]
  readonly jobs?: string
  readonly withoutMechanism?: boolean
  /** The user has given `--seed` or `--time`. */
  readonly isFresh?: boolean
}

/** ZooKeeper mode lists every row, also those that it cannot have. */
const ROW_IDS = ROWS_BY_MODE.zookeeper.map(({ id }) => id)
const KAFKAS: Readonly<Record<MetadataMode, string>> = { kraft: 'Kafka 4.3', zookeeper: 'Kafka 3.9 with ZooKeeper' }
const TIMEOUTS = "Random trials have shorter timeouts, in the proportions of Kafka's."
/** Each worker compiles the cluster for itself. Without `--time`, more of them cost more than they save. */
const MAX_DEFAULT_JOBS = 4

export function defineGuarantees(command: Command): void {
  command
    .option('--seed <SEED>', 'base seed of all trials; without files, giving it searches for new counterexamples', '1')
    .addOption(metadataOption())
    .option(
      '--jobs <N>',
      `threads; default: all processors, half with files, 2 for stored plans; ` +
        `without --time at most ${MAX_DEFAULT_JOBS}`,
    )
    .option('--out <DIR>', 'where the HTML table and its reports go', DEFAULT_OUT)
  withReporters(command)
  const ofTable = addGroup(command, "Only without files, for the table of Kafka's guarantees:", [
    new Option(
      '--time <TIME>',
      'search for new counterexamples, and give the rows that hold more trials until this time, such as 10m',
    ),
    new Option('--row <ID...>', `run only these rows: ${ROW_IDS.join(', ')}`),
    new Option(
      '--without-mechanism',
      'switch off the safeguard of each row that holds, such as idempotence, to show that the row then breaks',
    ),
  ])
  const ofFiles = addGroup(command, 'Only with the files of a cluster:', clusterOptions())
  command
    .addHelpText(
      'after',
      "\nFiles: a snapshot, the output of Kafka's tools, properties, compose files, Strimzi resources.\n" +
        'Exit codes with files: 1 a failure of --require loses records or stops writes, 2 that is unknown.\n\n' +
        'Without files, --verbose tells each row in detail above the table. Exit codes: 0 every expectation is met,\n' +
        '1 a guarantee is violated, 2 a counterexample is missing or a row has too little evidence.\n',
    )
    .action((files: string[], flags: GuaranteesFlags) =>
      runAction(flags, async output => {
        const ofOtherForm =
          files.length === 0
            ? {
                flags: ofFiles,
                why: 'needs the files of a cluster',
                hint: 'for example: trial guarantees compose.yaml',
              }
            : { flags: ofTable, why: 'is only for the table without files', hint: 'leave it out' }
        checkFlags(command, output, [{ ...ofOtherForm, isRefused: true }])
        checkFlags(command, output, [NO_CONFIG, ...unusedByRows(flags)])
        const isFresh = command.getOptionValueSource('seed') !== 'default' || flags.time !== undefined
        return guarantees(files, { ...flags, isFresh }, output)
      }),
    )
}

/** @returns the flags of the options */
function addGroup(command: Command, heading: string, options: readonly Option[]): string[] {
  for (const option of options) command.addOption(option.helpGroup(heading))
  return options.map(({ long }) => long!)
}

async function guarantees(files: readonly string[], flags: GuaranteesFlags, output: CliOutput): Promise<ExitCode> {
  // The runs of a user's cluster are so few that the compiler of each thread needs a processor of its own.
  const processors = files.length === 0 ? defaultJobs() : Math.ceil(defaultJobs() / 2)
  // With stored plans, one worker measures the safe rows in about the time that this thread needs for the rest.
  const mostJobs = files.length === 0 && flags.isFresh !== true ? 2 : MAX_DEFAULT_JOBS
  const usualJobs = timeOf(flags) > 0 ? processors : Math.min(processors, mostJobs)
  const jobs = flags.jobs === undefined ? usualJobs : wholeNumber('--jobs', flags.jobs, 1, 1_024)
  const reporters = openReporters(flags, output, files)
  const interrupt = onInterrupt(output)
  const context = { flags, jobs, output, signal: interrupt.signal, hasData: reporters.hasData }
  try {
    if (files.length === 0) return reporters.deliver(await measureTable(context), interrupt.code)
    const { answerCluster } = await import('../cluster/answer-cluster.ts')
    return reporters.deliver(await answerCluster(files, context), interrupt.code)
  } catch (error) {
    if (error !== INTERRUPTED) throw error
    return reporters.deliver({ summary: 'interrupted', cases: [] }, interrupt.code)
  } finally {
    interrupt.done()
  }
}

const timeOf = ({ time }: GuaranteesFlags): number => (time === undefined ? 0 : duration('--time', time))

async function measureTable(context: GuaranteesContext<GuaranteesFlags>): Promise<Outcome> {
  const { flags, jobs, signal, output, hasData } = context
  const timeMs = timeOf(flags)
  const { withoutMechanism = false, isFresh = false } = flags
  const mode = metadataSetting(flags.metadata) ?? 'kraft'
  const ids = rowIdsOf(flags, mode)
  const rows = rowsToRun(ids, withoutMechanism, mode)
  const out = usableOut(flags.out, output)
  const title = printTitle(flags, mode, output)

  // The stored plans end before better code would pay off, even if the compiler has a spare processor.
  const processors = isFresh ? defaultJobs() : jobs
  if (timeMs === 0 && isShortCampaign({ trials: rows.length, jobs }, processors, process.versions.node)) optimiseLess()
  const started = Date.now()
  const name = `guarantees${mode === 'kraft' ? '' : `-${mode}`}${withoutMechanism ? '-without-mechanism' : ''}.html`
  const reports = new RowReports(out, output, isFresh, name)
  const checkers = withoutMechanism ? BREAKING_CHECKERS : undefined
  const table = new MatrixTable(rows, output)
  const print = (lines: readonly string[]): void => lines.forEach(line => output.row(line))
  // More time may change an outcome, and the details come before the table.
  const printsAtOnce = timeMs === 0 && !hasData && flags.verbose !== true
  // In a log, rows that are printed at once are progress enough.
  const hasProgress = output.replacesProgress || !printsAtOnce
  const progress = hasProgress ? new RowProgress(rows.length, withoutMechanism ? 0 : timeMs, output) : undefined
  const addReports = (outcome: RowOutcome): Promise<void> =>
    reports.add(outcome, checkers, () => progress?.show(outcome.row, 'writing reports'))
  const asked = { baseSeed: flags.seed, rows, jobs, timeMs, withoutMechanism, isFresh, signal }
  const outcomes = await measureGuarantees({
    ...asked,
    // Without `--time`, there are few workers anyway.
    hasBudget: flags.jobs === undefined && timeMs > 0,
    plans: storedPlans(mode),
    onRun: (row, phase) => progress?.show(row, phase),
    onRow: async outcome => {
      await addReports(outcome)
      progress?.addRow()
    },
    onNextRow: outcome => printsAtOnce && print(table.linesOf(matrixRow(outcome, reports, flags.seed))),
  })
  // The trials that `--time` has added may have found more.
  for (const outcome of outcomes) await addReports(outcome)

  const met = outcomes.filter(({ verdict }) => verdict === 'holds' || verdict === 'witnessed').length
  const page = pageOf(outcomes, reports, { title, flags, mode, summary: summaryOf(outcomes, met, rows, started) })
  const path = out === undefined ? undefined : join(out, name)
  const written = path !== undefined && output.attempt(() => writeWhole(path, guaranteesHtml(page))) ? path : undefined
  const results = outcomes.map(outcome => rowJson(outcome, reports))
  if (!hasData) {
    if (flags.verbose === true) printDetails(outcomes, reports, flags, output)
    if (!printsAtOnce) print(page.rows.flatMap(row => table.linesOf(row)))
    const notes = { plans: plansNote(outcomes, isFresh), safe: safeNote(outcomes), issues: issuesNote(page.rows) }
    printFields(output, { ...notes, report: written && pathHere(written), ...nextSteps(outcomes, reports, output) })
    output.line(page.summary)
  }
  const skipped = ids.filter(id => !rows.some(row => row.id === id))
  return {
    summary: page.summary,
    cases: [
      ...outcomes.map(outcome => rowCase(outcome, reports)),
      ...skipped.map((name): OutcomeCase => ({ name, status: 'skipped', message: 'it has no mechanism to disable' })),
    ],
    json: () => ({ seed: flags.seed, build: buildId(), metadata: mode, met, page: written ?? null, rows: results }),
  }
}

function printTitle(
  { withoutMechanism, isFresh, seed }: GuaranteesFlags,
  mode: MetadataMode,
  output: CliOutput,
): string {
  const title = withoutMechanism
    ? `The guarantees of ${KAFKAS[mode]} without their mechanisms, in a simulated cluster`
    : `What ${KAFKAS[mode]} guarantees under faults, in a simulated cluster`
  const about = [`kafka-trial ${packageVersion()}`, output.verbose && `build ${buildId()}`, isFresh && `seed ${seed}`]
  output.note(`${output.style('bold', title)} (${about.filter(Boolean).join(', ')})`)
  return title
}

function unusedByRows(flags: GuaranteesFlags): (UnusedOptions | false)[] {
  const mode = metadataSetting(flags.metadata) ?? 'kraft'
  const mayHold = rowsToRun(rowIdsOf(flags, mode), true, mode).length > 0
  const why = 'is for rows that hold, and this run has none'
  return [!mayHold && { flags: ['--without-mechanism'], why }]
}

/** @throws TrialError('usage') */
function rowIdsOf({ row = [] }: GuaranteesFlags, mode: MetadataMode): readonly string[] {
  const ids = row.flatMap(text => text.split(',')).map(id => oneOf('row', id, ROW_IDS))
  const foreign = ids.find(id => !ROWS_BY_MODE[mode].some(one => one.id === id))
  if (foreign !== undefined)
    throw new TrialError('usage', `only ZooKeeper mode has the row ${foreign}`, 'add --metadata zookeeper')
  return ids
}

function summaryOf(
  outcomes: readonly RowOutcome[],
  met: number,
  rows: readonly GuaranteeRow[],
  started: number,
): string {
  const trials = outcomes.reduce((sum, { totals }) => sum + totals.trials, 0)
  const virtualUs = outcomes.reduce((sum, { totals }) => sum + totals.virtualUs, 0)
  const expectations = rows.filter(({ lacks }) => lacks === undefined).length
  return (
    `${met} of ${count(expectations, 'expectation')} met; ${count(trials, 'trial')}, ` +
    `${timeSpan(virtualUs / 1000)} of virtual time in ${timeSpan(Date.now() - started)}`
  )
}

function pageOf(
  outcomes: readonly RowOutcome[],
  reports: RowReports,
  {
    title,
    summary,
    flags,
    mode,
  }: Pick<GuaranteesPage, 'title' | 'summary'> & { readonly flags: GuaranteesFlags; readonly mode: MetadataMode },
): GuaranteesPage {
  const rows = inTableOrder(outcomes.map(({ row }) => row)).map(row =>
    matrixRow(
      outcomes.find(outcome => outcome.row === row)!,
      reports,
      flags.seed,
    ),
  )
  const run = runToReplay(outcomes, reports)
  const replay = (...more: string[]): string => trialCommand('replay', ...runArguments(run!.report), ...more)
  const table = (...more: string[]): string =>
    trialCommand('guarantees', ...(mode === 'kraft' ? [] : ['--metadata', mode]), ...more)
  const safe = safeNote(outcomes)
  return {
    title,
    about: [plansNote(outcomes, flags.isFresh === true), safe, safe && TIMEOUTS].filter(Boolean).join(' '),
    isMet: !outcomes.some(outcome => isFailing(rowCase(outcome, reports))),
    summary,
    baseSeed: flags.seed,
    build: buildId(),
    rows,
    legend: Object.values(VERDICTS).filter(one => rows.some(({ verdict }) => verdict === one)),
    commands: [
      ...(run === undefined
        ? []
        : [
            { line: replay(), what: `replay the trial of ${run.label}` },
            { line: replay('--what-if', String(WHAT_IF_BUDGET.runs)), what: 'run it without each fault and operation' },
          ]),
      { line: table('--without-mechanism'), what: 'see each safe row fail with its safeguard switched off' },
      { line: table('--seed', flags.seed), what: 'search, with what-if runs and reports of known issues' },
      { line: table('--time', '10m'), what: 'run more trials for the safe rows' },
      { line: trialCommand('init'), what: 'test your own service, in its folder' },
    ],
  }
}

function runToReplay(
  outcomes: readonly RowOutcome[],
  reports: RowReports,
  isCi = false,
): { label: string; report: string; token: string | undefined } | undefined {
  const stored = outcomes.filter(({ row }) => reports.pageOf(row) !== undefined)
  // A broken guarantee matters more than any witness, and the witness of a known issue more than the others.
  const { row, verdict, witness } =
    stored.find(({ verdict }) => verdict === 'broken') ??
    stored.find(one => one.row.knownIssue !== undefined) ??
    stored[0] ??
    {}
  // A token takes several lines, so an expected counterexample gets it only where the reader lacks the run folder.
  const token = verdict === 'broken' || isCi ? witness?.token : undefined
  return row && { label: row.label, report: reports.pageOf(row)!, token }
}

function printDetails(
  outcomes: readonly RowOutcome[],
  reports: RowReports,
  { withoutMechanism = false, seed }: GuaranteesFlags,
  output: CliOutput,
): void {
  for (const outcome of outcomes) {
    const page = reports.pageOf(outcome.row)
    const id = page && runArguments(page).join(' ')
    const token = outcome.witness?.token
    const replay = output.columns === undefined ? (token ?? id) : (id ?? token)
    output.line()
    for (const line of detailLines(outcome, matrixRow(outcome, reports, seed), { replay, withoutMechanism }, output))
      output.line(line)
  }
}

/** The lines below the table, by their labels. */
type Fields = Readonly<Record<string, string | undefined>>

function nextSteps(outcomes: readonly RowOutcome[], reports: RowReports, output: CliOutput): Fields {
  const run = runToReplay(outcomes, reports, output.isCi)
  const comment = (text: string): string => output.style('dim', `  # ${text}`)
  return {
    replay: run && replayCommand(run, output) + comment(run.label),
    next: trialCommand('init') + comment('in the folder of your service'),
  }
}

function printFields(output: CliOutput, fields: Fields): void {
  output.line()
  for (const [label, text] of Object.entries(fields)) {
    if (text === undefined) continue
    const line = `  ${output.style('dim', label.padEnd(6))}  ${text}`
    // Known issues limit what the table means, so --quiet keeps them.
    if (label === 'issues') output.line(line)
    else output.note(line)
  }
  output.note()
}
