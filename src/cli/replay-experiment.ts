/** `trial replay r1-...`: runs the failing experiment of a service with a `command` again, with real processes. */
import { ExitCode } from '../base/exit-code.ts'
import { TrialError } from '../base/trial-error.ts'
import { experimentText } from '../plan/sweep/experiment.ts'
import { readExperimentToken } from '../subjects/process/experiment-token.ts'
import { correctionNotes } from '../trial/released/corrections.ts'
import { warningsOn } from '../trial/users/notes.ts'
import { placeLines } from '../trial/users/place-counts.ts'
import type { CommonFlags } from './command-context.ts'
import { onInterrupt } from './interrupt.ts'
import type { IsolationFlags } from './isolation-flags.ts'
import { loadWorkloads } from './load-workloads.ts'
import type { CliOutput } from './output.ts'
import { printFailure } from './print-failure.ts'
import { replayExperiment } from '../subjects/process/campaign/replay-experiment.ts'

interface Flags extends CommonFlags, IsolationFlags {
  readonly out: string
  readonly report: boolean
  readonly trace: string
}

const NEED_RECORDING = {
  mend: 'fix',
  exact: 'exact',
  write: 'write',
  until: 'until',
  step: 'step',
  whatIf: 'what-if',
  markdown: 'markdown',
}

export async function replayExperimentToken(token: string, flags: Flags, output: CliOutput): Promise<ExitCode> {
  const pinned = readExperimentToken(token)
  const { workload: name, anomaly } = pinned
  for (const [field, flag] of Object.entries(NEED_RECORDING))
    if (Reflect.get(flags, field) !== undefined)
      throw new TrialError(
        'usage',
        `--${flag} needs a recording, and this token starts real processes`,
        'give the folder of the report',
      )
  const { workloads, file, config } = await loadWorkloads(flags)
  const workload = flags.ownService?.workload ?? workloads.find(one => one.name === name)
  if (workload?.command === undefined)
    throw new TrialError(
      'config',
      `no service '${name}' with a \`command\` is known here`,
      'give --config the file that defines it, or add its flags and -- COMMAND',
    )
  const interrupt = onInterrupt(output, 'interrupted: stopping the processes')
  const { verdict, reason, reported, pass, notes, sideEffects } = await replayExperiment(
    workload,
    pinned,
    {
      signal: interrupt.signal,
      out: flags.out,
      writesReports: flags.report,
      keepsTraces: flags.trace !== 'off',
      config,
      configFile: file,
      words: flags.ownService?.words,
      isolate: flags.isolate,
      allowRealServers: flags.allowRealServers,
    },
    output,
  ).finally(() => interrupt.done())
  if (interrupt.code !== undefined) return interrupt.code
  if (reported !== undefined) {
    printFailure(reported, output)
    return ExitCode.Invalid
  }
  if (sideEffects !== undefined) for (const line of placeLines(sideEffects)) output.note(line)
  for (const line of warningsOn(name, notes)) output.line(output.style('yellow', line))
  if (verdict === 'unknown') {
    output.line(`unknown: ${reason}`)
    return ExitCode.Unknown
  }
  const tried =
    pass!.tried
      .filter(({ isInjected }) => isInjected)
      .map(({ round }) => round)
      .join('; ') || experimentText([])
  for (const note of correctionNotes(anomaly)) output.note(note)
  output.line(`valid: '${tried}' did not lead to ${anomaly} in this run`)
  return ExitCode.Valid
}
