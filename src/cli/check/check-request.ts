/** The request and the result of a check as plain data, so that both can be sent between threads. */
import type { CheckSettings } from '../../../checkers/recorded/check-settings.ts'
import type { CheckedHistory, CheckProgress } from '../../../checkers/recorded/recorded-check.ts'
import type { TrialErrorCode } from '../../base/trial-error.ts'
import type { ReadFormat } from '../../history/history-format.ts'

export interface CheckRequest extends CheckSettings {
  readonly path: string
  readonly format: ReadFormat | undefined
  /** Also make an HTML report of the findings. */
  readonly page: boolean
}

export interface CheckOutcome extends CheckedHistory {
  readonly page?: string
}

export type FromCheckWorker =
  | { readonly progress: CheckProgress }
  | { readonly outcome: CheckOutcome }
  | { readonly refusal: { readonly code: TrialErrorCode; readonly message: string; readonly hint: string | undefined } }
  | { readonly crash: { readonly message: string; readonly stack: string } }
