/**
 * Writes the files of a failing trial, one folder for each failure below `reports/runs`. Apart from paths, commands, the
 * platform's name and the compressed bytes of the trace, the files depend only on the run, and not on the machine.
 */
import { accessSync, constants, existsSync, lstatSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { gzipSync } from 'node:zlib'
import { noteReportFolder } from '../../base/secrets/run-names.ts'
import { junitXml, outcomeOfRun } from '../../../reports/ci/junit.ts'
import { withWhatIf } from '../../../reports/fault-sentence.ts'
import type { WhatIf } from '../../../reports/page/page-data.ts'
import type { RegressionPoint, ReportModel } from '../../../reports/report-model.ts'
import { summaryMarkdown, terminalDigest } from '../../../reports/text/terminal-digest.ts'
import { TrialError } from '../../base/trial-error.ts'
import { formatHistory } from '../../history/json-lines.ts'
import { type Plan, PLAN_FORMAT } from '../../plan/plan.ts'
import type { ServedSession } from '../../plan/served-session.ts'
import { buildId } from '../../stored/build-id.ts'
import { FORMAT_WITH_REFERENCES, FORMAT_WITH_ROWS, type PlanFile } from '../../stored/plans/plan-file.ts'
import { THIS_PLATFORM } from '../../stored/platform.ts'
import { storedInputs } from '../../service/hosting/process/secrets/stored-inputs.ts'
import { referenceFormatOf, withReferences } from '../../service/hosting/secrets/secret-references.ts'
import { unfiredFaults } from '../../trial/pins/unfired-faults.ts'
import { SESSION_FILE } from '../../stored/recordings/stored-session.ts'
import { failurePage } from './failure-page.ts'
import type { TracedRun } from '../failure-report.ts'
import { reportIn } from '../report-in-folder.ts'
import type { Content } from '../../base/files/descriptors.ts'
import { HISTORY_FILE, historyFiles } from './history-files.ts'
import { EVENTS_FILE, eventLines } from './stored-events.ts'
import { jsonParts } from '../../stored/run-folders/json-parts.ts'
import { type ReportCandidate, type ReportLocation, placeFor } from '../../stored/run-folders/report-place.ts'
import { checksumOf, type NewRun, writeRun, PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { traceLines } from '../../../reports/trace/trace-lines.ts'
import { isSystemError, reasonOf, writeWhole } from '../../base/files/write-file.ts'
import { readReportFile } from '../../stored/read-report.ts'
import { storedFinding } from '../../stored/stored-known.ts'
import { withStoredSends } from '../../stored/plans/stored-sends.ts'

export const DEFAULT_OUT = 'reports/runs'
export const PAGE_FILE = 'report.html'
export const MODEL_FILE = 'report.json'
const TRACE_FILE = 'trace.jsonl.gz'
/** Characters to compress at a time: a long trace exceeds the longest string of Node. */
const GZIP_PART = 1 << 24
/** Valid content of our file `latest`: the name of a run. A file with other content belongs to the user. */
const LATEST = /^(?:t\d|seed-)[^\n]{1,250}\n$/

type PinnedRun = Pick<TracedRun, 'plan' | 'result' | 'pinned' | 'repeated'> & Partial<Pick<TracedRun, 'finding'>>

/** What a replay needs to know when the user's code has changed. */
function pinOf({ plan, result, finding, pinned, repeated }: PinnedRun): Partial<PlanFile> {
  const unfired = unfiredFaults(plan, result).filter(id => pinned?.faults.includes(id) !== true)
  return {
    ...(finding?.status === 'bad' && { anomaly: finding.anomaly }),
    ...(pinned?.anomalyBits !== undefined && { anomalyBits: pinned.anomalyBits }),
    ...(unfired.length > 0 && { unfired }),
    ...(repeated && { experiment: repeated.token }),
  }
}

/** The fields that every plan file begins with. */
function storedPlan(plan: Plan): Pick<PlanFile, 'format' | 'build' | 'platform' | 'plan'> {
  const operations = withReferences(plan.workload, plan.operations)
  const format = { none: PLAN_FORMAT, plain: FORMAT_WITH_REFERENCES, rows: FORMAT_WITH_ROWS }[
    referenceFormatOf(operations)
  ]
  return { format, build: buildId(), platform: THIS_PLATFORM, plan: withStoredSends({ ...plan, operations }) }
}

export function planFileOf(run: PinnedRun): PlanFile {
  const { digests, checkpoints } = run.result
  return { ...storedPlan(withWholeSession(run.plan)), digests, checkpoints, ...pinOf(run) }
}

/** The inputs of a served session as a list, for a file that stands alone. */
function withWholeSession(plan: Plan): Plan {
  const { served } = plan
  return served === undefined ? plan : { ...plan, served: { ...served, inputs: [...storedInputs(served.inputs)] } }
}

/** In the folder of a run, the session has a file of its own. */
function withSessionFile(plan: Plan): unknown {
  const { served } = plan
  return served === undefined ? plan : { ...plan, served: { ...served, inputs: SESSION_FILE } }
}

export const toJson = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

/** Creates the folder if it is missing, so that a wrong path fails before a run. @throws TrialError('usage') */
export function prepareOut(out: string): void {
  noteReportFolder(out)
  try {
    makeFolders(resolve(out))
    accessSync(resolve(out), constants.W_OK | constants.X_OK)
  } catch (error) {
    throw new TrialError('usage', `cannot write to '${out}': ${reasonOf(error)}`, 'give a folder that can be written')
  }
}

/**
 * Like `mkdir -p`. Node's recursive `mkdirSync` never returns when an existing folder cannot hold another, as below
 * /proc.
 */
function makeFolders(folder: string): void {
  const parent = dirname(folder)
  if (!existsSync(parent)) makeFolders(parent)
  try {
    mkdirSync(folder)
    // Reports hold data of the service. A folder that the user has made, or has named otherwise, may be meant for git.
    if (folder.endsWith(join(sep, DEFAULT_OUT))) writeFileSync(join(folder, '.gitignore'), '*\n')
  } catch (error) {
    if (!existsSync(folder) || !statSync(folder).isDirectory()) throw error
  }
}

export interface ArtifactOptions extends Pick<ReportCandidate, 'folderChoice'> {
  /** Write the trace beside the report. */
  readonly trace: boolean
  /** The run is a replay. Its report has fewer details than that of the search, and must not replace it. */
  readonly isReplay?: boolean
  /** Write a new report even if the folder has a report of this run. */
  readonly isRenewed?: boolean
  /** The name of the campaign's page beside the run folders, to which the report links. */
  readonly campaignPage?: string | undefined
  /** `latest` goes on naming an earlier run. */
  readonly keepsLatest?: boolean
}

/** A report that has its folder but is not written yet, so that its text can be printed first. */
export interface PreparedReport {
  readonly folder: string
  /** Path of the HTML page. */
  readonly report: string
  /** Content of the report. */
  readonly model: ReportModel
  /** The folder has this report already, so nothing will be written. */
  readonly isKept: boolean
  /** @returns a sentence if it replaced an earlier report. @throws TrialError('usage' | 'output') */
  readonly write: (whatIf?: WhatIf, point?: RegressionPoint) => string | undefined
}

export function prepareReport(run: TracedRun, out: string, options: ArtifactOptions): PreparedReport {
  noteReportFolder(out)
  const { trace, isReplay = false, isRenewed = false, campaignPage } = options
  const ownTests = run.model.story.remaining.filter(({ without }) => without !== 'not tested').length
  // The checksum includes the findings, because a user's own check may have changed since.
  const { digests, checkpoints } = run.result
  const plan = comparable(withSessionFile(withStoredSends(run.plan)) as Plan)
  const file = { format: PLAN_FORMAT, build: buildId(), plan, digests, checkpoints }
  const sum = checksumOf(jsonFile([file, run.result.verdict, run.result.findings]))
  const files = trace ? [TRACE_FILE, EVENTS_FILE] : []
  const candidate = { name: runName(run), run: sum, isReplay, isRenewed, tested: ownTests, files }
  const place = placeFor(out, { ...candidate, folderChoice: options.folderChoice })
  const report = join(place.folder, PAGE_FILE)
  const own = reportIn(place.folder, run)
  const model = place.isSame === true && (isReplay || !isRenewed) ? withTests(own, place.folder) : own
  const tested = Math.max(ownTests, place.old?.tested ?? 0)
  return {
    folder: place.folder,
    report,
    model,
    isKept: place.isKept === true,
    write: (whatIf, point) => {
      prepareOut(out)
      const reproduce = { ...model.reproduce, ...(point && { point }) }
      const withTest = reportIn(place.folder, { ...run, model: { ...model, reproduce } })
      const written = { ...run, model: whatIf === undefined ? withTest : withWhatIf(withTest, inBrief(whatIf)) }
      writeAt(
        place,
        () => ({ run: sum, tested, files: filesOf(written, { report, withTrace: trace, whatIf, campaignPage }) }),
        options,
      )
      return place.old === undefined ? undefined : `replaced the earlier report in ${place.folder}`
    },
  }
}

/**
 * Adds what the stored report of the same run says about runs without parts of the plan, because a replay does not
 * repeat the search that made these runs. `placeFor` has checked that the files of the stored report are unchanged.
 */
function withTests(model: ReportModel, folder: string): ReportModel {
  const { story, verdict } = readReportFile(join(folder, MODEL_FILE))
  const { whichFaults, howFound } = verdict
  return {
    ...model,
    story,
    verdict: { ...model.verdict, whichFaults, ...(howFound === undefined ? {} : { howFound }) },
  }
}

/** Drops the events of all runs except the nearest one that passes. Only the script of the page shows the others. */
function inBrief(whatIf: WhatIf): WhatIf {
  const { nearest } = whatIf
  const variants = whatIf.variants.map((variant, index) => (index === nearest ? variant : { ...variant, events: [] }))
  return { ...whatIf, variants }
}

/** A plan from a token has its fields in another order, and lacks `swarm`, which has no effect on the run. */
const comparable = ({ swarm: _, ...plan }: Plan): unknown => withSortedFields(plan)

function withSortedFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedFields)
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(fields.map(([name, field]) => [name, withSortedFields(field)]))
}

