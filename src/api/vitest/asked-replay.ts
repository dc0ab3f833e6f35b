/** Runs the trial that `TRIAL_REPLAY` names in place of what a test would run. */
import { writeFileSync } from 'node:fs'
import type { Workload } from '../../../workloads/contract.ts'
import { isInspected } from '../../base/runtime/debugging.ts'
import { ExitCode, exitCodeOf } from '../../base/exit-code.ts'
import { maskedOutput } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import { findSource, findTarget, type ReplayTarget } from '../../campaign/replay/find-target.ts'
import { replayedFailure } from '../../campaign/replay/failing-trial.ts'
import { pastedNames } from '../../replay/pasted-names.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { OtherOptions, UnknownWorkload } from '../../replay/reproduction.ts'
import { reportFailure } from '../../replay/run-store/report-failure.ts'
import { REPLAY_VARIABLE, REQUEST_VARIABLE, type TestRequest } from '../../replay/test-command.ts'
import { shrinkWithConditions } from '../../trial/shrink-conditions.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { keepLine } from './keep-line.ts'
import { checkReplay, type ReplayInTest, replayTarget } from './replay-in-test.ts'
import { asService } from '../../../workloads/kinds.ts'
import { field } from '../../../reports/text/cause-lines.ts'
import { assumedBy } from '../../campaign/replay/replayed.ts'

/**
 * A trial of another workload changes nothing, so that a forgotten variable cannot skip the trials of a test.
 * @returns undefined if the variable names no trial of these workloads
 * @throws Error with the text of the failure
 */
export async function replayIfAsked(replaying: ReplayInTest): Promise<TrialResult | undefined> {
  const given = process.env[REPLAY_VARIABLE]
  if (!given) return undefined
  const { workloads, output } = replaying
  const [name = given] = pastedNames([given], 1).names
  const target = await targetOf(name, replaying)
  if (typeof target === 'string') {
    output.warn(`${REPLAY_VARIABLE} names a trial ${target}, so ${workloads[0]?.name} runs as usual`)
    return undefined
  }
  const request = JSON.parse(process.env[REQUEST_VARIABLE] ?? '{}') as Partial<TestRequest>
  const tell = (code: ExitCode): void => {
    // A test may run one workload with several definitions, so the worst result counts.
    if (request.resultFile !== undefined) writeFileSync(request.resultFile, `${code}\n`, { flag: 'a' })
  }
  let code: ExitCode | undefined
  try {
    if (request.shrinkBudget !== undefined) {
      const text = await shrunkText(target, request.shrinkBudget, replaying)
      if (text !== undefined) code = ExitCode.Invalid
      if (text !== undefined) throw new Error(text)
    }
    // Further runs would stop at the same breakpoints.
    const exact = replaying.exact === true || request.isExact === true || isInspected()
    const replayed = await replayTarget(target, { ...replaying, exact })
    const verdicts = { valid: ExitCode.Valid, invalid: ExitCode.Invalid, unknown: ExitCode.Unknown }
    code = replayed.divergence === undefined ? verdicts[replayed.verdict] : ExitCode.Determinism
    const result = await checkReplay(target, name, replayed, { ...replaying, isAsked: true })
    const token = target.kind === 'plan' ? target.reproduction.token : target.token
    const advice = `One trial proves little: run the test again without ${REPLAY_VARIABLE}.`
    output.print(
      [
        `PASS ${replayed.workload}  ${advice}`,
        ...field('assumed', ...assumedBy(replayed)),
        ...keepLine({ token }),
      ].join('\n'),
    )
    tell(ExitCode.Valid)
    return result
  } catch (error) {
    tell(code || exitCodeOf(error))
    throw error
  }
}

type OtherTrial = 'of another workload' | 'with other options'

async function targetOf(name: string, replaying: ReplayInTest): Promise<ReplayTarget | OtherTrial> {
  const { workloads, out, output, options } = replaying
  const warnings: string[] = []
  const warn = (sentence: string): void => void warnings.push(sentence)
  try {
    const target = await findTarget({ source: findSource(name, [out], warn), workloads, options }, warn, 'code')
    if (!(await isOf(target, workloads))) return 'of another workload'
    for (const sentence of warnings) output.warn(sentence)
    return target
  } catch (error) {
    if (error instanceof UnknownWorkload) return 'of another workload'
    if (error instanceof OtherOptions) return 'with other options'
    if (!(error instanceof TrialError)) throw error
    throw new TrialError(error.code, `${REPLAY_VARIABLE}: ${error.message} (${error.hint})`, error.hint)
  }
}

async function isOf(target: ReplayTarget, workloads: readonly Workload[]): Promise<boolean> {
  if (target.kind === 'library') return false
  if (target.kind === 'plan') return workloads.some(({ name }) => name === target.reproduction.plan.workload)
  const { readExperimentToken } = await import('../../stored/tokens/experiment-token.ts')
  return workloads.some(({ name }) => name === readExperimentToken(target.token).workload)
}

/** @returns undefined if the trial does not fail */
async function shrunkText(target: ReplayTarget, shrinkBudget: number, replaying: ReplayInTest) {
  if (target.kind !== 'plan') throw new TrialError('usage', 'a run of real processes cannot be shrunk further')
  const { out, test, signal, scope } = replaying
  const { workload } = target.reproduction
  asService(workload)?.setup?.allow(replaying.switches)
  const failed = await replayedFailure(target.reproduction)
  if (failed === undefined) return undefined
  const shrunk = await shrinkWithConditions(failed, { shrinkBudget, isInterrupted: () => signal?.aborted === true })
  const home = homeOf(workload, replaying.config, test)
  const { failure, write } = await reportFailure(shrunk, workload, { out, write: true, trace: true, home })
  write()
  await scope.attach(failure.report)
  return maskedOutput([failure.text, ...keepLine(failure)].join('\n'))
}
