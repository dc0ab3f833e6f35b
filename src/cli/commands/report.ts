/** `trial report RUN`: renders a stored report again, in another format. */
import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { junitXml, outcomeOfRun } from '../../../reports/ci/junit.ts'
import type { ReportModel } from '../../../reports/report-model.ts'
import { summaryMarkdown, terminalDigest } from '../../../reports/text/terminal-digest.ts'
import { LATEST, storedRun } from '../../stored/run-folders/stored-runs.ts'
import { storedPage } from '../../stored/run-folders/stored-page.ts'
import { reportIn } from '../../replay/report-in-folder.ts'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { DEFAULT_OUT, folderOfToken, PAGE_FILE, toJson } from '../../replay/run-store/write-artifacts.ts'
import { reasonOf, writeWhole } from '../../base/files/write-file.ts'
import { findSeed, runOfPortableSeed } from '../../replay/run-store/find-seed.ts'
import { TrialError } from '../../base/trial-error.ts'
import { REPLAYED_WORKLOADS, BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { readPlanFile } from '../../stored/plans/plan-file.ts'
import { findShortId } from '../../stored/run-folders/short-ids.ts'
import { printFailure } from '../print-failure.ts'
import { printTokenHint } from '../replay-command.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { configForFolders, foldersOfRuns } from '../named-run.ts'
import type { CliOutput } from '../output.ts'
import { isPortableSeed, isToken } from '../../base/names/token-form.ts'
import { reporterOption } from '../reporters/reporter-option.ts'
import { protectFiles, reporterSpecs } from '../reporters/reporter-spec.ts'
import { checkFlags } from '../given-flags.ts'
import { readReportFile } from '../../stored/read-report.ts'

interface ReportFlags extends CommonFlags {
  readonly reporter: readonly string[]
  readonly out: string
  readonly open?: boolean
  readonly token?: boolean
}

const FORMATS = ['pretty', 'html', 'markdown', 'json', 'junit'] as const
const NOT_WITH_TOKEN = ['open', 'reporter']

export function defineReport(command: Command): void {
  takesRuns(command)
    .addOption(reporterOption(FORMATS).default(['pretty']))
    .option('--open', 'show the HTML report in the browser')
    .addOption(new Option('--token', 'print only the token, to share or keep the failure').conflicts(NOT_WITH_TOKEN))
    .option('--out <DIR>', 'where reports are kept', DEFAULT_OUT)
    .action((run: string | undefined, flags: ReportFlags) =>
      runAction(flags, async output => {
        if (flags.token === true) return printToken(run ?? LATEST, flags, output)
        const formats = reporterSpecs(flags.reporter, FORMATS)
        checkFlags(command, output, [flags.open === true && { flags: ['--reporter'], why: 'is not used with --open' }])
        const { model: stored, folder, file } = readReport(await findReport(run ?? LATEST, flags, output))
        if (flags.open === true) return showPage(join(folder, PAGE_FILE), output)
        // The stored report has the same JSON format.
        protectFiles(
          formats.filter(({ name }) => name !== 'json'),
          [file],
        )
        const model = renewed(stored, folder, flags.config)
        for (const { name, path } of formats) {
          const text = render(model, name, join(folder, PAGE_FILE))
          if (path !== undefined) writeWhole(path, text)
          else if (name === 'pretty') printReport(model, join(folder, PAGE_FILE), output)
          else if (name === 'json') output.json(text.trimEnd())
          else output.data(text.trimEnd())
        }
        return ExitCode.Valid
      }),
    )
}

function printReport(model: ReportModel, report: string, output: CliOutput): void {
  const failure = { text: terminalDigest(model, report, true), token: model.reproduce.token, report }
  printFailure(failure, output)
  printTokenHint(failure, output)
}

/** @throws TrialError('input') */
async function printToken(name: string, flags: ReportFlags, output: CliOutput): Promise<ExitCode> {
  const { model, folder } = readReport(await findReport(name, flags, output))
  // The plan file of a recording has the token that starts the real processes again.
  const token = model.reproduce.token ?? readPlanFile(join(folder, PLAN_FILE)).experiment
  if (token === undefined)
    throw new TrialError('input', `the run '${name}' has no token`, `share its folder, or keep its ${PLAN_FILE}`)
  output.row(token)
  return ExitCode.Valid
}

/** Also prints the path of the page, because the machine may have no browser. @throws TrialError('input') */
async function showPage(path: string, output: CliOutput): Promise<ExitCode> {
  if (!existsSync(path))
    throw new TrialError('input', `there is no HTML report '${path}'`, '`trial report --reporter html=FILE` makes one')
  const page = resolve(path)
  output.row(page)
  const { default: open } = await import('open')
  await open(page)
  return ExitCode.Valid
}

/** Finds the stored report of a token, a path or `latest`. @throws TrialError('input') */
async function findReport(name: string, flags: ReportFlags, output: CliOutput): Promise<string> {
  const folders = foldersOfRuns(flags.out, await configForFolders(flags))
  const found = storedRun(isToken(name) ? folderOfToken(name) : name, folders) ?? findShortId(name, folders)?.folder
  if (found !== undefined) return found
  if (!isToken(name)) {
    const run = existsSync(name) ? name : findSeed(name, folders, text => output.warn(text))?.run
    const stored = run ?? (isPortableSeed(name) ? runOfPortableSeed(name, folders) : name)
    if (stored !== undefined) return stored
  }
  const kind = isToken(name) ? 'token' : 'seed'
  throw new TrialError(
    'input',
    `no report of this ${kind} is kept in '${folders.join("' or '")}'`,
    `\`trial replay\` with the ${kind} writes one`,
  )
}

/** @throws TrialError('input') */
function readReport(run: string): { model: ReportModel; folder: string; file: string } {
  try {
    const isFolder = statSync(run).isDirectory()
    const folder = isFolder ? run : join(run, '..')
    const file = isFolder ? join(run, 'report.json') : run
    return { model: readReportFile(file), folder, file }
  } catch (error) {
    if (error instanceof TrialError) throw error
    throw new TrialError(
      'input',
      `cannot read a report from '${run}': ${reasonOf(error)}`,
      'give the folder of a run below reports/runs',
    )
  }
}

/**
 * Updates the commands in the report so that they work in the current folder: the report may have been written in
 * another folder, or moved.
 */
function renewed(model: ReportModel, folder: string, given: string | undefined): ReportModel {
  const { token, config: stored } = model.reproduce
  const config = given ?? (stored === undefined ? undefined : join(folder, stored))
  const home = [...BUILT_IN_WORKLOADS, ...REPLAYED_WORKLOADS].some(({ name }) => name === model.workload)
    ? 'package'
    : config !== undefined && existsSync(config)
      ? { config }
      : undefined
  if (home === undefined || (token === null && !existsSync(join(folder, PLAN_FILE)))) return model
  return reportIn(folder, { model, home, token: token ?? undefined })
}

function render(model: ReportModel, format: (typeof FORMATS)[number], path: string): string {
  switch (format) {
    case 'pretty':
      return terminalDigest(model, path, true)
    case 'html':
      return storedPage(model, path)
    case 'markdown':
      return summaryMarkdown(model)
    case 'json':
      return toJson(model)
    case 'junit':
      return junitXml('kafka-trial', [
        {
          name: `${model.workload} seed ${model.seed}`,
          ...outcomeOfRun(model, terminalDigest(model, path)),
        },
      ])
  }
}
