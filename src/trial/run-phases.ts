/** The phases of a run, from the start of the cluster to the end of the drain. run-plan.ts lists and drives them. */
import type { DrainResult } from '../../workloads/contract.ts'
import { partitionForId } from '../base/java-hash.ts'
import { partitionName } from '../base/names/partition-name.ts'
import { Future } from '../base/task.ts'
import { type Micros, US_PER_MS } from '../base/time.ts'
import { brokersOf } from '../config/cluster.ts'
import type { Env } from '../simulator/api/env.ts'
import type { Plan } from '../plan/plan.ts'
import type { Simulation } from '../simulator/kernel/simulation.ts'
import { abortableTransactions, abortHanging } from './abort-hanging.ts'
import { checkRecovery, type Recovery } from './check-trial.ts'
import { hasAllLeaders, hasRecovered, isIdle } from './cluster-health.ts'
import { createTopics } from './create-topics.ts'
import { DRAIN_HOST } from '../backend/reserved-hosts.ts'
import { RunningTrial } from './running-trial.ts'
import { awaitOperations, hadFaults } from './users/await-operations.ts'
import { rejectOutsideWait } from './users/outside-waits.ts'
import { withAnyState } from '../../workloads/kinds.ts'
import { hasUserState } from '../../workloads/user/user-state.ts'

export const SETUP_LIMIT_US = 60_000_000
const STEP_US = 20 * US_PER_MS

interface Advance {
  readonly simulation: Simulation
  readonly until: Micros
}

/** Steps of virtual time. Between two steps the trial checks the state of the simulation, for example for leaders. */
export type Steps<T> = Generator<Advance, T, void>

/** @returns undefined when the cluster did not start */
export function* runSteps(trial: RunningTrial): Steps<Recovery | undefined> {
  if (!(yield* startCluster(trial))) return undefined
  yield* runFaultPhase(trial)
  if (trial.userNemesis) yield* until(trial, trial.userNemesis.overtimeUs, trial.userNemesis.hasReturned)
  return yield* endTrial(trial)
}

/** From the end of the fault phase to the end of the history. */
export function* endTrial(trial: RunningTrial): Steps<Recovery> {
  const recovery = yield* recover(trial)
  rejectOutsideWait(trial)
  if (recovery.drain?.complete === true) yield* awaitAgreement(trial)
  trial.driver.completeHistory?.(recovery.drain)
  return recovery
}

/** @returns false when some partition has no leader in time */
export function* startCluster(trial: RunningTrial): Steps<boolean> {
  const { world, plan, driver } = trial
  world.startServers()
  const topicsCreated = createTopics(trial, bootstrapServersOf(plan), driver.setup)
  const isUp = (): boolean => topicsCreated.isSettled && hasAllLeaders(trial)
  yield* until(trial, driver.setup?.limitUs ?? SETUP_LIMIT_US, isUp)
  return isUp()
}

function* runFaultPhase(trial: RunningTrial): Steps<void> {
  const { simulation, clients, world, plan } = trial
  const start = simulation.now
  if (hasUserState(trial))
    trial.runState.isWithoutFaults = () => !hadFaults(trial) && Object.keys(plan.conditions ?? {}).length === 0
  trial.startFaults()
  clients.startAll(world)
  for (const at of trial.driver.replayInputs?.() ?? []) yield { simulation, until: start + at }
  const end = Math.max(simulation.now, start + plan.timing.chaosUs)
  const isSent = (): boolean => trial.runState.isInputSent || !trial.runState.given.waitsForInput
  if (!isSent()) return yield* until(trial, end - simulation.now, isSent)
  if (plan.timing.endsWhenIdle !== true) return yield { simulation, until: end }
  const lastAt = plan.operations.reduce((last, { at }) => Math.max(last, at), 0)
  // One step more, so that the last operation has begun and can bring a fault that waits for it.
  yield { simulation, until: Math.min(end, start + lastAt + STEP_US) }
  yield* until(trial, end - simulation.now, () => isIdle(trial))
  if (plan.timing.idleUs) yield { simulation, until: Math.min(end, simulation.now + plan.timing.idleUs) }
}

