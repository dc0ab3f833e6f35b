/** The worker thread of `SafeRowWorkers`. It measures its rows one after another. */
import '../register.ts'
import { parentPort, workerData } from 'node:worker_threads'
import type { GuaranteeRow } from './guarantee-row.ts'
import type { RowPhase } from './guarantee-trials.ts'
import { RowMeasurement, type RowOptions, type RowOutcome } from './measure-row.ts'

export interface SafeRowsWork {
  readonly rows: readonly GuaranteeRow[]
  readonly baseSeed: string
  readonly options: RowOptions
}

/** About the first row that has no outcome yet. */
export type SafeRowMessage = { readonly phase: RowPhase } | { readonly outcome: RowOutcome }

const send = (message: SafeRowMessage): void => parentPort?.postMessage(message)
const { rows, baseSeed, options } = workerData as SafeRowsWork
const lane = {
  pool: undefined,
  baseSeed,
  signal: undefined,
  onRun: (_: GuaranteeRow, phase: RowPhase) => send({ phase }),
}
for (const row of rows) send({ outcome: await new RowMeasurement(row, lane, options).measure() })
