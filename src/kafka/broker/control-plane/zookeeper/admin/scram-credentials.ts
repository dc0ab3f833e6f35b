/**
 * AlterUserScramCredentials and DescribeUserScramCredentials in ZooKeeper mode (ZkAdminManager). A credential is a
 * config of its user. No broker of the simulation authenticates clients, so only its iterations are stored.
 */
import type { Task } from '../../../../../base/task.ts'
import {
  alteredTwiceError,
  checkScramChange,
  noCredentialError,
  SCRAM_MECHANISMS,
  type ScramChange,
} from '../../../../metadata/scram-changes.ts'
import { describeScramCredentials } from '../../../../metadata/scram-image.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { type Configs, readAllConfigs, updateConfigs } from '../../../../zookeeper/metadata/entity-configs.ts'
import { CLIENTS, desanitize, sanitize } from '../../../../zookeeper/metadata/entity-names.ts'
import { type AdminContext, failure, outcome, outcomeOf } from './admin-context.ts'

const ITERATIONS = 'iterations='

export function* handleAlterScramCredentials(
  context: AdminContext,
  request: RpcRequest<'AlterUserScramCredentials'>,
): Task<void> {
  const changes = [...request.body.deletions, ...request.body.upsertions]
  const { isActive } = context.controller()
  const results = []
  for (const user of new Set(changes.map(({ name }) => name))) {
    const own = changes.filter(({ name }) => name === user)
    const result = isActive ? yield* outcomeOf(alterUser(context, user, own)) : outcome(ErrorCode.NOT_CONTROLLER)
    results.push({ user, ...result })
  }
  request.respond({ results })
}

/** Unlike KRaft, one request may change both mechanisms of a user. */
function* alterUser({ zk }: AdminContext, user: string, changes: readonly ScramChange[]): Task<void> {
  // The error of the last illegal change counts.
  for (const change of changes.toReversed()) checkScramChange(change)
  if (new Set(changes.map(({ mechanism }) => mechanism)).size < changes.length) throw alteredTwiceError()
  // oxlint-disable-next-line require-yield -- nothing more is read
  yield* updateConfigs(zk, { type: 'users', name: sanitize(user) }, function* (configs) {
    for (const change of changes) {
      const key = SCRAM_MECHANISMS.get(change.mechanism)!
      if ('iterations' in change) configs.set(key, `${ITERATIONS}${change.iterations}`)
      else if (!configs.delete(key)) throw noCredentialError()
    }
    return configs
  })
}

export function* describeScram({ zk }: AdminContext, request: RpcRequest<'DescribeUserScramCredentials'>): Task<void> {
  try {
    const users = (yield* readAllConfigs(zk, 'users'))
      .filter(([{ name }]) => !name.includes(CLIENTS))
      .map(([{ name }, configs]) => [desanitize(name) ?? '', credentialsOf(configs)] as const)
      .filter(([, credentials]) => credentials.size > 0)
      .sort(([a], [b]) => (a < b ? -1 : 1))
    // The empty name is not found, even if the request has it twice.
    const asked = request.body.users?.filter(
      ({ name }, at, all) => name !== '' || all.findIndex(one => one.name === '') === at,
    )
    request.respond(describeScramCredentials(new Map(users), { users: asked ?? null }))
  } catch (error) {
    request.respond(failure(error))
  }
}

function credentialsOf(configs: Configs): Map<number, { mechanism: number; iterations: number }> {
  return new Map(
    [...SCRAM_MECHANISMS]
      .filter(([, key]) => configs.has(key))
      .map(([mechanism, key]) => [
        mechanism,
        { mechanism, iterations: Number(configs.get(key)!.slice(ITERATIONS.length)) },
      ]),
  )
}
