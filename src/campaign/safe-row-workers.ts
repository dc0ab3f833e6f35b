/**
 * Measures whole safe rows on worker threads, while the main thread runs the other rows and writes their reports. A
 * stored plan is so short that a worker which got one at a time would mostly wait for the main thread.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../base/package-folder.ts'
import type { GuaranteeRow } from './guarantee-row.ts'
import type { Lane } from './guarantee-trials.ts'
import type { RowOutcome } from './measure-row.ts'
import type { SafeRowMessage, SafeRowsWork } from './safe-rows-worker.ts'

const SCRIPT = programFile('src/campaign/safe-rows-worker.js')

export class SafeRowWorkers {
  private readonly workers: Worker[] = []
  private readonly outcomes = new Map<GuaranteeRow, Promise<RowOutcome | undefined>>()

  constructor(work: SafeRowsWork, threads: number, onRun: Lane['onRun']) {
    const safe = work.rows.filter(({ without, lacks }) => without !== undefined && lacks === undefined)
    for (let place = 0; place < Math.min(threads, safe.length); place++)
      this.start({ ...work, rows: safe.filter((_, at) => at % threads === place) }, onRun)
  }

  private start(work: SafeRowsWork, onRun: Lane['onRun']): void {
    // The row of a worker that has died is measured again by the main thread, which then meets the error itself.
    const worker = new Worker(SCRIPT, { workerData: work }).on('error', () => {})
    this.workers.push(worker)
    const waiting: { row: GuaranteeRow; resolve: (outcome: RowOutcome | undefined) => void }[] = []
    for (const row of work.rows) this.outcomes.set(row, new Promise(resolve => waiting.push({ row, resolve })))
    worker.on('message', (message: SafeRowMessage) => {
      if ('phase' in message) onRun(waiting[0]!.row, message.phase)
      else waiting.shift()!.resolve(message.outcome)
    })
    worker.on('exit', () => waiting.forEach(({ resolve }) => resolve(undefined)))
  }

  get threads(): number {
    return this.workers.length
  }

  /** @returns undefined if no worker has the row, or if its worker has ended too early */
  async outcomeOf(row: GuaranteeRow): Promise<RowOutcome | undefined> {
    const outcome = await this.outcomes.get(row)
    // Callers compare rows by identity, and a message holds a copy.
    return outcome && { ...outcome, row }
  }

  async close(): Promise<void> {
    await Promise.all(this.workers.map(worker => worker.terminate()))
  }
}
