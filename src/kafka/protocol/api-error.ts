/** An error that is sent as a code. Nodes throw it, and the request handler converts it into a response. */
import { errorName } from './errors.ts'

export class ApiError extends Error {
  override readonly name = 'ApiError'
  readonly code: number

  /** The error has no stack: capturing one costs more than the request that the error refuses. */
  constructor(code: number, message?: string) {
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    super(message === undefined ? errorName(code) : `${errorName(code)}: ${message}`)
    Error.stackTraceLimit = stackTraceLimit
    this.code = code
  }
}