/** Letters of a token that name its folder; they include digests of the run. */
const NAME_LETTERS = 12

function runName({ token, isTokenNew, plan, realKafka }: TracedRun): string {
  if (realKafka !== undefined) return realKafka.name
  return token === undefined || isTokenNew === true ? `seed-${seedInName(plan)}` : folderOfToken(token)
}

/**
 * The name of the folder for the run of a token. Only tokens of the first format, `t3-...`, have hyphens: they are
 * short.
 */
export const folderOfToken = (token: string): string => (token.includes('-') ? token : token.slice(0, NAME_LETTERS))

/** Makes the seed, which may be any text, safe for the name of a file or folder. */
export function seedInName({ seed }: Plan): string {
  return seed.replace(/[^\w.-]+/g, '_').slice(0, 100)
}

function writeAt(
  { folder, old, isKept }: ReportLocation,
  run: () => Omit<NewRun, 'old'>,
  { keepsLatest }: Partial<ArtifactOptions> = {},
): void {
  try {
    if (isKept !== true) writeRun(folder, { ...run(), old })
    if (keepsLatest !== true) nameLatest(folder)
  } catch (error) {
    if (!isSystemError(error)) throw error
    const sentence = `cannot write '${folder}': ${reasonOf(error)}`
    throw new TrialError('output', sentence, 'make room, or give --out another folder')
  }
}

