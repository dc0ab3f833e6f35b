/** `trial guarantees FILE...`: reads a user's cluster, tries the failures and the changes, and reports the answers. */
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { clusterHtml } from '../../../reports/cluster/cluster-html.ts'
import { clusterJunit, clusterMarkdown } from '../../../reports/cluster/cluster-ci.ts'
import type { ClusterReport, ClusterRow } from '../../../reports/cluster/cluster-report.ts'
import { toJson } from '../../run-store/write-artifacts.ts'
import { writeWhole } from '../../run-store/write-file.ts'
import { ExitCode, strongest } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { adviceFor } from '../../subjects/cluster-config/advice.ts'
import { checkAlternatives } from '../../subjects/cluster-config/alternatives.ts'
import { FAILURE_KINDS, FAILURES } from '../../subjects/cluster-config/failures.ts'
import { readCluster } from '../../subjects/cluster-config/files/read-cluster.ts'
import { judgeRequirement } from '../../subjects/cluster-config/requirements.ts'
import { summaryOf } from '../../subjects/cluster-config/summary.ts'
import { ClusterTrials, type TriedFailure } from '../../subjects/cluster-config/try-failures.ts'
import { buildId } from '../../trial/build-id.ts'
import { usableOut } from '../guarantees/usable-out.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { reporterSpec } from '../reporters/reporter-spec.ts'
import { CellReports, wholeToken } from './cell-evidence.ts'
import { type ClusterFlags, factsOf, requirementsOf } from './cluster-flags.ts'
import { ClusterPrinter } from './cluster-printer.ts'

const PAGE_FILE = 'cluster.html'
const REPORTERS = { json: toJson, junit: clusterJunit, markdown: clusterMarkdown } as const
const EXIT_CODES = { valid: ExitCode.Valid, invalid: ExitCode.Invalid, unknown: ExitCode.Unknown } as const

export async function answerCluster(
  files: readonly string[],
  flags: ClusterFlags,
  output: CliOutput,
): Promise<ExitCode> {
  const interrupt = onInterrupt(output, '')
  const step = async (what: string): Promise<void> => {
    output.progress(what)
    // Signals wait while a run is simulated.
    await turn()
    interrupt.signal.throwIfAborted()
  }
  try {
    return await answer(files, flags, output, step)
  } catch (error) {
    if (interrupt.code === undefined) throw error
    return interrupt.code
  } finally {
    interrupt.done()
  }
}

type Step = (what: string) => Promise<void>

async function answer(files: readonly string[], flags: ClusterFlags, output: CliOutput, step: Step): Promise<ExitCode> {
  const [requirements, reporters] = [requirementsOf(flags), reportersOf(flags)]
  const hasData = reporters.some(({ path }) => path === undefined)
  if (hasData) output.keepForData()
  const cluster = readCluster(files, factsOf(flags))
  const out = usableOut(flags.out, output)
  let phase = 'trying'
  const trials = new ClusterTrials(cluster, { seed: flags.seed, beforeRun: ({ label }) => step(`${phase}: ${label}`) })
  const tried = await trials.of(FAILURE_KINDS)
  const rows = await rowsOf(tried, new CellReports(out, output), step)
  const answered = { ...summaryOf(trials, tried), build: buildId(), seed: flags.seed, rows }
  const printer = hasData ? undefined : new ClusterPrinter(output, flags.verbose === true)
  printer?.answers(answered)
  phase = 'trying changes'
  const advice = flags.advice ? await adviceFor(trials) : null
  phase = 'trying other assumptions'
  const required = []
  for (const one of requirements)
    required.push(await checkAlternatives(one, judgeRequirement(one, rows, trials), trials))
  const planned: ClusterReport = {
    ...answered,
    advice,
    required,
    page: out === undefined ? null : join(out, PAGE_FILE),
  }
  const isWritten = planned.page !== null && output.attempt(() => writeWhole(planned.page!, clusterHtml(planned)))
  const report = isWritten ? planned : { ...planned, page: null }
  printer?.end(report)
  for (const { name, path } of reporters) {
    const text = REPORTERS[name](report)
    if (path === undefined) output.data(text.trimEnd())
    else output.attempt(() => writeWhole(path, text))
  }
  return strongest(ExitCode.Valid, ...required.map(({ verdict }) => EXIT_CODES[verdict]))
}

/** @throws TrialError('usage') */
function reportersOf({ reporter = [], json }: ClusterFlags) {
  const ofJson = json === undefined ? [] : [json === true ? 'json' : `json=${json}`]
  const names = Object.keys(REPORTERS) as (keyof typeof REPORTERS)[]
  const reporters = [...reporter.flatMap(list => list.split(',')), ...ofJson].map(spec => reporterSpec(spec, names))
  if (reporters.filter(({ path }) => path === undefined).length > 1)
    throw new TrialError('usage', 'only one reporter can write to standard output', 'give the others a file: NAME=PATH')
  return reporters
}

async function rowsOf(tried: readonly TriedFailure[], reports: CellReports, step: Step): Promise<ClusterRow[]> {
  const rows: ClusterRow[] = []
  for (const { failure, answers, run } of tried) {
    const { kind, label, failing } = failure
    const cells = []
    for (const [topic, own] of answers) {
      await step(`writing reports: ${label}`)
      const evidence = run && (await reports.of(run, topic, own))
      cells.push({ topic, ...own, ...(evidence && { evidence }) })
    }
    const token = run === undefined ? null : wholeToken(run.plan, run.digests)
    rows.push({
      kind,
      group: FAILURES[kind].group,
      label,
      servers: (kind === 'link-cut' ? failing.slice(0, 1) : failing).flat().map(({ name }) => name),
      token,
      cells,
    })
  }
  return rows
}
