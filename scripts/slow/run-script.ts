/** Runs a slow check that is a script of package.json. Several may run at the same time. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { timeSpan } from '../../src/base/text/words.ts'
import type { Check } from './checks.ts'
import { type Step, succeeds } from './run-step.ts'

const LIMIT_MS = 2 * 3_600_000

/** The system adds up the time of all children of a process, so each script gets a shell that has no other child. */
const MEASURED = '"$@" > "$0/output" 2>&1; code=$?; times > "$0/times"; exit $code'

/** The second line of `times` has the user and system time of the children, such as `1m2.5s 0m0.3s`. */
function secondsOfChildren(times: string): number {
  const parts = [...times.split('\n')[1]!.matchAll(/(\d+)m([\d.]+)s/g)]
  return parts.reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0)
}

/**
 * Buffers the output until the script exits, so that the lines of concurrent scripts are not interleaved.
 * @param limitMs a script that hangs would otherwise keep all test files from their turns
 */
export async function runScript(
  { name, script, hasNewSeed }: Check,
  step: Omit<Step, 'checks'>,
  limitMs = LIMIT_MS,
): Promise<void> {
  const seed = hasNewSeed ? { TEST_SEED: step.env['TEST_SEED'] ?? String(Math.floor(Date.now() / 1000)) } : {}
  const command = ['npm', 'run', '--silent', script![0]!, '--', ...script!.slice(1)]
  const line = [...Object.entries(seed).map(entry => entry.join('=')), ...command].join(' ')
  const folder = mkdtempSync(join(tmpdir(), 'slow-check-'))
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8')
  console.log(`== ${name} has begun, and writes to ${join(folder, 'output')}`)
  const began = performance.now()
  const limit = AbortSignal.timeout(limitMs)
  try {
    const env = { ...step.env, ...seed }
    const killSignal = AbortSignal.any([step.killSignal, limit])
    const hasPassed = await succeeds(['sh', '-c', MEASURED, folder, ...command], { ...step, env, killSignal })
    const wallSeconds = (performance.now() - began) / 1000
    console.log(`== ${name}: ${line}\n${read('output')}`)
    if (limit.aborted) console.log(`${name} was killed after ${timeSpan(limitMs)}`)
    if (step.signal.aborted) return
    if (!hasPassed) return step.onResult(name, { hasPassed })
    step.onResult(name, { hasPassed, cost: { processorSeconds: secondsOfChildren(read('times')), wallSeconds } })
  } finally {
    rmSync(folder, { recursive: true })
  }
}
