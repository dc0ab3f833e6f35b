/**
 * Runs a check in a worker thread, so that Ctrl-C and a time limit work at any moment. The worker is first requested to
 * stop and return its results so far. If it does not respond in time, it is terminated, and its last progress message
 * is the result.
 */
import { Worker } from 'node:worker_threads'
import { mergeVerdicts } from '../../../checkers/compose.ts'
import type { CheckProgress } from '../../../checkers/recorded/recorded-check.ts'
import { programFile } from '../../base/package-folder.ts'
import { totalMemory } from '../../base/runtime/machine-limits.ts'
import { outcomeOfJob } from '../../campaign/subjects/core/thread-job.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'

/** Time for a response after the request to stop. */
const GRACE_MS = 600
const MEGABYTE = 1 << 20

export interface CheckBounds {
  readonly timeMs: number | undefined
  /** Aborted by Ctrl-C. */
  readonly interrupt: AbortSignal
}

export async function runCheck(request: CheckRequest, { timeMs, interrupt }: CheckBounds): Promise<CheckOutcome> {
  const flag = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(programFile('src/cli/check/check-worker.js'), {
    workerData: { request, flag },
    resourceLimits: { maxOldGenerationSizeMb: Math.max(2_048, Math.floor((totalMemory() / MEGABYTE) * 0.75)) },
  }).on('error', () => {})
  let progress: CheckProgress = { operations: 0, doing: 'starting', results: [] }
  worker.on('message', (message: CheckProgress | CheckOutcome) => {
    if (!isOutcome(message)) progress = message
  })
  const unresponsive = new AbortController()
  let why: 'time' | 'interrupt' | undefined
  const stop = (reason: 'time' | 'interrupt'): void => {
    why ??= reason
    Atomics.store(flag, 0, 1)
    setTimeout(() => unresponsive.abort(), GRACE_MS).unref()
  }
  const limit = timeMs === undefined ? undefined : setTimeout(stop, timeMs, 'time')
  const onInterrupt = (): void => stop('interrupt')
  interrupt.addEventListener('abort', onInterrupt)
  if (interrupt.aborted) onInterrupt()
  try {
    const outcome = await outcomeOfJob<CheckOutcome>(worker, { signal: unresponsive.signal, isResult: isOutcome })
    if (outcome.end !== 'result') return cutShort(progress, outcome.end === 'memory' ? 'memory' : why!)
    return why === undefined || outcome.result.verdict === 'valid' ? outcome.result : withCause(outcome.result, why)
  } finally {
    clearTimeout(limit)
    interrupt.removeEventListener('abort', onInterrupt)
    await worker.terminate()
  }
}

const isOutcome = (message: object): message is CheckOutcome => 'verdict' in message

function cutShort({ operations, doing, results }: CheckProgress, why: 'time' | 'interrupt' | 'memory'): CheckOutcome {
  const verdict = mergeVerdicts([...results.map(result => result.verdict), 'unknown'])
  return { verdict, operations, independent: false, results, cut: { why, doing } }
}

/**
 * Names the request to stop as the cause if the result was cut short, or has an unknown verdict with a reason. Any
 * other result is complete and stays unchanged.
 */
function withCause(outcome: CheckOutcome, why: 'time' | 'interrupt'): CheckOutcome {
  const doing = outcome.cut?.doing ?? outcome.results.find(({ verdict }) => verdict === 'unknown')?.reason
  return doing === undefined ? outcome : { ...outcome, cut: { why, doing } }
}
