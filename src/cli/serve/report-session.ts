/** Tells how a session was judged, and writes its report. */
import { isOfClientRule } from '../../../checkers/clients/client-causes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { served } from '../../../workloads/served.ts'
import { describeRun } from '../../replay/failure-report.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { prepareReport } from '../../run-store/write-artifacts.ts'
import type { Plan } from '../../plan/plan.ts'
import type { LimitedTrace } from '../../trace/limited-trace.ts'
import { sizeOf } from '../../trial/shrink-failure.ts'
import { type TrialResult, whyUnknown } from '../../trial/trial-result.ts'
import { decidingVerdict } from '../cluster-bug-option.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import type { ServeRequest } from './serve-request.ts'
import { count } from '../../base/words.ts'
import { printVerdict } from '../print-failure.ts'

interface Session {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: LimitedTrace
}

const MAX_LINES = 8
const SCOPE = 'this verdict is about the cluster, not your service: what it did with its records was not checked'

export interface Reported {
  /** The exit code for the verdict. */
  readonly verdict: ExitCode
  /** False: the report could not be written, for example because the disk is full. */
  readonly isWritten: boolean
}

export function reportSession(
  { plan, result, trace }: Session,
  { out, isStrict, failsOnClusterBug }: ServeRequest,
  output: CliOutput,
): Reported {
  const size = sizeOf(plan, result.virtualUs)
  const run = describeRun(
    {
      plan,
      token: undefined,
      before: size,
      after: size,
      executions: 0,
      cutShort: false,
      remaining: [],
      home: 'package',
      // What the configuration allows is a failure only if the user says so.
      choose: findings =>
        findings.find(({ status, isClusterBug }) =>
          status === 'bad' ? isClusterBug !== true : isStrict && status === 'allowed',
        ),
    },
    served,
    result,
    trace.kept,
  )
  // The trace of a session in which nothing broke is not worth its place: `trial trace` runs the session again.
  const prepared = prepareReport(run, out, { trace: run.finding !== undefined && !trace.isFull })
  const { verdict, findings, history } = result
  const answered = history.filter(({ type, drain }) => type === 'ok' && drain !== true).length
  if (run.finding !== undefined) printVerdict(prepared.model, prepared.report, output)
  else if (verdict === 'unknown') output.line(`unknown: ${whyUnknown(result)}`)
  else
    output.note(
      `${verdict}: ${answered === 0 ? 'no client wrote or read' : `${count(answered, 'operation')} of clients`}`,
    )
  const deciding = decidingVerdict(result, failsOnClusterBug, output)
  // Its cause says that the client is at fault.
  if (run.finding?.causes?.some(isOfClientRule) !== true) output.note(SCOPE)
  const attributed = findings.filter(({ status }) => status !== 'bad')
  const others = attributed.filter(finding => finding !== run.finding)
  for (const { status, anomaly, title } of others.slice(0, MAX_LINES)) output.line(`  ${status}: ${anomaly}: ${title}`)
  if (others.length > MAX_LINES) output.line(`  and ${others.length - MAX_LINES} more, in the report`)
  const isWritten = output.attempt(() => prepared.write())
  if (isWritten && trace.isFull)
    output.note(`the report has only what clients did; with all messages: ${trialCommand('replay', prepared.folder)}`)
  if (isWritten && run.finding === undefined) output.note(`report ${prepared.report}`)
  return { verdict: exitCodeOf({ verdict: deciding, findings }, isStrict), isWritten }
}

/** `isStrict`: what the configuration allows fails, too, but not a known issue of Kafka. */
export function exitCodeOf(
  { verdict, findings }: Pick<TrialResult, 'verdict'> & { readonly findings: readonly Pick<Finding, 'status'>[] },
  isStrict: boolean,
): ExitCode {
  if (verdict === 'invalid' || (isStrict && findings.some(({ status }) => status === 'allowed')))
    return ExitCode.Invalid
  return verdict === 'unknown' ? ExitCode.Unknown : ExitCode.Valid
}
