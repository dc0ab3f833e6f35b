/** Installs what slow checks need, and runs test files. */
import { spawn, spawnSync, type StdioOptions } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { availableParallelism, devNull } from 'node:os'
import { DEADLINE } from '../../test/setup/deadline.ts'
import { TIMES_FILE } from '../../test/setup/processor-time.ts'
import type { Check, Need } from './checks.ts'
import type { Message } from './reporter.ts'
import type { Result } from './table.ts'

/** Tests spend some of their time waiting for processes. */
export const WORKERS = Number(process.env['VITEST_MAX_WORKERS'] ?? Math.ceil(availableParallelism() * 1.5))

export interface Step {
  readonly checks: readonly Check[]
  readonly env: NodeJS.ProcessEnv
  readonly deadline: number
  readonly signal: AbortSignal
  /** Ends a program that does not react to `signal`. */
  readonly killSignal: AbortSignal
  readonly onResult: (name: string, result: Result) => void
}

/** @returns the variables with which a check finds these tools, or undefined if one could not be installed */
export function install(needs: readonly Need[]): NodeJS.ProcessEnv | undefined {
  const lines = [
    'give_up() { echo "error: $*" >&2; exit 1; }',
    '. .ci/tools.sh',
    ...needs.map(need => `need_${need} >&2`),
    'node -p "JSON.stringify(process.env)"',
  ]
  const { status, stdout } = spawnSync('sh', ['-c', lines.join('\n')], { stdio: ['ignore', 'pipe', 2] })
  // With `CI`, Vitest refuses `it.only` and writes no snapshots.
  return status === 0 ? { ...(JSON.parse(stdout.toString()) as NodeJS.ProcessEnv), CI: 'true' } : undefined
}

/** @returns whether the program has ended with 0 */
export async function succeeds(
  [program, ...args]: readonly string[],
  { env, signal, killSignal }: Pick<Step, 'env' | 'signal' | 'killSignal'>,
  onMessage?: (message: Message) => void,
): Promise<boolean> {
  const stdio: StdioOptions = onMessage === undefined ? ['ignore', 1, 2] : ['ignore', 1, 2, 'ipc']
  // npm passes no signal on through its shell, so the program gets a process group, which is interrupted as a whole.
  const child = spawn(program!, args, { env, stdio, detached: true })
  const listeners = [
    addAbortListener(signal, () => process.kill(-child.pid!, 'SIGINT')),
    addAbortListener(killSignal, () => process.kill(-child.pid!, 'SIGKILL')),
  ]
  child.once('exit', () => listeners.forEach(listener => listener[Symbol.dispose]()))
  child.on('message', message => signal.aborted || onMessage!(message as Message))
  const [code] = await once(child, 'close')
  return code === 0
}

/** @returns whether Vitest has ended with 0 */
export function runTests(step: Step): Promise<boolean> {
  const files = step.checks.map(({ name }) => name)
  console.log(`== the slow tests of ${files.length === 1 ? files[0] : `${files.length} files`}`)
  const reporters = ['minimal', './scripts/slow/reporter.ts'].map(name => `--reporter=${name}`)
  const vitest = ['node', 'node_modules/vitest/vitest.mjs', 'run', '--project=long', `--maxWorkers=${WORKERS}`]
  // The runner measures only if it has a file for the times.
  const env = { ...step.env, TEST_TIMES: TIMES_FILE ?? devNull, [DEADLINE]: String(step.deadline) }
  return succeeds([...vitest, ...reporters, ...files], { ...step, env }, ({ file, result }) => {
    if (files.includes(file)) step.onResult(file, result)
  })
}