/** Heals all faults, waits until the cluster has recovered and the clients are done, and reads everything back. */
function* recover(trial: RunningTrial): Steps<Recovery> {
  const { simulation, world, stopClients } = trial
  const { settleUs } = trial.plan.timing
  trial.nemesis?.healAll()
  simulation.calm()
  // A delayed copy of an earlier change of a quota or a topic may still arrive.
  world.admin.restoreSettings()
  const healedAt = simulation.now
  const deadline = healedAt + settleUs
  stopClients.complete()
  const isRecovered = (): boolean => hasRecovered(trial)
  for (const time of awaitOperations(trial)) yield { simulation, until: time }
  yield* until(trial, deadline - simulation.now, isRecovered)
  yield* awaitUsersClients(trial, deadline)

  const drain = startDrain(trial)
  // The drain has at least half of the settling time, even if the cluster has recovered late.
  yield* until(trial, Math.max(settleUs / 2, deadline - simulation.now), () => {
    // The drain needs group and transaction coordinators. If the partition of a coordinator loses its leader only now,
    // and the replicas that could lead it are down permanently, they must be started after all.
    trial.nemesis?.completeCore()
    return drain.result.isSettled
  })
  // A replica may have left its ISR again during the drain, and has until the deadline to return.
  if (simulation.now < deadline) yield* until(trial, deadline - simulation.now, isRecovered)
  const recovery = { healedAt, drain: resultIfDone(drain), unread: drain.unread }
  return recovery.drain === undefined ? yield* drainBehindLostMarkers(trial, drain, recovery) : recovery
}

/** Users' clients get more time than the plan's if their timeouts are longer. They may set one while this waits. */
function* awaitUsersClients(trial: RunningTrial, deadline: Micros): Steps<void> {
  const { simulation, clients } = trial
  const leftUs = (): Micros =>
    deadline + (hasUserState(trial) ? trial.runState.clientSettings.waitedUs : 0) - simulation.now
  const isDone = (): boolean => hasRecovered(trial) || clients.unfinished.length === 0
  while (leftUs() > 0 && !isDone()) yield* until(trial, leftUs(), isDone)
}

/**
 * Lets an operator abort the transactions whose marker was lost as the configuration permits, and gives the drain more
 * time. Liveness is checked first, so that neither the aborts nor this time can hide a lack of progress.
 */
function* drainBehindLostMarkers(trial: RunningTrial, drain: Drain, recovery: Recovery): Steps<Recovery> {
  const hanging = abortableTransactions(trial)
  const { env } = drain
  if (hanging.length === 0 || env === undefined) return recovery
  const liveness = checkRecovery(trial, recovery)
  trial.simulation.schedule(1, () => env.spawn('operator', abortHanging(env, runningBrokers(trial), hanging)))
  yield* until(trial, trial.plan.timing.settleUs / 2, () => drain.result.isSettled)
  return { ...recovery, drain: resultIfDone(drain), liveness }
}

function resultIfDone({ result }: Drain): DrainResult | undefined {
  return result.isSettled ? result.result() : undefined
}

interface Drain {
  readonly result: Future<DrainResult>
  /** Partitions that are not read to their end yet, as far as known. */
  unread: readonly string[]
  /** Of the process that drains. */
  env?: Env
}

/** Starts reading everything back, from a client machine of its own. */
function startDrain(trial: RunningTrial): Drain {
  const { plan, topics, workload, world, recorder, runState } = trial
  const drain: Drain = { result: new Future<DrainResult>(), unread: [] }
  world.simulation.addMachine(DRAIN_HOST)
  world.runClient(DRAIN_HOST, function* (env) {
    drain.env = env
    drain.result.complete(
      yield* withAnyState(workload).drain({
        env,
        topics,
        recorder: recorder.client(DRAIN_HOST),
        bootstrapServers: runningBrokers(trial),
        clients: plan.clients,
        operations: plan.operations,
        runState,
        awaits: partitions => void (drain.unread = partitions),
        awaitsOffsets: group => void (drain.unread = [offsetsPartitionOf(group, plan)]),
      }),
    )
  })
  return drain
}

/** The partition of the offsets topic that has the committed offsets of a group. */
function offsetsPartitionOf(group: string, { cluster }: Plan): string {
  return partitionName('__consumer_offsets', partitionForId(group, cluster.server.offsetsTopicNumPartitions))
}

/** Waits until the in-sync replicas have equal logs, then checks that. Skipped when the cluster has not recovered. */
function* awaitAgreement(trial: RunningTrial): Steps<void> {
  if (!hasRecovered(trial)) return
  const { simulation, invariants, isRunning, plan } = trial
  // ZooKeeper mode also waits for pending changes of ISRs, and one of them may remove a replica, which must return.
  const isWhole = (): boolean => plan.cluster.metadata !== 'zookeeper' || hasRecovered(trial)
  yield* until(trial, plan.timing.settleUs / 2, () => invariants.inSyncReplicasAgree(isRunning) && isWhole())
  invariants.checkSettled(isRunning, simulation.now)
}

/** Advances virtual time in steps until the condition holds or the limit is reached. */
function* until({ simulation }: RunningTrial, limitUs: Micros, condition: () => boolean): Steps<void> {
  const end = simulation.now + limitUs
  while (simulation.now < end && !condition()) yield { simulation, until: Math.min(end, simulation.now + STEP_US) }
}

function runningBrokers({ plan, isPermanentlyDown }: RunningTrial): string[] {
  return bootstrapServersOf(plan).filter(host => !isPermanentlyDown(host))
}

const bootstrapServersOf = ({ cluster }: Plan): string[] => brokersOf(cluster).map(({ host }) => host)
