/** The worker thread of `SafeRowWorkers`. It sends the outcomes of its rows, in their order. */
import '../register.ts'
import { parentPort, workerData } from 'node:worker_threads'
import type { GuaranteeRow } from './guarantee-row.ts'
import { RowMeasurement, type RowOptions } from './measure-row.ts'

export interface SafeRowsWork {
  readonly rows: readonly GuaranteeRow[]
  readonly baseSeed: string
  readonly options: RowOptions
}

const { rows, baseSeed, options } = workerData as SafeRowsWork
const lane = { pool: undefined, baseSeed, signal: undefined, onRun: () => {} }
for (const row of rows) parentPort?.postMessage(await new RowMeasurement(row, lane, options).measure())
