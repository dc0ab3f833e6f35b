/**
 * Waits until the instances of a service (its real processes) have started and read their feeds (input topics). It also
 * finds out whether several instances can run side by side.
 */
import type { Millis } from '../../base/time.ts'
import { isIdle } from '../cluster-health.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import type { LiveCluster } from './live-cluster.ts'
import type { Instance } from './instance-state.ts'
import {
  LATE_WORK_MS,
  MAX_FAILED_STARTS,
  MAX_WAIT_MS,
  scaledTimeout,
  SHOW_OUTPUT_AFTER_MS,
  STALL_MS,
  START_MS,
  SUBSCRIBE_MS,
} from './wait-limits.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'

export interface InstanceProblem {
  readonly code: ReasonCode
  readonly reason: string
  /** Whether the problem only concerns a second instance, so that a single instance would work. */
  readonly affectsOnlySecond: boolean
}

interface StartListener {
  /** This is called if the processes have not connected for so long that the user should see their output. */
  onSilence(): void
  /** Waits for the condition, and tells the user `what` is awaited if that takes long. */
  wait(what: string, condition: () => boolean, limitMs: Millis): Promise<void>
}

const problemOfAll = (code: ReasonCode, reason: string): InstanceProblem => ({ code, reason, affectsOnlySecond: false })
const problemOfSecond = (reason: string): InstanceProblem => ({ code: 'start-failed', reason, affectsOnlySecond: true })

/** Whether all instances are up and consuming, no group is rebalancing, and the cluster has recovered. */
export function isReady(cluster: LiveCluster, definition: ResolvedService): boolean {
  const { instances, tracker, trial } = cluster
  const all = [...instances.values()]
  if (all.some(one => one.isRunning && (one.awaitsReadyLine || one.closedPorts.size > 0))) return false
  // Processes that exit when they are idle may never all run at the same time.
  if (cluster.exitsWhenIdle) return all.some(one => one.isReading) && !tracker.isRebalancing && isIdle(trial)
  if (all.some(one => cluster.mustRead(one) && !one.isReading)) return false
  // If the service has several programs, some may be servers that read no topic.
  const areReading =
    definition.services === undefined ? all.every(one => one.isReading) : all.some(one => one.isReading)
  const onlyServesHttp = cluster.takesRequests && definition.feeds.length === 0
  return (areReading || onlyServesHttp) && all.every(one => one.isRunning) && !tracker.isRebalancing && isIdle(trial)
}

/**
 * Waits for the start, and returns what went wrong, if anything.
 * @param feeds if it is empty, the topics do not exist, so the service may get no further than asking for them
 */
export async function awaitStart(
  cluster: LiveCluster,
  definition: ResolvedService,
  feeds: readonly string[],
  { onSilence, wait }: StartListener,
): Promise<InstanceProblem | undefined> {
  const all = () => [...cluster.instances.values()]
  const haveAllFailed = (): boolean => [...cluster.instances.keys()].every(host => cluster.failsToStart(host))
  const problem = cluster.takesRequests ? await awaitListeners(cluster, onSilence) : undefined
  if (problem !== undefined) return problem
  // A server may connect to Kafka only for its first request.
  const onlyServesHttp = cluster.takesRequests && feeds.length === 0
  const hasConnected = (): boolean => onlyServesHttp || all().some(one => one.hasConnected) || haveAllFailed()
  if (!(await cluster.until(hasConnected, scaledTimeout(SHOW_OUTPUT_AFTER_MS)))) onSilence()
  if (!(await cluster.until(hasConnected, scaledTimeout(START_MS - SHOW_OUTPUT_AFTER_MS))))
    return problemOfAll(
      'no-input',
      'the command never connected to Kafka; does it take its brokers from KAFKA_BOOTSTRAP_SERVERS?',
    )
  const haveReadyLines = (): boolean =>
    haveAllFailed() || all().every(one => !one.awaitsReadyLine || one.exitCount >= MAX_FAILED_STARTS)
  await wait('the `ready` line', haveReadyLines, scaledTimeout(MAX_WAIT_MS))
  if (!haveReadyLines()) return problemOfAll('start-failed', 'a process wrote no line that matches `ready`')
  if (onlyServesHttp) return undefined
  if (feeds.length === 0) {
    // This run only learns which topics the service asks for, so it gives the service time to ask for all of them.
    await cluster.until(
      () => cluster.topics.reads.size + cluster.topics.lookedUp.size > 0 || haveAllFailed(),
      scaledTimeout(SUBSCRIBE_MS),
    )
    await cluster.until(() => isReady(cluster, definition) || haveAllFailed(), scaledTimeout(2 * LATE_WORK_MS))
    await cluster.until(haveAllFailed, scaledTimeout(LATE_WORK_MS))
    return undefined
  }
  const hasSecondFailed = (): boolean =>
    all().some(one => one.isReading) && all().some(one => one.exitCount >= MAX_FAILED_STARTS)
  const isSettled = (): boolean => isReady(cluster, definition) || haveAllFailed() || hasSecondFailed()
  const asksForFeed = (): boolean =>
    feeds.some(name => cluster.topics.lookedUp.has(name) || cluster.topics.reads.has(name))
  if (!(await cluster.until(isSettled, scaledTimeout(SUBSCRIBE_MS))) && asksForFeed())
    await wait('all instances to read', isSettled, scaledTimeout(STALL_MS))
  if (haveAllFailed()) return problemOfAll('start-failed', 'the command ends as soon as it has started')
  const failed = all().find(one => one.exitCount >= MAX_FAILED_STARTS)
  // If all instances of one program have exited, `awaitPrograms` reports that, with the name of the program.
  if (cluster.hasSeveralPrograms && failed && all().every(one => one.program !== failed?.program || one.exitCount > 0))
    return undefined
  if (hasSecondFailed()) return problemOfSecond('a second instance ends as soon as it has started')
  if (!all().some(one => one.isReading) && !cluster.exitsWhenIdle)
    return problemOfAll(
      'no-input',
      `the command connected to Kafka, but read no topic; ` +
        `it asks for ${[...cluster.topics.lookedUp].join(', ') || 'none'}`,
    )
  return undefined
}

