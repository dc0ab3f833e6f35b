/** Replays one run inside a test, and throws when it does not show what the test expects. */
import type { Workload } from '../../../workloads/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { TrialError } from '../../base/trial-error.ts'
import { pastedNames } from '../../replay/pasted-names.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { loadConfiguredWorkloads } from '../../trial/input/load-config.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { replayIfAsked } from './asked-replay.ts'
import { callingTest } from './calling-test.ts'
import { withRealTimers } from './real-timers.ts'
import { type ReplayInTest, replayNamed } from './replay-in-test.ts'
import type { ReplayOptions } from './replay-options.ts'
import { TestOutput, throwWithHint } from './test-output.ts'
import { withinTest } from './vitest-tests.ts'

/**
 * Replays a token of any kind, a seed, a `.trial.json` file or a run folder. A workload of this package must give the
 * digests (hashes of the run) that this build recorded. Your own workload may have changed since the recording, and
 * must only be deterministic. With `expect: 'valid'` its faults are then also injected at the points that the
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
  return replayTokenIn(globalThis, tokenOrFile, options)
}

/** @param realm the global object of the test */
export function replayTokenIn(realm: object, tokenOrFile: string, options: ReplayOptions): Promise<TrialResult> {
  const test = callingTest(realm)
  return withinTest(scope =>
    withRealTimers(async () => {
      const name = nameIn(tokenOrFile)
      const { workloads: own = [], config, out = DEFAULT_OUT, expect } = options
      const replaying: ReplayInTest = {
        ...options,
        workloads: await workloadsOf(options),
        config,
        out,
        switches: options,
        signal: scope.signalWith(options.signal),
        test: own.length > 0 ? test : undefined,
        scope,
        output: new TestOutput(),
      }
      const asked = own.length > 0 && expect === 'valid' && (await replayIfAsked({ ...replaying, workloads: own }))
      return asked || replayNamed(name, replaying)
    }),
  ).catch(throwWithHint)
}

/** @throws TrialError('usage') if the text names several runs */
function nameIn(text: string): string {
  const [name = text, ...others] = pastedNames([text], 1).names
  if (others.length === 0) return name
  throw new TrialError('usage', `the text names ${others.length + 1} runs`, 'call replayToken once for each')
}

/**
 * All available workloads. A workload given as an object takes precedence over any other of the same name.
 */
export async function workloadsOf({
  workloads = [],
  config,
}: Pick<ReplayOptions, 'workloads' | 'config'>): Promise<readonly Workload[]> {
  const given = [...workloads, ...BUILT_IN_WORKLOADS.filter(({ name }) => !workloads.some(own => own.name === name))]
  const configured = config === undefined ? [] : await loadConfiguredWorkloads(config)
  return [...given, ...configured.filter(({ name }) => !given.some(other => other.name === name))]
}
