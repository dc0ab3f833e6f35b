/** Observations of what a service asks of its dependencies while it works on a record. */
import type { InjectedErrorName, DependencyOperation } from '../injected-errors.ts'

export interface DependencyFailure {
  /** Host of the service. */
  readonly client: string
  readonly operation: DependencyOperation
  readonly error: InjectedErrorName
  /** The statement, the method and URL, or the topic or group. */
  readonly subject: string
  /** Of the records in work, as far as the operation shows them. */
  readonly ids: readonly number[]
}

export type DependencyObservation =
  /** An operation is about to be done. A fault that fires at this event hits this very operation. */
  | { readonly kind: 'dependency-used'; readonly client: string; readonly operations: readonly DependencyOperation[] }
  /** A fault has hit it. */
  | (DependencyFailure & { readonly kind: 'dependency-failed' })
