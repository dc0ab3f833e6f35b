/**
 * Handles Ctrl-C, SIGTERM and SIGHUP: after the first signal the running trials finish and results are written; the
 * second signal ends the process at once.
 */
import { closeSync, openSync } from 'node:fs'
import { devNull } from 'node:os'
import { ExitCode } from '../base/exit-code.ts'
import type { CliOutput } from './output.ts'

/**
 * A second signal within this time belongs to the same Ctrl-C: the terminal signals all of its processes, and npx or
 * `--watch` passes its signal on.
 */
export const SAME_KEY_MS = 500

export interface Interrupt {
  readonly signal: AbortSignal
  /** Undefined until the first signal. */
  readonly code: ExitCode | undefined
  done(): void
}

/** At its exit Node restores the modes of the terminal, and aborts with a core dump if the terminal is gone. */
function leaveTerminal(): void {
  for (const descriptor of [0, 1, 2]) {
    closeSync(descriptor)
    openSync(devNull, 'r+')
  }
}

/** `note`: printed after the first signal; empty: nothing is printed. */
export function onInterrupt(
  output: CliOutput,
  note = 'interrupted: finishing the trials that run; once more to stop at once',
): Interrupt {
  const controller = new AbortController()
  let code: ExitCode | undefined
  let stoppedAt = 0
  const stop = (which: ExitCode) => (): void => {
    if (which === ExitCode.HungUp) process.off('exit', leaveTerminal).on('exit', leaveTerminal)
    // When a terminal closes, both the shell and the system may send SIGHUP, and nobody has asked to skip the cleanup.
    if (code !== undefined && (which === ExitCode.HungUp || Date.now() - stoppedAt < SAME_KEY_MS)) return
    if (code !== undefined) process.exit(which)
    code = which
    stoppedAt = Date.now()
    if (note !== '') output.note(note)
    controller.abort()
  }
  const interrupt = stop(ExitCode.Interrupted)
  const terminate = stop(ExitCode.Terminated)
  const hangUp = stop(ExitCode.HungUp)
  process.on('SIGHUP', hangUp)
  process.on('SIGINT', interrupt)
  process.on('SIGTERM', terminate)
  return {
    signal: controller.signal,
    get code() {
      return code
    },
    done() {
      process.off('SIGHUP', hangUp)
      process.off('SIGINT', interrupt)
      process.off('SIGTERM', terminate)
    },
  }
}
