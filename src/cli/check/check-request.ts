/** The request and the result of a check as plain data, so that both can be sent between threads. */
import type { CheckSettings } from '../../../checkers/recorded/check-settings.ts'
import type { CheckedHistory } from '../../../checkers/recorded/recorded-check.ts'
import type { ReadFormat } from '../../history/history-format.ts'
import type { DumpFile } from '../../formats/dumps/record-id.ts'

export type DumpFiles = Readonly<Record<'input' | 'output', DumpFile>>

/** `records` were compared. They include the tombstones that have an id. */
type DumpCounts = Readonly<Record<'records' | 'tombstones', number>>

export interface CheckRequest extends CheckSettings {
  /** Of the history, or of the input's dump. */
  readonly path: string
  /** The module of a user's model, if `model` names one. */
  readonly modelFile?: string
  /** Absent: a history is checked. */
  readonly dumps?: DumpFiles
  readonly format: ReadFormat | undefined
  /** Also make an HTML report of the findings. */
  readonly page: boolean
}

export interface CheckOutcome extends CheckedHistory {
  readonly page?: string
  readonly dumps?: { readonly input: DumpCounts; readonly output: DumpCounts; readonly inFlight: number }
}
