/**
 * A live member of a classic group (Kafka: ClassicGroupMember). After a failover only the contents of the GroupMetadata
 * record remain: ids, client host, timeouts, subscription and assignment.
 *
 * A member has at most one parked JoinGroup and one parked SyncGroup.
 */
import type { Future } from '../../../../base/task.ts'
import type { JoinResponse, JoinProtocol, SyncResponse } from './messages.ts'

export const EMPTY_ASSIGNMENT: Uint8Array = new Uint8Array(0)

export interface ClassicMemberInit {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  readonly protocolType: string
  readonly protocols: readonly JoinProtocol[]
  readonly assignment?: Uint8Array
}

export class ClassicMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly protocolType: string
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  /** In order of preference. */
  protocols: readonly JoinProtocol[]
  assignment: Uint8Array
  awaitingJoin: Future<JoinResponse> | undefined = undefined
  awaitingSync: Future<SyncResponse> | undefined = undefined
  /** The member has not completed a rebalance yet. Until then it can expire while its JoinGroup is parked. */
  isNew = false

  constructor(init: ClassicMemberInit) {
    this.memberId = init.memberId
    this.groupInstanceId = init.groupInstanceId
    this.clientId = init.clientId
    this.clientHost = init.clientHost
    this.rebalanceTimeoutMs = init.rebalanceTimeoutMs
    this.sessionTimeoutMs = init.sessionTimeoutMs
    this.protocolType = init.protocolType
    this.protocols = init.protocols
    this.assignment = init.assignment ?? EMPTY_ASSIGNMENT
  }

  get isStatic(): boolean {
    return this.groupInstanceId !== null
  }

  /** A parked request counts as a heartbeat, except for a new member. */
  get hasSatisfiedHeartbeat(): boolean {
    return !this.isNew && (this.awaitingJoin !== undefined || this.awaitingSync !== undefined)
  }

  /** Whether the protocols, their metadata and their order are the same. */
  matches(protocols: readonly JoinProtocol[]): boolean {
    return (
      protocols.length === this.protocols.length &&
      protocols.every((protocol, i) => {
        const own = this.protocols[i]!
        return own.name === protocol.name && sameBytes(own.metadata, protocol.metadata)
      })
    )
  }

  metadata(protocol: string | null): Uint8Array {
    return this.protocols.find(({ name }) => name === protocol)?.metadata ?? EMPTY_ASSIGNMENT
  }

  /** The protocol that the member prefers among those that all members support. */
  vote(candidates: ReadonlySet<string>): string | undefined {
    return this.protocols.find(({ name }) => candidates.has(name))?.name
  }
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}
