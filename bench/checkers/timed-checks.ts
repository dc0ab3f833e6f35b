/** Times our checker as `test/e2e/porcupine` times Porcupine: it reads a whole history first, and then checks it. */
import { setTimeout } from 'node:timers/promises'
import {
  checkLinearizability,
  type LinearizabilityOptions,
} from '../../checkers/linearizability/check-linearizability.ts'
import { processorSeconds } from '../detect/processor-time.ts'
import { readHistory } from './porcupine-histories.ts'
import type { TimedVerdict } from './porcupine.ts'

/** V8 goes on compiling the parser in other threads, which must not count as time of the check. */
const PAUSE_MS = 100

interface Timing {
  readonly checks: number
  readonly limitSeconds: number
  /** Also builds the witness or the counterexamples. */
  readonly explain: boolean
}

/** Ends after the first check without a verdict. */
export async function timedChecks(path: string, options: LinearizabilityOptions, timing: Timing) {
  const history = readHistory(path)
  await setTimeout(PAUSE_MS)
  const timed: TimedVerdict[] = []
  while (timed.length < timing.checks && timed.at(-1)?.verdict !== 'unknown') {
    const from = processorSeconds()
    const deadline = (): boolean => processorSeconds() - from > timing.limitSeconds
    const result = checkLinearizability(history, { ...options, deadline })
    if (timing.explain) void [result.witness(), result.counterexamples]
    timed.push({ verdict: result.verdict, cpuMs: 1000 * (processorSeconds() - from) })
  }
  return timed
}
