/** Waits until the instances of a service read their feeds, and finds out whether they can run side by side. */
import type { Millis } from '../../base/time.ts'
import { isIdle } from '../../trial/cluster-health.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { patient, type Stage } from './stage.ts'
import { LATE_MS, MAX_FAILED_STARTS, SILENCE_MS, STALL_MS, START_MS, SUBSCRIBE_MS } from './wait-limits.ts'

export interface InstanceProblem {
  readonly reason: string
  /** A single instance would work. */
  readonly isOfSecond: boolean
}

interface StartListener {
  onSilence(): void
  /** A wait that tells the user what it is for. */
  wait(what: string, condition: () => boolean, limitMs: Millis): Promise<void>
}

const ofAll = (reason: string): InstanceProblem => ({ reason, isOfSecond: false })
const ofSecond = (reason: string): InstanceProblem => ({ reason, isOfSecond: true })

export function isReady(stage: Stage, definition: ServiceDefinition): boolean {
  const { instances, ways, trial } = stage
  const all = [...instances.values()]
  // Such processes come and go, and may never all be there at once.
  if (stage.endsWhenIdle) return all.some(one => one.isReading) && !ways.isRebalancing && isIdle(trial)
  // A program beside the main one may be a server that reads no topic.
  const areReading =
    definition.services === undefined ? all.every(one => one.isReading) : all.some(one => one.isReading)
  return areReading && all.every(one => one.isRunning) && !ways.isRebalancing && isIdle(trial)
}

/** @param feeds without any, the topics do not exist, so the service may get no further than to ask for them */
export async function awaitStart(
  stage: Stage,
  definition: ServiceDefinition,
  feeds: readonly string[],
  { onSilence, wait }: StartListener,
): Promise<InstanceProblem | undefined> {
  const all = () => [...stage.instances.values()]
  const hasFailed = (): boolean => all().every(({ ends }) => ends >= MAX_FAILED_STARTS)
  const hasConnected = (): boolean => all().some(one => one.hasConnected) || hasFailed()
  if (!(await stage.until(hasConnected, patient(SILENCE_MS)))) onSilence()
  if (!(await stage.until(hasConnected, patient(START_MS - SILENCE_MS))))
    return ofAll('the command never connected to Kafka; does it take its brokers from KAFKA_BOOTSTRAP_SERVERS?')
  if (feeds.length === 0) {
    await stage.until(
      () => stage.topics.reads.size + stage.topics.lookedUp.size > 0 || hasFailed(),
      patient(SUBSCRIBE_MS),
    )
    await stage.until(() => isReady(stage, definition) || hasFailed(), patient(2 * LATE_MS))
    await stage.until(hasFailed, patient(LATE_MS))
    return undefined
  }
  const hasOneFailed = (): boolean =>
    all().some(one => one.isReading) && all().some(one => one.ends >= MAX_FAILED_STARTS)
  const isDecided = (): boolean => isReady(stage, definition) || hasFailed() || hasOneFailed()
  const asksForFeed = (): boolean => feeds.some(name => stage.topics.lookedUp.has(name) || stage.topics.reads.has(name))
  if (!(await stage.until(isDecided, patient(SUBSCRIBE_MS))) && asksForFeed())
    await wait('all instances to read', isDecided, patient(STALL_MS))
  if (hasFailed()) return ofAll('the command ends as soon as it has started')
  if (hasOneFailed()) return ofSecond('a second instance ends as soon as it has started')
  if (!all().some(one => one.isReading) && !stage.endsWhenIdle)
    return ofAll(
      `the command connected to Kafka, but read no topic; ` +
        `it asks for ${[...stage.topics.lookedUp].join(', ') || 'none'}`,
    )
  return undefined
}

/** Instances that assign their partitions themselves, or have a group each, would do all work twice. */
export function sharingProblem(stage: Stage, definition: ServiceDefinition, ids: readonly number[]) {
  const { ways, instances } = stage
  const readersOf = (id: number) => new Set(ways.passed(id).flatMap(one => (one.kind === 'fetch' ? [one.host] : [])))
  const isInOneGroup = ids.every(id => ways.readers.get(ways.feedOf(id))?.size === 1) && stage.topics.groups.size === 1
  if (definition.instances === undefined && !isInOneGroup && ids.every(id => readersOf(id).size === instances.size))
    return ofSecond('each instance reads all records, since they share no group')
  const ends = [...instances.values()].map(one => one.ends)
  if (ends.includes(0) && ends.some(one => one >= MAX_FAILED_STARTS))
    return ofSecond('a second instance does not stay up')
  return undefined
}
