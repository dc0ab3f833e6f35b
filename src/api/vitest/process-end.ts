/**
 * Names the running trial if the test's process dies, as it does when its heap is used up. No thread of a process
 * outlives that, so another process waits for the end of a pipe, and prints the last line that it has read.
 */
import { spawn } from 'node:child_process'

const PRINT_LAST_LINE = `let last = ''
require('node:readline').createInterface(process.stdin)
  .on('line', line => (last = line))
  .on('close', () => last && console.error(last))`

/** The argument of `begins` names what runs from now on: `seed 1ahsgm9eub of wallet`. */
export function watchProcessEnd(): { begins(trial: string): void; end(): void } {
  const env = { ...process.env, NODE_OPTIONS: '' }
  const child = spawn(process.execPath, ['--eval', PRINT_LAST_LINE], { env, stdio: ['pipe', 'ignore', 'inherit'] })
  // The trials do not need that process.
  for (const one of [child, child.stdin]) one?.on('error', () => {})
  child.unref()
  return {
    begins: trial => void child.stdin?.write(`error: the test's process has ended during ${trial}\n`),
    end: () => void child.stdin?.end('\n'),
  }
}
