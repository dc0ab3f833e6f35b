/**
 * Why services make no progress: for each partition that they have not read to its end, the record at which it stands,
 * and the exception that is thrown there, or the call or statement that never returned.
 */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { COMMIT_REQUEST } from '../../src/sim-api/observations/service.ts'
import { loggedMessage } from '../../src/trace/words/services.ts'
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { duration } from '../../src/base/words.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import { withProgram } from '../story/host-names.ts'
import { stepAt, type StoryStep, untimed } from '../story/story.ts'
import { type Fact, factsOf, type Act, idsIn, isSameProcess, requestsOf } from '../story/user-facts.ts'
import { holds } from '../story/find-subject.ts'
import { type Attempt, hasSucceeded, attemptText } from '../story/attempts.ts'
import { gaveUpOnCoordinator } from './lost-coordinator.ts'
import { type Detector, faultsDuring, type FoundCause, idAt, recordFrom, type Scene } from './scene.ts'
import { type Failure, failuresIn } from './thrown-errors.ts'
import { differingSubscriptions, topicOf, unreadFeed } from './unread-topics.ts'

/** The record at which a partition stands. */
interface Stand {
  readonly partition: string
  readonly offset: number
  readonly id: string | undefined
  readonly reads: readonly Fact<'client-polled'>[]
}

/** What waits for longer than this at the end of the run is not merely slow. */
const NEVER_US = 30_000_000
/** Time that a consumer may take to stop: after an error, or at the end of the trial. */
const SHUTDOWN_US = 11_000_000
const CONSUMING = /^(?:Fetch|Heartbeat|ConsumerGroupHeartbeat|JoinGroup|LeaveGroup)$/

export const stuckPartitions: Detector = scene => {
  const { anomaly } = scene.finding
  if (anomaly !== 'no-progress') return []
  const { unread = [] } = serviceEvidence(scene.finding)
  const ofTopics = [...new Set(unread.map(({ partition }) => topicOf(partition)))].flatMap(
    topic => unreadFeed(topic, scene) ?? [],
  )
  const failures = failuresIn(scene)
  const stands = unread
    .filter(({ partition }) => !ofTopics.some(({ cause }) => cause.evidence['topic'] === topicOf(partition)))
    .map(({ partition, offset }) => standOf(partition, offset, failures, scene))
  const own = stands.map(stand => throwsAt(stand, stands, failures, scene) ?? waitsAt(stand, stands, failures, scene))
  const explained = own.flatMap(found => found ?? [])
  const unfetched = stands.flatMap(({ partition, reads }) => (reads.length === 0 ? partition : []))
  const ofProcess =
    explained.length > 0
      ? undefined
      : (failingProcess(failures, scene) ??
        stoppedConsumer(failures, scene) ??
        gaveUpOnCoordinator(scene) ??
        differingSubscriptions(unfetched, scene))
  const others = stands.flatMap((stand, nth) =>
    own[nth] === undefined ? [{ cause: causeOf('stuck-partition', `${standsText(stand)}.`, fieldsOf(stand)) }] : [],
  )
  return [...ofTopics, ...explained, ...(ofProcess === undefined ? [] : [ofProcess]), ...others]
}

/**
 * A client fetches and commits whole batches. Within one, the partition stands at the record that an error names, or
 * else behind those that have their result.
 */
function standOf(partition: string, fetched: number, failures: readonly Failure[], scene: Scene): Stand {
  const { timeline, attempts } = scene
  const at = (offset: number): Stand => ({
    partition,
    offset,
    id: idAt(partition, offset, timeline),
    reads: scene.reads.filter(read => holds(read, { partition, offset })),
  })
  const committed = Object.values(timeline.groups).flatMap(
    group => group.committed[partition]?.at(-1)?.[1]?.offset ?? [],
  )
  const first = committed.length === 0 ? fetched : Math.min(...committed)
  const waiting = Object.keys(timeline.partitions[partition]?.records ?? {})
    .map(Number)
    .filter(offset => offset >= first)
    .map(at)
  const named = waiting.find(stand => failures.filter(failure => names(failure, stand)).length > 1)
  const isDone = ({ id = '' }: Stand): boolean => {
    const own = attempts.filter(({ ids }) => ids.includes(id))
    // The first of several steps may have succeeded.
    return own.some(one => one.isWrite && hasSucceeded(one)) && hasSucceeded(own.at(-1)!)
  }
  return (
    named ??
    waiting.find(stand => stand.reads.length > 0 && !isDone(stand)) ??
    at(recordFrom(partition, first, timeline))
  )
}

const names = ({ error, place }: Failure, { partition, offset, id }: Stand): boolean =>
  place === undefined ? hasName(error, id ?? '') : place.partition === partition && place.offset === offset

const recordName = ({ id, offset }: Stand): string =>
  id === undefined ? `the record at offset ${offset}` : `record ${id}`

