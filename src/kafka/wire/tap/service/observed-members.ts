/** Which partitions the consumers of a service own in their groups, under both protocols. */
import type { TopicPartition } from '../../../../base/names/partition-name.ts'
import { decodeSubscription } from '../../../protocol/consumer-protocol.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../protocol/errors.ts'
import { unlessMalformed } from '../decode.ts'
import type { TappedExchange, Subscriber } from '../tap.ts'
import type { ServiceContext } from './observed-service.ts'

interface Membership {
  readonly groupId: string
  readonly memberId: string
  readonly generationId: number
  readonly partitions: readonly TopicPartition[]
}

/** The coordinator no longer counts the client as a member, or not in this generation. */
const LOST: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
])

export class ObservedMembers implements Subscriber<string> {
  private readonly context: ServiceContext
  /** By group and member id. */
  private readonly owned = new Map<string, Membership>()
  private hasNamedClient = false

  constructor(context: ServiceContext) {
    this.context = context
  }

  membership({ apiKey, request, onResponse }: TappedExchange<'membership'>): void {
    const { groupId } = request
    const what = apiKey === ApiKey.JoinGroup || apiKey === ApiKey.SyncGroup ? 'join group' : 'stay in group'
    if (request.revokes) this.giveUp('revoked', groupId, request.memberId)
    onResponse(({ errorCode, memberId, assignment }) => {
      this.answered(what, groupId, memberId, errorCode)
      if (assignment === undefined) return
      const partitions = assignment.partitions.map(named => this.context.partition(named))
      const membership = { groupId, memberId, generationId: assignment.generationId, partitions }
      this.owned.set(`${groupId} ${memberId}`, membership)
      this.context.env.observe({ kind: 'client-rebalance', change: 'assigned', ...membership })
    })
  }

  apiVersions({ request: { clientSoftwareName, clientSoftwareVersion } }: TappedExchange<'apiVersions'>): void {
    const { env } = this.context
    if (!env.isTraced || this.hasNamedClient || !clientSoftwareName) return
    this.hasNamedClient = true
    env.observe({ kind: 'service-names-client', name: clientSoftwareName, version: clientSoftwareVersion })
  }

  joinGroup({ request: { groupId, sessionTimeoutMs, protocols } }: TappedExchange<'joinGroup'>): void {
    const { env } = this.context
    if (!env.isTraced) return
    const topics = protocols.flatMap(
      ({ metadata }) => unlessMalformed(() => decodeSubscription(metadata))?.topics ?? [],
    )
    env.observe({ kind: 'service-joins', groupId, sessionTimeoutMs, topics: [...new Set(topics)].sort() })
  }

  leaveGroup({ request: { groupId, memberId, members } }: TappedExchange<'leaveGroup'>): void {
    // Older versions of the request name one member, later ones a list.
    for (const id of [memberId, ...members.map(member => member.memberId)]) this.giveUp('revoked', groupId, id)
  }

  /** Any response to a member may say that it is none any more. */
  answered(request: string, groupId: string, memberId: string, errorCode: number): void {
    if (errorCode === 0 || errorCode === ErrorCode.MEMBER_ID_REQUIRED) return
    if (LOST.has(errorCode)) this.giveUp('lost', groupId, memberId)
    const { env } = this.context
    if (env.isTraced)
      env.observe({
        kind: 'service-refused',
        request: `${request} ${groupId}`,
        error: errorName(errorCode),
        source: null,
      })
  }

  private giveUp(change: 'revoked' | 'lost', groupId: string, memberId: string): void {
    const name = `${groupId} ${memberId}`
    const membership = this.owned.get(name)
    if (membership === undefined) return
    this.owned.delete(name)
    if (membership.partitions.length === 0) return
    const generationId = change === 'lost' ? -1 : membership.generationId
    this.context.env.observe({ kind: 'client-rebalance', change, ...membership, generationId })
  }
}