/** Waits until the instances listen for HTTP requests, and returns what went wrong, if anything. */
async function awaitListeners(cluster: LiveCluster, onSilence: () => void): Promise<InstanceProblem | undefined> {
  const all = () => [...cluster.instances.values()]
  const notListening = () => all().filter(one => one.closedPorts.size > 0)
  const isSettled = (): boolean =>
    [...cluster.instances].every(([host, one]) => one.closedPorts.size === 0 || cluster.failsToStart(host))
  if (!(await cluster.until(isSettled, scaledTimeout(SHOW_OUTPUT_AFTER_MS)))) onSilence()
  await cluster.until(isSettled, scaledTimeout(START_MS))
  if (notListening().length === 0) return undefined
  const [{ program }] = notListening() as [Instance]
  if (notListening().length < cluster.hostsOf(program).length)
    return problemOfSecond('a second instance does not listen for HTTP')
  const who = program === undefined ? 'the command' : `the program ${program}`
  if (notListening().some(({ exitCount }) => exitCount > 0))
    return problemOfAll('start-failed', `${who} ended before it listened for HTTP`)
  return problemOfAll(
    'requests-failed',
    `${who} never listened for HTTP; it must take its port from PORT, or the request needs a \`port\``,
  )
}

/**
 * Warns if the run fell back to one instance, since whatever stopped the second instance may be a bug in production.
 */
export const singleInstanceWarnings = (singleInstanceReason: string | undefined): readonly string[] =>
  singleInstanceReason === undefined
    ? []
    : [
        `the verdict holds only for a single instance: ${singleInstanceReason}. Set \`instances\` to the number that you run`,
      ]

/**
 * Detects instances that cannot share the work. Instances that assign their partitions themselves, or have a group
 * each, would handle every record twice.
 */
export function workSharingProblem(cluster: LiveCluster, definition: ResolvedService, ids: readonly number[]) {
  const { tracker, instances } = cluster
  const records = ids.filter(id => !tracker.isRequest(id) || tracker.consumersOf(id).size > 0)
  const areReadByAll = records.length > 0 && records.every(id => tracker.consumersOf(id).size === instances.size)
  const isInOneGroup =
    records.every(id => tracker.groupsByTopic.get(tracker.feedOf(id))?.size === 1) && cluster.topics.groups.size === 1
  if (definition.instances === undefined && !isInOneGroup && areReadByAll)
    return problemOfSecond('each instance reads all records, since no group divides the partitions among them')
  const exitCount = [...instances.values()].map(one => one.exitCount)
  if (exitCount.includes(0) && exitCount.some(one => one >= MAX_FAILED_STARTS))
    return problemOfSecond('a second instance does not stay up')
  return undefined
}