const standsText = ({ partition, offset, id }: Stand): string =>
  `${partition} stands at ${id === undefined ? `offset ${offset}` : `record ${id} (offset ${offset})`}`

const fieldsOf = ({ partition, offset, id }: Stand): Cause['evidence'] => ({
  id: id === undefined ? null : Number(id),
  partition,
  offset,
})

function readStep(stand: Stand, act: Act, { nameOf, timeline }: Scene): StoryStep[] {
  const read = stand.reads.findLast(one => one.index < act.index && isSameProcess(one, act))
  if (read === undefined) return []
  const { partition, offset } = stand
  const content = timeline.partitions[partition]?.records[offset]
  const text = `${nameOf(read.event.host)} reads ${recordName(stand)}, at offset ${offset} of ${partition}`
  return [
    stepAt({ code: 'polled' }, content === undefined ? `${text}.` : `${text}: ${content}`, read.index, read.event),
  ]
}

/** An error of Kafka's client that passes through the handler, such as a refused commit, is not the record's fault. */
const isOfClient = ({ error }: Failure): boolean =>
  error.startsWith('KafkaJS') && !/too large|larger than|invalid/i.test(error)

/** Nor is a connection that is gone: to park the record would be the wrong fix. */
const OF_CONNECTION =
  /connect|ECONN|EPIPE|ETIMEDOUT|time-?out|timed out|\bterminated|fetch failed|socket|\bpool\b|aborted/i

/** An error reaches the handler with the response, or after the rollback that follows it. */
const isAt = ({ end }: Attempt, time: number): boolean => end !== undefined && Math.abs(time - end.event.time) < 100_000

function throwsAt(
  stand: Stand,
  stands: readonly Stand[],
  failures: readonly Failure[],
  scene: Scene,
): FoundCause | undefined {
  /** A failure that names no record is this one's if the last fetch before it brought no other stuck record. */
  const follows = (failure: Failure): boolean => {
    if (failure.place !== undefined || idsIn(failure.error).length > 0) return false
    const read = scene.reads.findLast(one => one.index < failure.index && isSameProcess(one, failure))
    return read !== undefined && stands.every(other => other.reads.includes(read) === (other === stand))
  }
  const own = failures.filter(failure => names(failure, stand) || follows(failure))
  // The error that lasts, not one that a fault caused on the way.
  const last = own.findLast(({ isThrown }) => isThrown) ?? own.at(-1)
  const same = own.filter(({ error, source }) => error === last?.error && source === last.source)
  const [first] = same
  // kafkajs repeats most errors, but stops its consumer at a TypeError or a SyntaxError.
  const hasStopped =
    last !== undefined && Math.abs((silentSince(last, scene) ?? Infinity) - last.event.time) < SHUTDOWN_US
  if (first === undefined || (same.length < 2 && !hasStopped)) return undefined
  // One error after a fault says nothing about the record.
  const readAt = stand.reads.findLast(({ index }) => index < first.index)?.event.time ?? 0
  if (same.length < 2 && faultsDuring(readAt, first.event.time, scene.timeline).length > 0) return undefined
  // Nor do errors that have ended with the fault that caused them.
  if (same.every(({ event: { time } }) => scene.attempts.some(one => one.isInjected && isAt(one, time))))
    return undefined
  // An error that also comes after other records, such as a lost connection, is not this record's.
  const all = failures.filter(({ error, place }) => error === first.error && place === undefined)
  if (isOfClient(first) || (!names(first, stand) && same.length * 2 <= all.length)) return undefined
  const isOfConnection = OF_CONNECTION.test(first.error)
  if (isOfConnection && hasStopped) return undefined
  const does = `${first.isThrown ? 'throws' : 'ends with'} ${first.error}`
  const times = same.length === 1 ? '' : ` (${same.length} times)`
  const then = hasStopped
    ? 'Its consumer stops, and the process goes on without it'
    : 'It gets the record again and again'
  const text = `${standsText(stand)}: there the service ${does}${times}. ${then}.`
  const step = `${scene.nameOf(first.event.host)} ${does}. ${then}.`
  return {
    cause: causeOf(
      isOfConnection ? 'connection-not-restored' : 'poison-record',
      text,
      { ...fieldsOf(stand), error: first.error, times: same.length },
      first.source,
    ),
    steps: [
      ...readStep(stand, first, scene),
      { ...stepAt({ code: 'cause' }, step, first.index, first.event), source: first.source },
    ],
  }
}

