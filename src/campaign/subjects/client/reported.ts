/** What the libraries of one run have told their callers, and what the wire has shown beside that. */
import type { Micros } from '../../../base/time.ts'
import type { ClientRole, ConsumerCall, Place } from './verifiable-protocol.ts'
import type { ReasonCode } from '../../../../checkers/catalogue/reason-codes.ts'

export interface TimedPlace extends Place {
  readonly host: string
  readonly time: Micros
}

export class LibraryReports {
  /** By host, the names and versions in its ApiVersions requests. */
  readonly software = new Map<string, string>()
  /** The weakest settings in any Produce request. */
  acks: 0 | 1 | -1 = -1
  isIdempotent = true
  /** By partition, the number of acknowledgements. Their offsets would not do, because a library may give none. */
  readonly acknowledged = new Map<string, number>()
  /** By partition and offset, the values in Fetch responses. */
  readonly fetched = new Map<string, Map<number, string>>()
  /** By partition and offset, what Fetch responses have held that a consumer must not deliver. */
  readonly hidden = new Map<string, Map<number, 'marker' | 'aborted' | 'gap'>>()
  /** By partition and offset, the first delivery of each record. */
  readonly delivered = new Map<string, Map<number, TimedPlace>>()
  /** By host, the number of deliveries. */
  readonly deliveries = new Map<string, number>()
  /** By partition, the highest offset that a coordinator has confirmed. */
  readonly confirmed = new Map<string, TimedPlace>()
  readonly unconfirmed: TimedPlace[] = []
  readsUncommitted = false
  readonly calls = new Set<ConsumerCall>()
  /** The first line that does not follow the protocol. */
  problem: string | undefined = undefined
  /** The first request in a version that the cluster does not serve. */
  unsupported: string | undefined = undefined
  /** Set at the end of the run. */
  outcome: RunOutcome = {
    unknownReason: 'the recording ends before the processes have',
    reasonCode: 'incomplete-recording',
  }

  readonly isHidden = (key: string, offset: number): boolean => this.hidden.get(key)?.has(offset) === true
}

/** What only the runner can know. Recordings hold these fields. */
export interface RunOutcome {
  readonly unknownReason?: string | undefined
  readonly reasonCode?: ReasonCode | undefined
  /** Says who has made no progress. */
  readonly stall?: string | undefined
  /** The partition that has stalled, if `stall` is about one. */
  readonly stalledKey?: string
  /** Absent in older recordings. */
  readonly stalledRole?: ClientRole
}
