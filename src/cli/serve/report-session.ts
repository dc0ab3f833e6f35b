/** Prints the verdict of a run of `trial serve`, writes its report, and returns its outcome. */
import { isOfClientRule } from '../../../checkers/clients/client-causes.ts'
import type { Finding, Verdict } from '../../../checkers/contract.ts'
import { terminalDigest } from '../../../reports/text/terminal-digest.ts'
import { served } from '../../../workloads/served.ts'
import { describeRun } from '../../replay/failure-report.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { prepareReport } from '../../replay/run-store/write-artifacts.ts'
import type { Plan } from '../../plan/plan.ts'
import type { LimitedTrace } from '../../simulator/trace/limited-trace.ts'
import { type TrialResult, whyUnknown } from '../../trial/trial-result.ts'
import { decidingVerdict } from '../cluster-bug-option.ts'
import type { Outcome, OutcomeCase } from '../../base/outcome.ts'
import type { CliOutput } from '../output.ts'
import type { ServeRequest } from './serve-request.ts'
import { count } from '../../base/text/words.ts'
import { printVerdict } from '../print-failure.ts'
import { reasonLine } from '../../../checkers/verdict.ts'

interface Session {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: LimitedTrace
}

const MAX_LINES = 8
const SCOPE = 'this verdict is about the cluster, not your service: what it did with its records was not checked'

export interface Reported {
  readonly outcome: Outcome
  /** False: the report could not be written, for example because the disk is full. */
  readonly isWritten: boolean
}

export function reportSession(
  { plan, result, trace }: Session,
  { out, isStrict, switches }: ServeRequest,
  output: CliOutput,
): Reported {
  // What the configuration allows is a failure only if the user says so.
  const choose = (findings: readonly Finding[]): Finding | undefined =>
    findings.find(({ status, isClusterBug }) =>
      status === 'bad' ? isClusterBug !== true : isStrict && status === 'allowed',
    )
  const run = describeRun({ plan, token: undefined, home: 'package', choose }, served, result, trace.kept)
  // The trace of a session in which nothing broke is not worth its place: `trial trace` runs the session again.
  const prepared = prepareReport(run, out, { trace: run.finding !== undefined && !trace.isFull })
  const { verdict, findings, history } = result
  const answered = history.filter(({ type, drain }) => type === 'ok' && drain !== true).length
  const traffic = answered === 0 ? 'no client wrote or read' : `${count(answered, 'operation')} of clients`
  const why = verdict === 'unknown' ? whyUnknown(result) : undefined
  const message = run.finding?.title ?? why?.reason ?? traffic
  if (run.finding !== undefined) printVerdict(prepared.model, prepared.report, output)
  else if (why !== undefined) output.line(`unknown: ${reasonLine(why)}`)
  else output.note(`${verdict}: ${message}`)
  const deciding = decidingVerdict(result, switches, output)
  // Its cause says that the client is at fault.
  if (run.finding?.causes?.some(isOfClientRule) !== true) output.note(SCOPE)
  const attributed = findings.filter(({ status }) => status !== 'bad')
  const others = attributed.filter(finding => finding !== run.finding)
  const warnings = others.slice(0, MAX_LINES).map(({ status, anomaly, title }) => `${status}: ${anomaly}: ${title}`)
  if (others.length > MAX_LINES) warnings.push(`and ${others.length - MAX_LINES} more, in the report`)
  for (const warning of warnings) output.line(`  ${warning}`)
  const isWritten = output.attempt(() => prepared.write())
  if (isWritten && trace.isFull)
    output.note(`the report has only what clients did; with all messages: ${trialCommand('replay', prepared.folder)}`)
  if (isWritten && run.finding === undefined) output.note(`report ${prepared.report}`)
  const status = strictVerdict({ verdict: deciding, findings }, isStrict)
  const cluster: OutcomeCase = {
    name: 'cluster',
    status: status === 'valid' && run.finding !== undefined ? 'warning' : status,
    anomaly: run.finding?.anomaly,
    message,
    reasonCode: why?.reasonCode,
    details: run.finding && terminalDigest(prepared.model, isWritten ? prepared.report : null),
    ...(isWritten && { command: trialCommand('replay', prepared.folder), report: prepared.report }),
  }
  return { outcome: { summary: `${status}: ${message}`, cases: [cluster], warnings }, isWritten }
}

/** `isStrict`: what the configuration allows fails, too, but not a known issue of Kafka. */
export function strictVerdict(
  { verdict, findings }: Pick<TrialResult, 'verdict'> & { readonly findings: readonly Pick<Finding, 'status'>[] },
  isStrict: boolean,
): Verdict {
  return isStrict && findings.some(({ status }) => status === 'allowed') ? 'invalid' : verdict
}
