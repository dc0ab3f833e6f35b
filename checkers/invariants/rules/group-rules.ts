/** What a group coordinator promises about members, generations and commits. */
import type { Micros } from '../../../src/base/time.ts'
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import { faultsView } from './faults.ts'
import { groupViews } from './group-views.ts'
import { replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { type Asked, entry, type Watch } from './watch.ts'

const { NONE } = ErrorCode

/** A request in the name of a member, with its result. */
interface Claim extends Pick<Asked<'Heartbeat'>, 'server' | 'arrivedAt'> {
  readonly api: 'Heartbeat' | 'SyncGroup' | 'OffsetCommit' | 'TxnOffsetCommit'
  readonly groupId: string
  readonly memberId: string
  readonly generation: number
  readonly errorCode: number
}

/** NONE if any partition has succeeded, otherwise the first error. */
function resultOf(topics: readonly { readonly partitions: readonly { readonly errorCode: number }[] }[]): number {
  if (topics.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode === NONE))) return NONE
  return topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
}

function onClaim(watch: Watch, each: (claim: Claim) => void): void {
  for (const api of ['Heartbeat', 'SyncGroup', 'OffsetCommit', 'TxnOffsetCommit'] as const)
    watch.responded(api, ({ server, arrivedAt, request, response }) => {
      const { groupId, memberId } = request
      const generation = 'generationId' in request ? request.generationId : request.generationIdOrMemberEpoch
      const errorCode = 'topics' in response ? resultOf(response.topics) : response.errorCode
      if (generation >= 0) each({ api, server, arrivedAt, groupId, memberId, generation, errorCode })
    })
}

function isRightResult({ api, errorCode, generation }: Claim, state: string, current: number): boolean {
  if (errorCode === ErrorCode.ILLEGAL_GENERATION) return generation !== current || state === 'Empty'
  if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) return state !== 'Stable'
  if (errorCode !== NONE) return true
  if (generation !== current) return false
  if (api === 'OffsetCommit') return state !== 'CompletingRebalance'
  return api === 'TxnOffsetCommit' || state !== 'PreparingRebalance'
}

const responds = (errorCode: number): string => (errorCode === NONE ? 'accepts' : `responds ${errorName(errorCode)} to`)

const checksGeneration: Rule = {
  id: 'checks-generation',
  says: 'A classic group accepts only its current generation, and reports a rebalance if and only if there is one',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    onClaim(watch, claim => {
      const { api, server, groupId, arrivedAt, generation, errorCode } = claim
      const { state, generation: current, since } = groups.group(server, groupId)
      if (state === '' || since >= arrivedAt || isRightResult(claim, state, current)) return
      const group = `group ${groupId} is ${state} in generation ${current}`
      broke(server, `${responds(errorCode)} ${api} of generation ${generation}, although ${group}`, {
        groupId,
      })
    })
  },
}

const checksMember: Rule = {
  id: 'checks-member',
  says: 'A classic group accepts requests of its members, and of no member that it has removed',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    onClaim(watch, ({ api, server, groupId, memberId, arrivedAt, errorCode }) => {
      if (groups.group(server, groupId).state === '') return
      const { goneAt, heardAt, replacement } = groups.member(server, groupId, memberId)
      const isWrong =
        errorCode === NONE
          ? goneAt >= 0 && goneAt < arrivedAt && replacement !== 'perhaps-undone'
          : errorCode === ErrorCode.UNKNOWN_MEMBER_ID && heardAt >= 0 && heardAt < arrivedAt && !removed.has(memberId)
      if (isWrong)
        broke(
          server,
          `${responds(errorCode)} ${api} of ${memberId}, although ` +
            `${errorCode === NONE ? 'it has removed that member from' : 'that is a member of'} group ${groupId}`,
          { groupId },
        )
    })
    const removed = new Set<string>()
    watch.on('member-left', ({ memberId }) => removed.add(memberId))
  },
}

const keepsWaitingMember: Rule = {
  id: 'keeps-waiting-member',
  says: 'The session of a member does not expire while its JoinGroup or SyncGroup waits for the other members',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    const faults = watch.view(faultsView)
    // By member, since a request that a later one has replaced never gets a response.
    const waiting = watch.perProcess(() => new Map<string, Micros>())
    for (const api of ['JoinGroup', 'SyncGroup'] as const) {
      watch.at('read', api, ({ server, request }) => waiting(server).set(request.memberId, watch.now))
      watch.at('completed', api, ({ server, request }) => waiting(server).delete(request.memberId))
    }
    let expiredAt = -1
    watch.on('mark', ({ name }) => name === 'group-session-expired' && (expiredAt = watch.now))
    watch.on('member-left', ({ groupId, memberId }, node) => {
      // A member that has never been part of a generation has a timeout for joining instead.
      if (expiredAt !== watch.now || groups.member(node, groupId, memberId).syncedIn < 0) return
      expiredAt = -1
      if (faults.isOverdue(node, waiting(node).get(memberId) ?? watch.now, 0))
        broke(
          node,
          `expires the session of ${memberId} in group ${groupId}, although the member is waiting for its ` +
            'response to JoinGroup or SyncGroup',
          { groupId },
        )
    })
  },
}

/** The epochs that a coordinator has committed for a member, and told it. */
interface Told {
  epoch: number
  previous: number
  at: number
  /** The arrival of the latest heartbeat of the member. */
  askedAt: number
}

