/** Why an HTTP request lacks a result: the order of its response and its writes decides, and what became of these. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { isSameSink } from '../../src/base/sink-name.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import { isAboutId, isHandedOn } from '../story/finding-fields.ts'
import { type Fact, factsOf, isSameProcess } from '../story/user-facts.ts'
import { type Attempt, hasSucceeded, attemptText } from '../story/attempts.ts'
import { droppedAtSigterm, endOfProcess } from './process-ends.ts'
import { type Detector, faultsDuring, type Scene } from './scene.ts'

interface LostRequest {
  readonly request: Fact<'service-requested'>
  /** Undefined: it got no 2xx. */
  readonly response: Fact<'service-responded'> | undefined
  /** Its writes to the places that lack it, and those to others that have succeeded. */
  readonly wanted: readonly Attempt[]
  readonly done: readonly Attempt[]
  /** Whether other requests got their 2xx before their write had succeeded; undefined: none shows it. */
  readonly isEarly: boolean | undefined
}

export const lostRequest: Detector = scene => {
  const { finding, timeline, trace, attempts } = scene
  const { missed, copies } = serviceEvidence(finding)
  if (isHandedOn(finding)) return []
  const request = factsOf('service-requested', 'call', timeline, trace).find(({ data }) => isAboutId(finding, data.id))
  if (request === undefined || copies !== undefined || (finding.anomaly !== 'never-handled' && !missed)) return []
  const accepted = factsOf('service-responded', 'call', timeline, trace).filter(({ data }) => data.phase === 'accepted')
  const isWanted = ({ place }: Attempt): boolean => missed?.some(one => isSameSink(one, place)) ?? true
  const writesFor = (id: number): Attempt[] =>
    attempts.filter(({ isWrite, ids }) => isWrite && ids.includes(String(id)))
  const own = writesFor(request.data.id)
  const samples = accepted.flatMap(({ data, index }) => {
    const write = data.id === request.data.id ? undefined : writesFor(data.id).find(isWanted)
    return write !== undefined && hasSucceeded(write) ? [write.end!.index > index] : []
  })
  const lost: LostRequest = {
    request,
    response: accepted.find(({ data }) => data.id === request.data.id),
    wanted: own.filter(isWanted),
    done: own.filter(one => !isWanted(one) && hasSucceeded(one)),
    isEarly: samples.length === 0 ? undefined : samples.includes(true),
  }
  // Kafka or a rollback has taken a write that had succeeded.
  if (lost.wanted.some(hasSucceeded)) return []
  const cause = halfWritten(lost, missed, scene) ?? acceptedTooEarly(lost, scene)
  return cause === undefined ? [] : [{ cause }]
}

function halfWritten(lost: LostRequest, missed: readonly string[] | undefined, scene: Scene): Cause | undefined {
  const { request, wanted, done } = lost
  const { id } = request.data
  const [first] = done
  // With an outbox, other statements return the id, and the relay has lost it.
  const isRelayed = factsOf('service-query-ended', 'database', scene.timeline, scene.trace).some(
    ({ data, index }) => hasName(data.result, String(id)) && !done.some(({ end }) => end?.index === index),
  )
  if (first === undefined || missed === undefined || isRelayed) return undefined
  const error = wanted.findLast(one => one.error !== undefined)?.error
  const end = endOfProcess(request, scene)
  // The write of a real process is held outside the simulation for a while, before the process is killed.
  const wasHeld = scene.isReal === true && lost.response === undefined
  const isCut = end !== undefined && (wanted.length > 0 || wasHeld || end.event.time - first.event.time < 1_000_000)
  if (error === undefined && !isCut) return undefined
  const text =
    `${scene.nameOf(request.event.host)} wrote request ${id} to ${first.place}, and ` +
    `${error === undefined ? `${end!.text} before it had reached` : `got ${error} from`} ${missed.join(' and ')}. ` +
    'Nothing makes the two writes one.'
  return causeOf('dual-write', text, { id, written: first.place, missed: [...missed] }, first.event.source)
}

function acceptedTooEarly({ request, response, wanted, done, isEarly }: LostRequest, scene: Scene): Cause | undefined {
  if (response === undefined || done.length > 0) return undefined
  const { id, status, source } = response.data
  const evidence = { id, status }
  const responded = `${scene.nameOf(request.event.host)} responded to request ${id} with ${status}`
  const own = wanted.filter(one => isSameProcess(one, request))
  const last = own.at(-1)
  if (last?.error !== undefined && last.end!.index < response.index) {
    const text = `${responded}, although its ${attemptText(last)} had got ${last.error}.`
    return causeOf('swallowed-error', text, { ...evidence, error: last.error }, last.event.source)
  }
  const end = endOfProcess(request, scene)
  const isPending =
    last === undefined
      ? end !== undefined && isEarly !== false
      : last.index > response.index ||
        last.end !== undefined ||
        isEarly === true ||
        // Otherwise the write may have failed with its connection before the response.
        faultsDuring(last.event.time, response.event.time - 1, scene.timeline).length === 0
  if (!isPending) return undefined
  const dropped = end && last?.error === undefined && droppedAtSigterm(end, responded, evidence, scene)
  const ending =
    last?.error === undefined ? (end === undefined ? '' : ` Then it ${end.text}.`) : ` It then got ${last.error}.`
  const work = last === undefined ? 'it had written anything' : `its ${attemptText(last)} had succeeded`
  return dropped || causeOf('response-before-write', `${responded} before ${work}.${ending}`, evidence, source)
}
