/** Runs Porcupine through the Go program in `test/e2e/porcupine`. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { Verdict } from '../../checkers/contract.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import type { History, Json } from '../../src/history/operation.ts'
import type { HistoryKind } from './history-kinds.ts'

export interface TimedVerdict {
  readonly verdict: Verdict
  /** Processor time of all threads for the check alone. */
  readonly cpuMs: number
}

const PROGRAM = join(PACKAGE, 'test/e2e/porcupine')

/** `execFileSync` would throw if the program reached its limit before it had read all input. */
function runGo(words: readonly string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync('go', words, { cwd: PROGRAM, input, encoding: 'utf8' })
  if (status !== 0) throw new Error(`Porcupine did not run: ${stderr ?? 'Go is not installed'}`)
  return stdout
}

/** The folder of Porcupine's Go module, which also has its tests and their data. */
export const porcupineFolder = (): string =>
  (JSON.parse(runGo(['mod', 'download', '-json', 'github.com/anishathalye/porcupine'])) as { Dir: string }).Dir

/**
 * Checks the histories in one new process. The first one that needs more than `limitSeconds` of processor time is
 * unknown, and those after it get no answer.
 */
export function askPorcupine(
  kind: HistoryKind,
  histories: readonly History[],
  independent: boolean,
  limitSeconds: number,
): readonly TimedVerdict[] {
  const lines = histories.map(history =>
    history
      .filter(({ process }) => process !== 'nemesis')
      .map(({ process, type, f, value: given }) => {
        const [key, value] = independent && Array.isArray(given) ? (given as Json[]) : [null, given]
        return { process, type, f, key: JSON.stringify(key), value }
      }),
  )
  return runGo(
    ['run', '.', '-kind', kind, '-limit', `${limitSeconds}s`],
    lines.map(line => JSON.stringify(line)).join('\n'),
  )
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as TimedVerdict)
}