function waitsAt(
  stand: Stand,
  stands: readonly Stand[],
  failures: readonly Failure[],
  scene: Scene,
): FoundCause | undefined {
  const { attempts, timeline } = scene
  const waiting = attempts.findLast(one => {
    if (one.end !== undefined || one.kind === 'send') return false
    const read = scene.reads.findLast(other => other.index < one.index && isSameProcess(other, one))
    const isOwn =
      one.ids.length > 0
        ? one.ids.includes(stand.id ?? '')
        : stands.find(other => read !== undefined && other.reads.includes(read)) === stand
    if (!isOwn) return false
    // A process that gave up on it would have done something since: a retry, or a commit.
    const hasGoneOn =
      failures.some(other => other.index > one.index && other.isThrown && isSameProcess(other, one)) ||
      attempts.some(other => other.index > one.index && isSameProcess(other, one) && other.detail === one.detail) ||
      stand.reads.some(other => other.index > one.index && isSameProcess(other, one))
    return !hasGoneOn && endOf(one, scene) - one.event.time > NEVER_US
  })
  if (waiting === undefined) return undefined
  const [who, waited] = [scene.nameOf(waiting.event.host), duration(endOf(waiting, scene) - waiting.event.time)]
  const text = `${standsText(stand)}: the ${attemptText(waiting)} of ${who} has had no response for ${waited}.`
  const evidence = { ...fieldsOf(stand), operation: waiting.kind, text: waiting.detail }
  const step = stepAt(
    { code: 'cause' },
    `${who} begins its ${attemptText(waiting)}, which never returns.`,
    waiting.index,
    timeline.events[waiting.index]!,
  )
  return {
    cause: causeOf('never-returns', text, evidence, waiting.event.source),
    steps: [...readStep(stand, waiting, scene), step],
  }
}

/** Until when the process ran. */
const endOf = (act: Act, { timeline, trace }: Scene): number =>
  factsOf('process-stopped', 'stopped', timeline, trace).find(
    ({ index, event }) => index > act.index && event.host === act.event.host,
  )?.event.time ?? timeline.end

function failingProcess(failures: readonly Failure[], scene: Scene): FoundCause | undefined {
  const { failedPrograms = [] } = serviceEvidence(scene.finding)
  const ofFailed = ({ event }: Act): boolean =>
    failedPrograms.some(name => scene.nameOf(event.host) === withProgram(event.host, name))
  const end = failures.findLast(one => !one.isThrown && ofFailed(one))
  if (end === undefined) return undefined
  const thrown = failures.findLast(one => one.isThrown && one.index < end.index && isSameProcess(one, end))
  const text = `${scene.nameOf(end.event.host)} ends with ${end.error}${thrown ? `, after ${thrown.error}` : ''}.`
  return { cause: causeOf('process-fails', text, { end: end.error, error: thrown?.error ?? null }, thrown?.source) }
}

/** When the process sent its last request as a consumer, if that was long before its end. */
function silentSince(act: Act, scene: Scene): number | undefined {
  const end = endOf(act, scene)
  const last = requestsOf(act.event.host, CONSUMING, scene.timeline).findLast(at => at < end - SHUTDOWN_US)
  return last !== undefined && last < end - SHUTDOWN_US - NEVER_US ? last : undefined
}

/** A consumer that falls silent right after an error has crashed. Without one, its handler may still be waiting. */
function stoppedConsumer(failures: readonly Failure[], scene: Scene): FoundCause | undefined {
  const { timeline, trace } = scene
  const join = factsOf('service-joins', 'call', timeline, trace).findLast(one => silentSince(one, scene) !== undefined)
  if (join === undefined) return undefined
  const time = silentSince(join, scene)!
  const isThen = (one: Act): boolean => isSameProcess(one, join) && Math.abs(one.event.time - time) < SHUTDOWN_US
  const thrown = failures.findLast(isThen)
  const logged = factsOf('service-wrote', 'note', timeline, trace).findLast(
    one => isThen(one) && /\bcrash/i.test(loggedMessage(one.data.line)),
  )
  const refused = factsOf('service-refused', 'retry', timeline, trace).findLast(
    one => isThen(one) && one.data.request.startsWith(COMMIT_REQUEST),
  )
  const error = thrown?.error ?? (logged && loggedMessage(logged.data.line)) ?? refused?.data.error ?? null
  const hasLeft = requestsOf(join.event.host, /^LeaveGroup$/, timeline).includes(time)
  // A consumer that has fetched again since the error is alive, and its handler waits.
  const hasResumed =
    thrown !== undefined && scene.reads.some(one => one.index > thrown.index && isSameProcess(one, join))
  if (!hasLeft && (error === null || hasResumed)) return undefined
  const [who, after] = [scene.nameOf(join.event.host), error === null ? '' : `, after ${error}`]
  const text = `The consumer of ${who} stopped for ever${after}. The process went on without it.`
  return {
    cause: causeOf('consumer-stopped', text, { group: join.data.groupId, error }, thrown?.source),
    steps: [{ ...untimed({ code: 'cause' }, `The consumer of ${who} stops, and never fetches again${after}.`), time }],
  }
}
