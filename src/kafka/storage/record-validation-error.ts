/** A batch that the leader refuses because of single records, which the response names (RecordValidationException). */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ProduceResponseBatchIndexAndErrorMessage } from '../protocol/generated/types.ts'

/** Most errors that the message of the batch repeats. */
const SHOWN = 3

export class RecordValidationError extends ApiError {
  readonly recordErrors: readonly ProduceResponseBatchIndexAndErrorMessage[]

  constructor(code: number, message: string, recordErrors: readonly ProduceResponseBatchIndexAndErrorMessage[]) {
    super(code, message)
    this.recordErrors = recordErrors
  }

  /** What Kafka says about the whole batch. */
  get batchMessage(): string {
    if (this.code === ErrorCode.INVALID_TIMESTAMP)
      return 'One or more records have been rejected due to invalid timestamp'
    const shown = this.recordErrors
      .slice(0, SHOWN)
      .map(error => `RecordError(batchIndex=${error.batchIndex}, message='${error.batchIndexErrorMessage}')`)
    return (
      `One or more records have been rejected due to ${this.recordErrors.length} record errors ` +
      `in total, and only showing the first three errors at most: [${shown.join(', ')}]`
    )
  }
}
