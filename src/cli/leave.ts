/**
 * Ends the process when a command is done, or when code of the user has thrown outside of it. Timers and connections
 * that a config file has left open must not keep the process running.
 */
import { flushOutput, releaseStandardOutput } from '../base/files/descriptors.ts'
import { thrownAt } from '../../workloads/user/scripts/thrown-at.ts'
import { isStartedByUser } from '../replay/shell-command.ts'
import { TrialError } from '../base/trial-error.ts'
import { ExitCode } from '../base/exit-code.ts'
import { CliOutput } from './output.ts'

export async function leave(): Promise<void> {
  // Tests and scripts run several commands in one process, which must go on after each of them.
  if (!isStartedByUser()) return releaseStandardOutput()
  await flushOutput()
  process.exit()
}

/**
 * Reports errors that are thrown outside of the command, by a timer or a promise of the config file. Without this
 * handler Node would exit with 1, the code for a broken guarantee of Kafka.
 */
export function reportStrayErrors(): void {
  if (process.listenerCount('uncaughtException') > 0) return
  process.on('uncaughtException', error => {
    const place = thrownAt(error)
    const mistake = new TrialError(
      'config',
      `your code threw an error that nothing caught: ${error instanceof Error ? error.message : String(error)} ` +
        `(${place})`,
      'look for a timer, or a promise without `await`, in the config file and what it imports',
    )
    new CliOutput().error(place === undefined ? error : mistake, process.argv.includes('--verbose'))
    process.exitCode = place === undefined ? ExitCode.Internal : ExitCode.Usage
    void flushOutput().then(() => process.exit())
  })
}
