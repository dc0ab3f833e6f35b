/**
 * Members of consumer groups outside: which partitions each owns in which generation, under both protocols, and when a
 * static member is fenced.
 */
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { assignedIn, type Member } from './decode.ts'
import { type LogNames, wireName } from './log-names.ts'
import type { TappedClient } from './session-tap.ts'
import type { TappedExchange, Subscriber } from './tap.ts'

const BY_CONSUMERS = 'consumer'

export class GroupMembers implements Subscriber<TappedClient> {
  private readonly names: LogNames
  /** Groups of other members than consumers, such as workers of Kafka Connect. */
  private readonly others = new Set<string>()
  /** Groups and generations in which the leader itself gives a partition to several members. */
  private readonly shared = new Set<string>()
  /** By member id: the instance of a static member. */
  private readonly instances = new Map<string, string>()
  private count = 0

  constructor(names: LogNames) {
    this.names = names
  }

  joinGroup({ request: { groupId, protocolType } }: TappedExchange<'joinGroup'>): void {
    if (protocolType !== BY_CONSUMERS) this.others.add(groupId)
  }

  syncGroup({ request: { groupId, generationId, assignments } }: TappedExchange<'syncGroup'>): void {
    const all = assignments.flatMap(({ assignment }) => assignedIn(assignment).map(wireName))
    if (new Set(all).size < all.length) this.shared.add(`${groupId} ${generationId}`)
  }

  membership({ apiKey, request, onResponse }: TappedExchange<'membership'>, client: TappedClient): void {
    const { groupId: group, groupInstanceId, isNew } = request
    const instance = isNew && groupInstanceId !== null ? this.begin(group, groupInstanceId, client) : undefined
    onResponse(({ errorCode, memberId, nextMemberId, assignment }) => {
      const member = { ...request, memberId }
      if (instance !== undefined && nextMemberId !== '') this.instances.set(nextMemberId ?? memberId, instance)
      this.noteFencing(member, errorCode, client)
      if (assignment === undefined) return
      const generation = assignment.generationId
      if (apiKey === ApiKey.SyncGroup && (this.others.has(group) || this.shared.has(`${group} ${generation}`))) return
      const partitions = assignment.partitions.flatMap(partition => this.names.partition(partition) ?? [])
      const value = { group, generation, member: memberName(member), partitions }
      client.history.invoke('assign', value, { consumer: this.instances.get(memberId) ?? memberId }).ok(value)
    })
  }

  /** A new instance of a static member. */
  private begin(group: string, member: string, { history, host }: TappedClient): string {
    const consumer = `${host}/${++this.count}`
    history.invoke('join', { group, member }, { consumer }).ok({ group, member })
    return consumer
  }

  private noteFencing(member: Member, errorCode: number, { history }: TappedClient): void {
    const { groupId: group, memberId, groupInstanceId: instanceId } = member
    const consumer = this.instances.get(memberId)
    if (errorCode !== ErrorCode.FENCED_INSTANCE_ID || instanceId === null || consumer === undefined) return
    this.instances.delete(memberId)
    const value = { group, member: instanceId }
    history.invoke('fenced', value, { consumer }).ok(value)
  }
}

/** The name of a member for checkers: a static member keeps it after a restart. */
export const memberName = ({ memberId, groupInstanceId }: Member): string => groupInstanceId ?? memberId
