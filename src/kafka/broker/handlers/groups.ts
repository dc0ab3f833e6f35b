/** DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe, ListGroups and DeleteGroups (KafkaApis). */
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import {
  describeClassicGroup,
  describeConsumerGroup,
  describeShareGroup,
  listGroups,
} from '../../coordinator/group/describe.ts'
import type { GroupScope } from '../../coordinator/group/group-shard.ts'
import { deleteGroups } from '../../coordinator/group/offsets/remove.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { GROUP_OPERATIONS, GROUP_OPERATIONS_WITHOUT_CONFIGS } from '../authorized-operations.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'
import { deleteShareGroupStates } from './share-group-offsets.ts'

export function handleDescribeGroups(context: BrokerContext, request: RpcRequest<'DescribeGroups'>): void {
  const { groups, includeAuthorizedOperations } = request.body
  const described = describeEach(context, groups, (scope, groupId) =>
    describeClassicGroup(scope, groupId, request.apiVersion),
  )
  request.respond({
    groups: includeAuthorizedOperations ? described.map(one => withOperations(context, one)) : described,
  })
}

export function handleConsumerGroupDescribe(
  context: BrokerContext,
  request: RpcRequest<'ConsumerGroupDescribe'>,
): void {
  const { groupIds, includeAuthorizedOperations } = request.body
  const groups = describeNamed(context, groupIds, describeConsumerGroup)
  request.respond({ groups: includeAuthorizedOperations ? groups.map(one => withOperations(context, one)) : groups })
}

export function handleShareGroupDescribe(context: BrokerContext, request: RpcRequest<'ShareGroupDescribe'>): void {
  const { groupIds, includeAuthorizedOperations } = request.body
  const groups = describeNamed(context, groupIds, describeShareGroup)
  request.respond({ groups: includeAuthorizedOperations ? groups.map(one => withOperations(context, one)) : groups })
}

interface Described {
  readonly errorCode?: number
  readonly authorizedOperations?: number
}

function withOperations({ controlPlane: { release } }: BrokerContext, group: Described): Described {
  const authorizedOperations = release.hasGroupConfigs ? GROUP_OPERATIONS : GROUP_OPERATIONS_WITHOUT_CONFIGS
  return group.errorCode === ErrorCode.NONE ? { ...group, authorizedOperations } : group
}

/** Only classic groups may have an empty id. */
function describeNamed(
  context: BrokerContext,
  groupIds: readonly string[],
  describe: (scope: GroupScope, groupId: string) => Described,
): Described[] {
  const named = groupIds.filter(groupId => groupId !== '')
  const refused = groupIds
    .filter(groupId => groupId === '')
    .map(groupId => ({ groupId, errorCode: ErrorCode.INVALID_GROUP_ID }))
  return [...refused, ...describeEach(context, named, describe)]
}

function describeEach(
  context: BrokerContext,
  groupIds: readonly string[],
  describe: (scope: GroupScope, groupId: string) => Described,
): Described[] {
  return groupIds.map(groupId => {
    try {
      return context.groups.readScope(groupId, scope => describe(scope, groupId))
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { groupId, errorCode: error.code }
    }
  })
}

/** Lists the groups that this broker coordinates. */
export function handleListGroups(context: BrokerContext, request: RpcRequest<'ListGroups'>): void {
  const { statesFilter, typesFilter } = request.body
  const groups = context.groups
    .allScopes()
    .flatMap(scope => listGroups(scope, { states: statesFilter, types: typesFilter }))
  request.respond({
    errorCode: ErrorCode.NONE,
    groups: isExact(context) ? groups.map(group => ({ ...group, groupType: group.groupType.toLowerCase() })) : groups,
  })
}

/** Starts deleting the groups in the order of the request, without waiting between them. */
export function* handleDeleteGroups(context: BrokerContext, request: RpcRequest<'DeleteGroups'>): Task<void> {
  const { groupsNames } = request.body
  const deleting = [...new Set(groupsNames)].map(groupId => {
    const errorCode = new Future<number>()
    context.env.spawn('delete-group', deleteGroup(context, groupId, errorCode))
    return { groupId, errorCode }
  })
  const results: { groupId: string; errorCode: number }[] = []
  for (const { groupId, errorCode } of deleting) results.push({ groupId, errorCode: yield* errorCode.wait() })
  request.respond({ results })
}

function* deleteGroup(context: BrokerContext, groupId: string, result: Future<number>): Task<void> {
  try {
    const errorCode = yield* deleteShareGroupStates(context, groupId)
    if (errorCode !== ErrorCode.NONE) result.complete(errorCode)
    else
      result.complete(
        (yield* context.groups.write(groupId, 'delete-groups', scope => deleteGroups(scope, [groupId])).wait())[0]!
          .errorCode,
      )
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    result.complete(error.code)
  }
}
