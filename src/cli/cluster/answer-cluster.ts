/** `trial guarantees FILE...`: reads a user's cluster, tries the failures and the changes, and reports the answers. */
import { join } from 'node:path'
import { clusterHtml } from '../../../reports/cluster/cluster-html.ts'
import { clusterOutcome } from '../../../reports/cluster/cluster-ci.ts'
import type { ClusterCell, ClusterReport, ClusterRow } from '../../../reports/cluster/cluster-report.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import type { Outcome } from '../../base/outcome.ts'
import { IS_COMPILED } from '../../base/package-folder.ts'
import { runAllCases } from '../../campaign/subjects/core/parallel-cases.ts'
import type { CampaignLimits } from '../../campaign/subjects/core/scheduler.ts'
import { WorkerPool } from '../../campaign/subjects/simulation/executors/worker-pool.ts'
import type { Plan } from '../../plan/plan.ts'
import { adviceFor } from '../../campaign/subjects/cluster-config/advice.ts'
import { checkAlternatives, clusterWith } from '../../campaign/subjects/cluster-config/alternatives.ts'
import { FAILURE_KINDS, FAILURES } from '../../campaign/subjects/cluster-config/failures.ts'
import { readCluster } from '../../formats/cluster/read-cluster.ts'
import { checkRequirement } from '../../campaign/subjects/cluster-config/requirements.ts'
import { summaryOf } from '../../campaign/subjects/cluster-config/summary.ts'
import { ClusterTrials, type TriedFailure } from '../../campaign/subjects/cluster-config/try-failures.ts'
import { buildId } from '../../stored/build-id.ts'
import { usableOut } from '../guarantees/usable-out.ts'
import { CellReports, wholeToken } from './cell-evidence.ts'
import { factsOf, type GuaranteesContext, requirementsOf } from './cluster-flags.ts'
import { ClusterPrinter } from './cluster-printer.ts'

const PAGE_FILE = 'cluster.html'

/** @throws INTERRUPTED */
export async function answerCluster(files: readonly string[], context: GuaranteesContext): Promise<Outcome> {
  const { flags, jobs, signal, output, hasData } = context
  const requirements = requirementsOf(flags)
  const cluster = readCluster(files, factsOf(flags))
  const out = usableOut(flags.out, output)
  const limits = { signal, onProgress: (line: string) => output.progress(line) }
  const pool = new WorkerPool()
  // This thread must compile the cluster for the reports, so it takes the place of one worker.
  const threads = Array.from({ length: IS_COMPILED ? jobs - 1 : 0 }, (_, at) => (plan: Plan) => pool.probe(at, plan))
  try {
    const trials = new ClusterTrials(cluster, { ...limits, seed: flags.seed, threads })
    const tried = await trials.of(FAILURE_KINDS)
    const answers = tried.map(rowOf)
    const required = []
    for (const one of requirements)
      required.push(await checkAlternatives(one, checkRequirement(one, answers, trials), trials))
    const acks = cluster.guesses?.find(({ code }) => code === 'acks')
    const withAcks1 = acks && (await trials.on(clusterWith(acks, cluster), 'trying acks=1').of(FAILURE_KINDS))
    const results = { rows: answers, ...(withAcks1 && { rowsWithAcks1: withAcks1.map(rowOf) }), required }
    const answered = { ...summaryOf(trials, tried), build: buildId(), seed: flags.seed, ...results }
    const printer = hasData ? undefined : new ClusterPrinter(output)
    // The advice and the reports take most of the time, and cannot change the verdict.
    printer?.verdict(answered)
    const groups = requirements.map(({ group }) => group)
    const advice = flags.advice ? await adviceFor(trials, groups) : null
    const rows = []
    for (const [at, row] of answers.entries())
      rows.push(await withEvidence(row, tried[at]!, new CellReports(out, output), limits))
    const page = out === undefined ? null : join(out, PAGE_FILE)
    const planned: ClusterReport = { ...answered, rows, advice, page }
    const isWritten = page !== null && output.attempt(() => writeWhole(page, clusterHtml(planned)))
    const report = isWritten ? planned : { ...planned, page: null }
    printer?.end(report)
    return clusterOutcome(report)
  } finally {
    await pool.close()
  }
}

function rowOf({ failure: { kind, label, failing }, answers, run }: TriedFailure): ClusterRow {
  return {
    kind,
    group: FAILURES[kind].group,
    label,
    servers: (kind === 'link-cut' ? failing.slice(0, 1) : failing).flat().map(({ name }) => name),
    token: run === undefined ? null : wholeToken(run.plan, run.digests),
    cells: [...answers].map(([topic, answer]) => ({ topic, ...answer })),
  }
}

async function withEvidence(
  row: ClusterRow,
  { run }: TriedFailure,
  reports: CellReports,
  limits: CampaignLimits,
): Promise<ClusterRow> {
  const cellOf = async (cell: ClusterCell): Promise<ClusterCell> => {
    const evidence = run && (await reports.of(run, cell.topic, cell))
    return { ...cell, ...(evidence && { evidence }) }
  }
  const describe = (): string => `writing reports: ${row.label}`
  const cells = await runAllCases({ name: row.label, cases: row.cells, workers: [cellOf], describe }, limits)
  return { ...row, cells }
}