/** Records the latest run for `trial report`. A file `latest` of the user stays unchanged. */
function nameLatest(folder: string): void {
  const path = join(dirname(folder), 'latest')
  const stats = lstatSync(path, { throwIfNoEntry: false })
  if (stats !== undefined && !(stats.isFile() && stats.size < 1_000 && LATEST.test(readFileSync(path, 'utf8')))) return
  writeWhole(path, `${basename(folder)}\n`)
}

interface Written {
  readonly report: string
  readonly withTrace: boolean
  readonly whatIf: WhatIf | undefined
  readonly campaignPage: string | undefined
}

function filesOf(
  run: TracedRun,
  { report, withTrace, whatIf, campaignPage }: Written,
): Readonly<Record<string, Content>> {
  const { model, result, finding, plan } = run
  const { verdict, findings, owed, digests, marks, faults } = result
  const found = {
    verdict,
    anomaly: finding?.anomaly ?? null,
    token: run.token ?? null,
    finding: finding ? storedFinding(finding) : null,
  }
  const outcome = outcomeOfRun(model, terminalDigest(model, report))
  const planFile = { ...storedPlan(withSessionFile(plan) as Plan), ...expectedOf(run) }
  const logs = Object.entries(run.realKafka?.logs ?? {}).map(([host, lines]) => [
    `${host}.log`,
    `${lines.join('\n')}\n`,
  ])
  return {
    [PAGE_FILE]: failurePage(
      run,
      whatIf,
      campaignPage && `../${campaignPage}#${encodeURIComponent(basename(dirname(report)))}`,
    ),
    'verdict.json': jsonFile({ ...found, findings: findings.map(storedFinding), owed, digests, marks, faults }),
    // On a running cluster, the history says itself how all of it is checked.
    ...(run.realKafka?.address === undefined
      ? historyFiles(result)
      : { [HISTORY_FILE]: formatHistory(result.history) }),
    'plan.json': jsonFile(planFile.plan),
    [PLAN_FILE]: jsonFile(planFile),
    [MODEL_FILE]: jsonFile(model),
    'summary.md': summaryMarkdown(model),
    'junit.xml': junitXml('kafka-trial', [{ name: `${plan.workload} seed ${plan.seed}`, ...outcome }]),
    ...(plan.served === undefined ? {} : { [SESSION_FILE]: gzipped(sessionLines(plan.served)) }),
    ...(withTrace ? { [TRACE_FILE]: gzipped(traceLines(run.trace)), [EVENTS_FILE]: gzipped(eventLines(run)) } : {}),
    ...Object.fromEntries(logs),
  }
}

