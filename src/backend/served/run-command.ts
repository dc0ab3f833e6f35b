/** Runs the command that uses a served cluster, such as a test suite. Its input and output are those of `trial`. */
import { spawn, type SpawnOptions } from 'node:child_process'
import { constants } from 'node:os'
import { TrialError } from '../../base/trial-error.ts'
import { windowsCommandLine } from './windows-command.ts'

export interface CommandEnd {
  /** The exit code. As in a shell, it is 128 plus the signal number if a signal ended the command. */
  readonly code: number
  readonly signal: NodeJS.Signals | undefined
}

/** These signals are forwarded to the command, except SIGINT on a terminal, which delivers it directly. */
const PASSED_ON: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP']
const SIGNALLED = 128

/**
 * Resolves when the command has ended.
 * @throws TrialError('usage') when it cannot be started
 */
export function runCommand(
  [program = '', ...args]: readonly string[],
  environment: Readonly<Record<string, string>>,
  printsTo: 'stdout' | 'stderr' = 'stdout',
): Promise<CommandEnd> {
  const options: SpawnOptions = {
    stdio: [0, printsTo === 'stdout' ? 1 : 2, 2],
    env: { ...process.env, ...environment },
  }
  // On Windows, commands such as `npm` are scripts, which only a shell starts.
  const child =
    process.platform === 'win32'
      ? spawn(windowsCommandLine([program, ...args]), { ...options, shell: true })
      : spawn(program, args, options)
  const handlers = PASSED_ON.filter(signal => signal !== 'SIGINT' || process.stdin.isTTY !== true).map(
    signal => [signal, (): void => void child.kill(signal)] as const,
  )
  const end = (): void => void child.kill()
  for (const [signal, pass] of handlers) process.on(signal, pass)
  process.on('exit', end)
  return new Promise<CommandEnd>((resolve, reject) => {
    child.on('error', (error: NodeJS.ErrnoException) =>
      reject(
        new TrialError(
          'usage',
          error.code === 'ENOENT' ? `there is no command '${program}'` : `cannot start '${program}': ${error.message}`,
          'what follows -- is started as it is; for a line of shell write -- sh -c "..."',
        ),
      ),
    )
    child.on('exit', (code, signal) =>
      resolve({
        code: signal === null ? (code ?? 1) : SIGNALLED + constants.signals[signal],
        signal: signal ?? undefined,
      }),
    )
  }).finally(() => {
    for (const [signal, pass] of handlers) process.off(signal, pass)
    process.off('exit', end)
  })
}
