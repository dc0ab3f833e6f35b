/**
 * Measures whole safe rows on worker threads, while the main thread runs the other rows and writes their reports. A
 * stored plan is so short that a worker which got one at a time would mostly wait for the main thread.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../base/package-folder.ts'
import type { GuaranteeRow } from './guarantee-row.ts'
import type { RowOutcome } from './measure-row.ts'
import type { SafeRowsWork } from './safe-rows-worker.ts'

const SCRIPT = programFile('src/campaign/safe-rows-worker.js')

export class SafeRowWorkers {
  private readonly workers: Worker[] = []
  private readonly outcomes = new Map<GuaranteeRow, Promise<RowOutcome | undefined>>()

  constructor(work: SafeRowsWork, threads: number) {
    const safe = work.rows.filter(({ without, lacks }) => without !== undefined && lacks === undefined)
    for (let place = 0; place < Math.min(threads, safe.length); place++)
      this.start({ ...work, rows: safe.filter((_, at) => at % threads === place) })
  }

  private start(work: SafeRowsWork): void {
    // The row of a worker that has died is measured again by the main thread, which then meets the error itself.
    const worker = new Worker(SCRIPT, { workerData: work }).on('error', () => {})
    this.workers.push(worker)
    const waiting: ((outcome?: RowOutcome) => void)[] = []
    for (const row of work.rows) this.outcomes.set(row, new Promise(resolve => waiting.push(resolve)))
    worker.on('message', (outcome: RowOutcome) => waiting.shift()!(outcome))
    worker.on('exit', () => waiting.forEach(resolve => resolve()))
  }

  has(row: GuaranteeRow): boolean {
    return this.outcomes.has(row)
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