/** What a later run of the plan is compared with. */
function expectedOf(run: TracedRun): Partial<PlanFile> {
  const { finding, realKafka } = run
  const { digests, checkpoints } = run.result
  if (realKafka === undefined) return { digests, checkpoints, ...pinOf(run) }
  const { version, address } = realKafka
  if (finding === undefined || address !== undefined) return { realKafka: { version, ...(address && { address }) } }
  const { anomaly, guarantee, key, status, isUsers } = finding
  const named = { anomaly, guarantee, status, ...(key !== undefined && { key }), ...(isUsers && { isUsers }) }
  return { realKafka: { version, finding: named } }
}

function* sessionLines({ inputs }: ServedSession): Generator<string> {
  for (const input of storedInputs(inputs)) yield JSON.stringify(input)
}

/** Same text as `toJson`, without a limit of length. */
function* jsonFile(value: unknown): Generator<string> {
  yield* jsonParts(value)
  yield '\n'
}

/** Compresses lines into one gzip file of several members. */
function* gzipped(lines: Iterable<string>): Generator<Uint8Array> {
  let text = ''
  for (const line of lines) {
    text += `${line}\n`
    if (text.length < GZIP_PART) continue
    yield gzipSync(text, { level: 6 })
    text = ''
  }
  yield gzipSync(text, { level: 6 })
}
