/** Replays one run for `replayToken`, `regressions` and `TRIAL_REPLAY`, and throws unless it shows what is expected. */
import { plainText } from '../../base/text/plain-text.ts'
import type { TestCase } from '../../../reports/report-model.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { isPortableSeed, isToken } from '../../base/names/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { GivenOptions } from '../../campaign/replay/find-origin.ts'
import { findSource, findTarget, type ReplayTarget } from '../../campaign/replay/find-target.ts'
import { replay } from '../../campaign/replay/replay.ts'
import { type Replayed, shows } from '../../campaign/replay/replayed.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import type { Switches } from '../../config/switches.ts'
import { shortened } from '../../stored/tokens/token.ts'
import { serviceOutputInError } from '../../replay/service-output.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { keepLine } from './keep-line.ts'
import type { ReplayOptions } from './replay-options.ts'
import { configForProcesses } from './test-config.ts'
import type { TestOutput } from './test-output.ts'
import type { TestScope } from './vitest-tests.ts'

export interface ReplayInTest extends Pick<ReplayOptions, 'expect' | 'exact' | 'client'> {
  readonly workloads: readonly Workload[]
  readonly config: string | undefined
  readonly out: string
  readonly switches: Switches
  readonly signal: AbortSignal | undefined
  /** Set if the test defines the workloads. */
  readonly test: TestCase | undefined
  /** Those of the `runTrials` that replays. */
  readonly options?: GivenOptions
  readonly scope: TestScope
  readonly output: TestOutput
}

const isExact = ({ exact, expect }: ReplayInTest): boolean => exact === true || expect !== 'valid'

/** @param isRegression the run is kept to guard against a bug */
export async function replayNamed(name: string, replaying: ReplayInTest, isRegression = false): Promise<TrialResult> {
  const { workloads, out, output, options } = replaying
  const source = findSource(name, [out], output.warn)
  if (source !== name && !isPortableSeed(name)) {
    const what = typeof source === 'string' ? 'run' : 'seed'
    output.warn(`${what} ${name} replays only while '${out}' has it: keep its token instead`)
  }
  // A recording shows its anomaly whatever the code is now, so it cannot test a fix.
  const target = await findTarget(
    { source, workloads, options },
    output.warn,
    isExact(replaying) ? 'recording' : 'code',
  )
  if (isRegression && target.kind === 'plan' && target.reproduction.isOtherTrial === true) throw uselessSeed(name)
  const replayed = await replayTarget(target, replaying)
  return checkReplay(target, name, replayed, { ...replaying, isKept: source === name })
}

function uselessSeed(seed: string): TrialError {
  const hint =
    'keep a token instead: with the code that failed, run this test and copy its line `keep`; or remove the seed'
  // Test runners print only the message.
  const sentence = `seed ${seed} in \`regressions\` no longer generates its trial, so it guards nothing (${hint})`
  return new TrialError('usage', sentence, hint)
}

export async function replayTarget(target: ReplayTarget, replaying: ReplayInTest): Promise<Replayed> {
  const { expect, workloads, out, signal, test, switches, output } = replaying
  const config = target.kind === 'service' ? await configForProcesses(replaying.config) : undefined
  const failOnClusterBug = switches.failOnClusterBug === true || expect !== 'valid'
  const settings = {
    expect,
    workloads,
    out,
    signal,
    test,
    isExact: isExact(replaying),
    detail: 'report and trace',
    switches: readSwitches({ ...switches, failOnClusterBug }, config),
    configFile: replaying.config,
    programs: replaying.client ?? {},
  } as const
  const replayed = await replay(target, settings, output)
  if (target.kind !== 'plan' && replayed.failures.length === 0) signal?.throwIfAborted()
  return replayed
}

/**
 * `isKept`: the test has the token or the file of this run. `isAsked`: the user has named the run, and not the test.
 * @throws Error unless the replay shows what is expected
 */
export async function checkReplay(
  target: ReplayTarget,
  given: string,
  replayed: Replayed,
  { expect, output, scope, isKept, isAsked }: ReplayInTest & { readonly isKept?: boolean; readonly isAsked?: boolean },
): Promise<TrialResult> {
  const { verdict, result, run, pin, likeness, divergence, excusesClusterBug, failures } = replayed
  const name = target.kind !== 'plan' ? target.token : isToken(given) ? shortened(given) : target.reproduction.name
  for (const line of replayed.warnings) output.warn(line)
  const pinLines = (pin?.warnings ?? []).map(sentence => `  token   ${sentence}`)
  if (pinLines.length > 0 && pin?.failed === undefined) output.warn([`'${name}':`, ...pinLines].join('\n'))
  if (likeness === 'unsteady') throw new Error(`two runs of '${name}' differ: ${divergence}`)
  if (likeness === 'diverged') throw new Error(`the run differs from what '${name}' says: ${divergence}`)
  if (excusesClusterBug) for (const { text } of failures) output.warn(text)
  if (result !== undefined && shows(replayed, expect)) return result
  await replayed.pendingReport?.write()
  const error = (...lines: string[]): Error =>
    new Error(plainText([...lines, ...output.errors].join('\n')) + (run === undefined ? '' : serviceOutputInError(run)))
  if (failures.length > 0 && !excusesClusterBug) {
    await scope.attach(failures[0]!.report)
    const texts = failures.flatMap(failure => [failure.text, ...(isKept ? [] : keepLine(failure))])
    throw error(...(isAsked ? [] : [`This replay was expected to be ${expect}.`]), ...texts, ...pinLines)
  }
  const reason = [verdict === 'unknown' && replayed.reason, replayed.versionNote].filter(Boolean).join('; ')
  throw error([`'${name}' is ${verdict}, not ${expect}`, reason].filter(Boolean).join(': '), ...output.lines)
}
