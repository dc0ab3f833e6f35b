/** Observations of what a service asks of its dependencies while it works on a record. */
import type { InjectedErrorName, DependencyOperation } from '../injected-errors.ts'
import type { InjectedResponse } from '../../../base/failure-response.ts'

export interface DependencyFailure {
  /** Host of the service. */
  readonly client: string
  readonly operation: DependencyOperation
  readonly error: InjectedErrorName
  readonly response?: InjectedResponse
  /** The statement, the method and URL, or the topic or group. */
  readonly subject: string
  /** Of the records in work, as far as the operation shows them. */
  readonly ids: readonly number[]
}

export type DependencyObservation =
  /** An operation is about to be done. A fault that fires at this event hits this very operation. */
  | { readonly kind: 'dependency-used'; readonly client: string; readonly operations: readonly DependencyOperation[] }
  /** A message is about to pass an injection point. Only in runs that ask for these points. */
  | {
      readonly kind: 'injection-point'
      /** First without a feed, and then with each feed of its records. */
      readonly names: readonly string[]
      /** Only of a service: the ids of its records, and the numbers of their entities. */
      readonly inputs?: readonly number[]
      /** False: it belongs to no record, as a request to join a group. */
      readonly isOfRecord: boolean
      /** The broker or database; null for an HTTP call. */
      readonly peer: string | null
    }
  /** A fault has hit an operation. */
  | (DependencyFailure & { readonly kind: 'dependency-failed' })
