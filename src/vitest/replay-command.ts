/** Replays the pin of a `command` service inside a test: starts its current code, and injects the pinned faults. */
import type { Workload } from '../../workloads/contract.ts'
import { homeOutsideTests } from '../replay/reproduce-lines.ts'
import { workloadNamed } from '../replay/reproduction.ts'
import { DEFAULT_OUT } from '../run-store/write-artifacts.ts'
import { TrialError } from '../base/trial-error.ts'
import { replayExperiment } from '../subjects/process/campaign/replay-experiment.ts'
import { readExperimentToken } from '../subjects/process/experiment-token.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { warningsOn } from '../trial/users/notes.ts'
import type { ReplayOptions } from './replay-token.ts'
import { TestOutput } from './test-output.ts'
import { configForProcesses } from './test-config.ts'

/** @returns the result of the last run. @throws Error when the runs do not show what is expected */
export async function replayCommand(
  token: string,
  workloads: readonly Workload[],
  options: ReplayOptions,
): Promise<TrialResult> {
  const { expect, signal, config, isolate, allowRealServers, out = DEFAULT_OUT } = options
  signal?.throwIfAborted()
  const pinned = readExperimentToken(token)
  const workload = workloadNamed(pinned.workload, workloads)
  if (workload.command === undefined)
    throw new TrialError(
      'config',
      `this pin starts a \`command\`, and '${workload.name}' has none`,
      'pin a new failure',
    )
  const home = config === undefined ? await homeOutsideTests(workload) : { config }
  const output = new TestOutput()
  let result: TrialResult | undefined
  const { verdict, reason, reported, notes } = await replayExperiment(
    workload,
    pinned,
    {
      out,
      isolate,
      allowRealServers,
      ...(signal && { signal }),
      config: await configForProcesses(config),
      configFile: typeof home === 'string' ? undefined : home.config,
      failsOnClusterBug: options.failOnClusterBug === true,
      onResult: last => (result = last),
    },
    output,
  )
  if (reported === undefined) signal?.throwIfAborted()
  for (const line of warningsOn(workload.name, notes)) output.warn(line)
  const isExpected = expect === 'valid' ? verdict === 'valid' : result?.findings.some(one => one.anomaly === expect)
  if (isExpected === true && result !== undefined) return result
  const lines =
    reported === undefined
      ? [`'${token}' is ${verdict}, not ${expect}${reason === undefined ? '' : `: ${reason}`}`, ...output.lines]
      : [`expected ${expect}`, reported.text]
  throw new Error([...lines, ...output.errors].join('\n'))
}
