/**
 * Simulates an operator during a trial of a service. For the conditions that need it, the operator adds partitions and
 * resets a group's offsets, as with Kafka's command line tools.
 */
import { waitUntil } from '../../../../workloads/clients/client-script.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../../config/client.ts'
import { isSentInput } from '../../../config/input.ts'
import { Admin } from '../../../kafka/client/admin/admin.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { coded } from '../../../../checkers/verdict.ts'
import type { HostContext } from '../service-state.ts'

const RETRY_US = msToUs(500)
/** How long the operator waits or retries: longer than a grace period, a session timeout and a rebalance together. */
const PATIENCE_US = msToUs(150_000)

export function* runOperator(context: HostContext, definition: ResolvedService): Task<void> {
  const feeds = definition.feeds.map(({ name }) => name)
  const { env, spec, facts, runState, isAsked } = context
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, ...spec.config, clientId: 'operator' })
  if (isAsked === undefined) {
    yield* addPartitions(context, admin)
    if (facts.conditions.rewind !== undefined) yield* rewind(context, admin, feeds)
  } else {
    // Beside real processes, the experiment runner says when each task is due.
    yield* runState.experiments.serveOperator(task =>
      task === 'rewind' ? resetGroups(context, admin, feeds) : addPartitions(context, admin),
    )
  }
  admin.close()
}

function* addPartitions({ env, operations }: HostContext, admin: Admin): Task<void> {
  const begin = env.now()
  for (const operation of operations) {
    if (operation.f !== 'create-partitions') continue
    yield* waitUntil(env, begin, operation.at)
    yield* retry(env, function* () {
      const results = yield* admin.createPartitions([{ topic: operation.topic, totalCount: operation.count }])
      // An earlier attempt that got no response may have added the partitions.
      return results.every(result => result.ok || result.error === 'INVALID_PARTITIONS')
    })
  }
}

function* rewind(context: HostContext, admin: Admin, feeds: readonly string[]): Task<void> {
  const { env, runState, orchestrator, allOperations, isBusy, stop } = context
  const senders = [...new Set(allOperations.filter(isSentInput).map(({ client }) => client))]
  yield* stop.wait()
  while (senders.some(isBusy) || orchestrator.inDeploy.length > 0) yield* env.sleep(RETRY_US).wait()
  const { traffic } = runState
  if (traffic === undefined) return
  const begin = env.now()
  const hasCaughtUp = (): boolean => traffic.hasCaughtUp(new Set(feeds))
  const isStuck = (): boolean => env.now() >= Math.max(begin, traffic.lateWork?.progressAt ?? 0) + PATIENCE_US
  while (!hasCaughtUp() && !isStuck()) yield* env.sleep(RETRY_US).wait()
  // A restart would hide that a service is stuck.
  if (hasCaughtUp() && traffic.groupIds.length > 0) yield* resetGroups(context, admin, feeds)
  else runState.reducedConditions.rewind = 0
  traffic.settings.waitsFor(env.now() - begin)
}

function* resetGroups({ env, runState, orchestrator }: HostContext, admin: Admin, feeds: readonly string[]) {
  const traffic = runState.traffic!
  const startAgain = orchestrator.stopPrograms(traffic.readers)
  while (orchestrator.inDeploy.length > 0) yield* env.sleep(RETRY_US).wait()
  // A coordinator refuses the offsets until the sessions of members that did not leave have expired.
  for (const group of traffic.groupIds)
    if (!(yield* retry(env, () => resetOffsets(admin, traffic, group, feeds), traffic.settings.waitedUs)))
      runState.exceededLimit = coded('condition-not-met', `the offsets of group ${group} could not be reset in time`)
  startAgain()
}

function* resetOffsets(admin: Admin, traffic: ServiceTraffic, group: string, feeds: readonly string[]): Task<boolean> {
  const committed = yield* admin.groups.listOffsets(group)
  if (!committed.ok) return false
  const beginnings = traffic.beginnings(Math.max)
  const offsets = [...traffic.ends()].flatMap(({ topic, partition }) => {
    const name = partitionName(topic, partition)
    const offset = Math.max(beginnings.get(name) ?? 0, traffic.shapes.startOf(name))
    return feeds.includes(topic) && committed.value.has(name) ? { topic, partition, name, offset } : []
  })
  if (!(yield* admin.groups.alterOffsets(group, offsets)).every(({ ok }) => ok)) return false
  traffic.rewinds(group, new Map(offsets.map(({ name, offset }) => [name, offset])))
  return true
}

function* retry(env: Env, attempt: () => Task<boolean>, longerUs = 0): Task<boolean> {
  const deadline = env.now() + PATIENCE_US + longerUs
  while (!(yield* attempt())) {
    if (env.now() >= deadline) return false
    yield* env.sleep(RETRY_US).wait()
  }
  return true
}