const checksMemberEpoch: Rule = {
  id: 'checks-member-epoch',
  says:
    'A consumer or share group accepts the current epoch of a member, and neither a future epoch nor one before the ' +
    'previous',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    const told = new WeakMap<object, Told>()
    for (const api of ['ConsumerGroupHeartbeat', 'ShareGroupHeartbeat'] as const) {
      const pending = watch.pending(api)
      watch.responded(api, ({ server, arrivedAt, request, response: { errorCode, memberEpoch: given } }) => {
        const { groupId, memberId, memberEpoch: asked } = request
        const member = groups.member(server, groupId, memberId)
        const known = told.get(member)
        told.delete(member)
        // Any other request of the member, even one that has failed, may have changed its epoch.
        const isAlone = (): boolean => !pending(server).some(other => other.request.memberId === memberId)
        const isKnown = known !== undefined && known.at < arrivedAt && member.goneAt < known.askedAt
        const isWrong =
          errorCode === NONE
            ? asked > given || (isKnown && asked > 0 && (asked < known.previous || given < known.epoch))
            : (errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID) &&
              isKnown &&
              asked === known.epoch
        if (isWrong && asked > 0 && isAlone()) {
          const result = errorCode === NONE ? `epoch ${given}` : errorName(errorCode)
          const why = isKnown ? `it last gave the member epoch ${known.epoch}` : 'it must refuse a future epoch'
          broke(
            server,
            `responds ${result} to a heartbeat of ${memberId} in epoch ${asked} of group ${groupId}, although ` +
              `${why}`,
            {
              groupId,
            },
          )
        }
        if (errorCode !== NONE || given <= 0 || member.heardAt !== arrivedAt) return
        const previous = !isKnown || asked === 0 ? 0 : given === known.epoch ? known.previous : known.epoch
        if (isAlone()) told.set(member, { epoch: given, previous, at: watch.now, askedAt: arrivedAt })
      })
    }
    const heartbeats = watch.pending('ConsumerGroupHeartbeat')
    onClaim(watch, ({ api, server, groupId, memberId, arrivedAt, generation, errorCode }) => {
      const member = groups.member(server, groupId, memberId)
      const known = told.get(member)
      if (known === undefined || known.at >= arrivedAt || member.goneAt >= known.askedAt) return
      const isWrong =
        errorCode === NONE
          ? generation > known.epoch
          : errorCode === ErrorCode.STALE_MEMBER_EPOCH && generation === known.epoch
      if (isWrong && !heartbeats(server).some(({ request }) => request.memberId === memberId))
        broke(
          server,
          `${responds(errorCode)} ${api} of epoch ${generation}, although ${memberId} has epoch ${known.epoch}`,
          { groupId },
        )
    })
  },
}

const agreesOnGeneration: Rule = {
  id: 'agrees-on-generation',
  says: 'Each member of a classic group gets the assignment that a leader has sent for it in that generation',
  watch(watch, broke) {
    const sent = new Map<string, Uint8Array[]>()
    watch.arrived('SyncGroup', ({ request: { groupId, generationId, assignments } }) => {
      for (const { memberId, assignment } of assignments)
        entry(sent, `${groupId} ${generationId} ${memberId}`, () => []).push(assignment)
    })
    watch.responded('SyncGroup', ({ server, request, response: { errorCode, assignment } }) => {
      const { groupId, generationId, memberId, groupInstanceId } = request
      // A static member takes over the assignment of its previous id.
      // A member that the leader has left out gets nothing.
      if (errorCode !== NONE || groupInstanceId !== null || assignment.length === 0) return
      const offers = sent.get(`${groupId} ${generationId} ${memberId}`)
      const isSame = (offer: Uint8Array): boolean =>
        offer.length === assignment.length && offer.every((byte, index) => byte === assignment[index])
      if (offers?.some(isSame) !== true)
        broke(
          server,
          `gives ${memberId} an assignment in generation ${generationId} of group ${groupId} that the group ` +
            'leader has not sent for it',
          {
            groupId,
          },
        )
    })
  },
}

/** Whether this broker has appended a record to the topic since `time`, as a leader, and committed it. */
export function hasCommittedSince(watch: Watch): (host: string, topic: string, time: number) => boolean {
  const replicas = watch.view(replicaViews)
  return (host, topic, time) =>
    replicas.ofTopic(host, topic).some(view => view !== undefined && view.committedAppendAt >= time)
}

const storesCommits: Rule = {
  id: 'stores-commits',
  says: 'A coordinator confirms a commit of offsets only when it has written a record, and that is committed',
  watch(watch, broke) {
    const hasCommitted = hasCommittedSince(watch)
    for (const api of ['OffsetCommit', 'TxnOffsetCommit'] as const)
      watch.responded(api, ({ server, arrivedAt, request: { groupId }, response }) => {
        if (resultOf(response.topics) === NONE && !hasCommitted(server, '__consumer_offsets', arrivedAt))
          broke(
            server,
            `confirms ${api} of group ${groupId}, although no record of it is committed in __consumer_offsets`,
            { groupId },
          )
      })
  },
}

export const GROUP_RULES: readonly Rule[] = [
  checksGeneration,
  checksMember,
  keepsWaitingMember,
  checksMemberEpoch,
  agreesOnGeneration,
  storesCommits,
]
