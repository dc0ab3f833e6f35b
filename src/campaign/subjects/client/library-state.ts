/** Declares what a run of `trial client` keeps while it lasts, and the record in which it ends. */
import type { ClientContext, RunTypes } from '../../../../workloads/contract.ts'
import { ServiceState } from '../../../service/hosting/service-state.ts'
import { LibraryReports } from './reported.ts'
import type { RunRecord } from '../../../../workloads/run-record.ts'

export type LibraryContext = ClientContext<LibraryState>

export class LibraryState extends ServiceState {
  readonly reports = new LibraryReports()
  /** The number of the upstream producer's acknowledged records, and by partition the offset of the last one. */
  readonly upstream = { written: 0, last: new Map<string, number>() }
}

export interface LibraryTypes extends RunTypes {
  readonly state: LibraryState
  readonly record: RunRecord & Readonly<Pick<LibraryState, 'reports' | 'logStarts'>>
}
