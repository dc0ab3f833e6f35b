/** Replays one plan inside a test, and throws when the run does not show what the test expects. */
import { existsSync } from 'node:fs'
import type { Workload } from '../../workloads/contract.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { whereToLook } from '../replay/compare-run.ts'
import { correctedRule } from '../replay/corrected-rule.ts'
import { replayPin } from '../replay/replay-pin.ts'
import { homeOf, homeOutsideTests } from '../replay/reproduce-lines.ts'
import { findReproduction, type Reproduction } from '../replay/reproduction.ts'
import { findSeed, reproductionOfSeed } from '../run-store/find-seed.ts'
import { serviceOutputInError } from '../replay/service-output.ts'
import { runWhatIf } from '../replay/what-if.ts'
import { DEFAULT_OUT, prepareOut, prepareReport } from '../run-store/write-artifacts.ts'
import { terminalDigest } from '../../reports/text/terminal-digest.ts'
import { plainText } from '../base/plain-text.ts'
import { isExperimentToken, isToken } from '../base/token-form.ts'
import { besideClusterBugs } from '../trial/attribution/cluster-bugs.ts'
import { loadConfiguredWorkloads } from '../trial/input/load-config.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { notesOf, warningsOn } from '../trial/users/notes.ts'
import { withRealTimers } from './real-timers.ts'
import { unwritten } from './unwritten.ts'

/** What `replayToken` expects, and where it finds the workload. */
export interface ReplayOptions {
  /** `valid`, or the anomaly that the run must show. */
  readonly expect: string
  /**
   * Your own workloads. The built-in workloads are always available.
   * @default []
   */
  readonly workloads?: readonly Workload[]
  /** Path of a config file that defines further workloads. */
  readonly config?: string
  /**
   * As in `RunTrialsOptions`.
   * @default false
   */
  readonly failOnClusterBug?: boolean
  /**
   * Folder for the report of a run that fails.
   * @default 'reports/runs'
   */
  readonly out?: string
  /**
   * Run the plan only as written: its faults are not moved, and need not fire.
   * @default false
   */
  readonly exact?: boolean
  /** Ends the replay before its next run. */
  readonly signal?: AbortSignal
  /**
   * For a service with a `command`, as in `RunTrialsOptions`.
   * @default false
   */
  readonly isolate?: boolean
  /**
   * For a service with a `command`, as in `RunTrialsOptions`.
   * @default false
   */
  readonly allowRealServers?: boolean
}

/**
 * Runs the plan that a token, a `.trial.json` file or a run folder names. A workload of this package must give the
 * digests (hashes of the run) that this build recorded. Your own workload may have changed since the recording, and
 * must only be deterministic. With `expect: 'valid'` the pinned faults are then also injected at the points that the
 * code has now, and the replay passes only if they fired and nothing broke.
 * @throws Error when the run does not show what is expected or differs from the recorded run; TrialError for a bad
 * token
 * @example
 * ```ts
 * import { replayToken } from 'kafka-trial/vitest'
 *
 * await replayToken('lost-order.trial.json', { expect: 'valid', config: 'trial.config.ts' })
 * ```
 */
export function replayToken(tokenOrFile: string, options: ReplayOptions): Promise<TrialResult> {
  return withRealTimers(() => replay(tokenOrFile, options))
}

async function replay(tokenOrFile: string, options: ReplayOptions): Promise<TrialResult> {
  const workloads = await workloadsOf(options)
  const runCommand = async (token: string): Promise<TrialResult> =>
    (await import('./replay-command.ts')).replayCommand(token, workloads, options)
  if (isExperimentToken(tokenOrFile) && !existsSync(tokenOrFile)) return runCommand(tokenOrFile)
  const reproduction = await reproductionOf(tokenOrFile, workloads, options.out ?? DEFAULT_OUT)
  // A recording shows its anomaly whatever the code is now.
  if (reproduction.workload.command !== undefined && !isExact(options)) {
    if (reproduction.experiment !== undefined) return runCommand(reproduction.experiment)
    console.warn(`'${tokenOrFile}' is only a recording, and does not run your code: pin the token of the failure`)
  }
  return replaySimulated(reproduction, options)
}

const isExact = ({ exact, expect }: ReplayOptions): boolean => exact === true || expect !== 'valid'

async function replaySimulated(reproduction: Reproduction, options: ReplayOptions): Promise<TrialResult> {
  const { expect, out = DEFAULT_OUT } = options
  const { plan, workload } = reproduction
  const { run, likeness, pin } = await replayPin(reproduction, {
    home: homeOf(workload, options.config),
    anomaly: expect,
    isExact: isExact(options),
    signal: options.signal,
  })
  const { result } = run
  for (const line of warningsOn(workload.name, notesOf(result.results))) console.warn(plainText(line))
  const pinLines = (pin?.warnings ?? []).map(sentence => `\n  pin     ${sentence}`).join('')
  if (pinLines !== '' && pin?.failed === undefined) console.warn(`'${reproduction.name}':${pinLines}`)
  const { name, expectedEvents = 'another' } = reproduction
  if (likeness === 'unsteady') throw new Error(`two runs of '${name}' differ: ${await whereToLook(plan, workload)}`)
  if (likeness === 'diverged') {
    throw new Error(
      `the run differs from what '${name}' says: event digest ${result.digests.events}, expected ${expectedEvents}`,
    )
  }
  if (expect === 'valid' ? result.verdict === 'valid' : result.findings.some(({ anomaly }) => anomaly === expect))
    return result
  const beside = expect === 'valid' && options.failOnClusterBug !== true ? besideClusterBugs(result) : undefined
  const failure = (text: string): Error => new Error(text + serviceOutputInError(run))
  if (beside !== undefined) {
    console.warn(terminalDigest(run.model, '(not written)'))
    if (beside.verdict === 'valid') return result
    throw failure(`'${name}' is unknown, not valid: ${beside.reason}`)
  }
  if (run.finding === undefined) {
    const reason =
      result.results.find(({ verdict }) => verdict === 'unknown')?.reason ?? (await correctedRule(reproduction, result))
    throw failure(`'${name}' is ${result.verdict}, not ${expect}${reason === undefined ? '' : `: ${reason}`}`)
  }
  prepareOut(out)
  const home = run.home === 'test' ? await homeOutsideTests(workload) : run.home
  const { report, model, isKept, write } = prepareReport({ ...run, home }, out, { trace: true, isReplay: true })
  const whatIf = isKept ? undefined : await runWhatIf(run, workload)
  throw failure(`expected ${expect}\n${terminalDigest(model, report)}${pinLines}${unwritten(() => write(whatIf))}`)
}

function reproductionOf(name: string, workloads: readonly Workload[], out: string): Promise<Reproduction> {
  const seed = isToken(name) || existsSync(name) ? undefined : findSeed(name, [out], console.warn)
  if (seed === undefined) return findReproduction(name, workloads)
  console.warn(`seed ${name} replays only while '${out}' keeps it: pin its token or its plan file`)
  return reproductionOfSeed(seed, workloads, console.warn)
}

/**
 * All available workloads. A workload given as an object takes precedence over a workload of the same name in a config
 * file.
 */
async function workloadsOf({ workloads = [], config }: ReplayOptions): Promise<readonly Workload[]> {
  const given = [...WORKLOADS, ...workloads.filter(workload => !WORKLOADS.includes(workload))]
  const configured = config === undefined ? [] : await loadConfiguredWorkloads(config)
  return [...given, ...configured.filter(({ name }) => !given.some(other => other.name === name))]
}
