/** Replays one run inside a test, and throws when it does not show what the test expects. */
import type { Workload } from '../../../workloads/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { findSource, findTarget } from '../../campaign/replay/find-target.ts'
import { replay } from '../../campaign/replay/replay.ts'
import { type Replayed, type ReplaySettings, shows } from '../../campaign/replay/replayed.ts'
import { serviceOutputInError } from '../../replay/service-output.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { loadConfiguredWorkloads } from '../../trial/input/load-config.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { withRealTimers } from './real-timers.ts'
import { configForProcesses } from './test-config.ts'
import { TestOutput } from './test-output.ts'
import { isPortableSeed, isToken } from '../../base/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import { pastedNames } from '../../replay/pasted-names.ts'
import { shortened } from '../../plan/token/token.ts'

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
  /** For a token of `trial client`: its flags, such as `{ producer: 'python main.py producer', outage: '10s' }`. */
  readonly client?: Partial<Record<'producer' | 'consumer' | 'outage' | 'recovery', string>>
}

/**
 * Replays a token of any kind, a seed, a `.trial.json` file or a run folder. A workload of this package must give the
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
  return withRealTimers(() => replayInTest(nameIn(tokenOrFile), options))
}

/** @throws TrialError('usage') if the text names several runs */
function nameIn(text: string): string {
  const [name = text, ...others] = pastedNames([text], 1).names
  if (others.length === 0) return name
  throw new TrialError('usage', `the text names ${others.length + 1} runs`, 'call replayToken once for each')
}

async function replayInTest(name: string, options: ReplayOptions): Promise<TrialResult> {
  const { expect, signal, out = DEFAULT_OUT } = options
  const output = new TestOutput()
  const workloads = await workloadsOf(options)
  const source = findSource(name, [out], output.warn)
  if (source !== name && !isPortableSeed(name)) {
    const what = typeof source === 'string' ? 'run' : 'seed'
    output.warn(`${what} ${name} replays only while '${out}' keeps it: pin its token or its plan file`)
  }
  const isExact = options.exact === true || expect !== 'valid'
  // A recording shows its anomaly whatever the code is now, so it cannot test a fix.
  const target = await findTarget({ source, workloads }, output.warn, isExact ? 'recording' : 'code')
  const config = target.kind === 'service' ? await configForProcesses(options.config) : undefined
  const failOnClusterBug = options.failOnClusterBug === true || expect !== 'valid'
  const settings: ReplaySettings = {
    ...options,
    workloads,
    out,
    isExact,
    detail: 'report and trace',
    switches: readSwitches({ ...options, failOnClusterBug }, config),
    configFile: options.config,
    programs: options.client ?? {},
  }
  const replayed = await replay(target, settings, output)
  if (target.kind === 'plan')
    return check(isToken(name) ? shortened(name) : target.reproduction.name, replayed, expect, output)
  if (replayed.failures.length === 0) signal?.throwIfAborted()
  return check(target.token, replayed, expect, output)
}

/** @throws Error unless the replay shows what is expected */
async function check(name: string, replayed: Replayed, expect: string, output: TestOutput): Promise<TrialResult> {
  const { verdict, result, run, pin, likeness, divergence, excusesClusterBug } = replayed
  for (const line of replayed.warnings) output.warn(line)
  const pinLines = (pin?.warnings ?? []).map(sentence => `  pin     ${sentence}`)
  if (pinLines.length > 0 && pin?.failed === undefined) output.warn([`'${name}':`, ...pinLines].join('\n'))
  if (likeness === 'unsteady') throw new Error(`two runs of '${name}' differ: ${divergence}`)
  if (likeness === 'diverged') throw new Error(`the run differs from what '${name}' says: ${divergence}`)
  const texts = replayed.failures.map(({ text }) => text)
  if (excusesClusterBug) for (const text of texts) output.warn(text)
  if (result !== undefined && shows(replayed, expect)) return result
  await replayed.pendingReport?.write()
  const error = (...lines: string[]): Error =>
    new Error([...lines, ...output.errors].join('\n') + (run === undefined ? '' : serviceOutputInError(run)))
  if (texts.length > 0 && !excusesClusterBug) throw error(`expected ${expect}`, ...texts, ...pinLines)
  const reason = verdict === 'unknown' ? replayed.reason : replayed.versionNote
  throw error([`'${name}' is ${verdict}, not ${expect}`, reason].filter(Boolean).join(': '), ...output.lines)
}

/**
 * All available workloads. A workload given as an object takes precedence over any other of the same name.
 */
async function workloadsOf({ workloads = [], config }: ReplayOptions): Promise<readonly Workload[]> {
  const given = [...workloads, ...BUILT_IN_WORKLOADS.filter(({ name }) => !workloads.some(own => own.name === name))]
  const configured = config === undefined ? [] : await loadConfiguredWorkloads(config)
  return [...given, ...configured.filter(({ name }) => !given.some(other => other.name === name))]
}
