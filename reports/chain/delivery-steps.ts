/** Builds the story steps for the chain of a service, with the beginning and the end of each delivery of its inputs. */
import { posix } from 'node:path'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { duration } from '../../src/base/words.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { groupLeftIn } from '../trace/timeline/event-codes.ts'
import type { InputDelivery } from '../story/deliveries.ts'
import { withDeploys } from '../story/deploy-steps.ts'
import { reportsMissingResult } from '../story/finding-fields.ts'
import { loggedErrors, resetsBetween } from '../story/service-failures.ts'
import { queriesFor } from '../story/service-queries.ts'
import { howEnded, isEndOfTrial, type ServiceRun } from '../story/service-run.ts'
import { commitOf, transactionEndStorySteps } from '../story/state-steps.ts'
import { type StoryStep, untimedStep } from '../story/story.ts'
import { type EventOfProcess, observedEvents, idsIn, isSameProcess } from '../story/observed-events.ts'
import { chainStorySteps } from './chain-steps.ts'
import type { EffectChain } from './chain.ts'
import { type Clause, clauseAt } from './clause.ts'
import { isAcknowledged, isRequest, isWrite } from './effects.ts'
import { isInQuestion } from './service-question.ts'
import type { Trail, TrailLink } from './trails.ts'

const MAX_LINES = 2
/** After an error that the service has swallowed, a later end of its process explains nothing. */
const SOON_US = 1_000_000

export function serviceChainStorySteps(chain: EffectChain, run: ServiceRun): StoryStep[] {
  const missing = chain.shown.filter(trail => lacksResult(trail, run))
  const clauses = [
    ...chain.shown.flatMap(trail => [
      ...exchangeClauses(trail, run),
      ...logClauses(trail, missing.includes(trail), run),
      ...removalClauses(trail, chain, run),
      ...powerClauses(trail, run),
    ]),
    ...missing.flatMap(trail => endClauses(trail, chain, run)),
    ...visibilityClauses(chain, run),
  ]
  const steps = chainStorySteps(chain, clauses, run).map(step =>
    step.code === 'committed' && missing.length > 0 ? { ...step, leavesUndone: true as const } : step,
  )
  const where = sinksText(run)
  const conclusions = missing.map(({ origin }) =>
    untimedStep({ code: 'not-written' }, `No process stores a result${where} for ${origin.name}.`),
  )
  return withDeploys([...steps, ...conclusions], run)
}

function sinksText({ finding }: ServiceRun): string {
  const { missed } = serviceEvidence(finding)
  return Array.isArray(missed) ? ` in ${missed.join(' or ')}` : ''
}

/** Only the built-in check is known to report a loss. A user's own check may mean something else. */
const lacksResult = ({ links }: Trail, run: ServiceRun): boolean =>
  reportsMissingResult(run.finding) &&
  serviceEvidence(run.finding).overtaken === undefined &&
  !links.some(({ effect }) => isWrite(effect) && effect.outcome === 'done' && isInQuestion(effect, run))

const eventClause = (code: 'request' | 'logged', observed: EventOfProcess, { nameOf }: ServiceRun): Clause =>
  clauseAt({ code }, `${nameOf(observed.event.host)} ${observed.event.text.replace(/\.$/, '')}.`, observed)

/** Shows an HTTP request of the trial, and the response to it. */
const exchangeClauses = ({ origin }: Trail, run: ServiceRun): Clause[] =>
  (['service-requested', 'service-responded'] as const)
    .flatMap(kind => observedEvents(kind, 'call', run.timeline, run.trace))
    .filter(({ data }) => String(data.id) === origin.values[0])
    .map(observed => eventClause('request', observed, run))

/** Shows the lines that name the input. A refused connection leaves no request, so a loss also has the first error. */
function logClauses({ origin, links }: Trail, isMissing: boolean, run: ServiceRun): Clause[] {
  const [id, last] = [origin.values[0]!, origin.deliveries?.at(-1)]
  const named = observedEvents('service-wrote', 'note', run.timeline, run.trace).filter(({ data }) =>
    hasName(data.line, id),
  )
  const hasFailed = links.some(({ effect }) => isRequest(effect) && effect.error !== undefined)
  const error = loggedErrors(run).find(
    one =>
      isMissing &&
      !hasFailed &&
      last &&
      !one.isFromKafkaClient &&
      isAfter(last, one, run) &&
      idsIn(one.data.line).length === 0,
  )
  return [...named.slice(0, MAX_LINES), ...(error ? [error] : [])].map(observed => eventClause('logged', observed, run))
}

/** Whether the process acted during the delivery, or directly after it. */
const isAfter = ({ start, endIndex }: InputDelivery, observed: EventOfProcess, { timeline }: ServiceRun): boolean =>
  observed.index > start.index &&
  isSameProcess(observed, start) &&
  observed.event.time < (timeline.events[endIndex]?.time ?? Infinity) + SOON_US

/** A process that is removed from its group while it runs goes on with records that another process now gets. */
function removalClauses({ origin }: Trail, { links }: EffectChain, { timeline, trace, nameOf }: ServiceRun): Clause[] {
  const stops = observedEvents('process-stopped', 'stopped', timeline, trace)
  const last = links.at(-1)?.effect.index ?? 0
  return (origin.deliveries ?? []).slice(0, 1).flatMap(({ start, record }) => {
    const { host } = start.event
    const end = Math.min(last, stops.find(stop => isSameProcess(stop, start))?.index ?? Infinity)
    const index = timeline.events.findIndex(
      (event, at) => at > start.index && at < end && groupLeftIn(event) !== undefined && event.involved.includes(host),
    )
    const event = timeline.events[index]
    if (event === undefined || record === undefined) return []
    const text = `${event.host} removes ${nameOf(host)} from group ${groupLeftIn(event)}.`
    return clauseAt({ code: 'member-removed' }, text, { index, event })
  })
}

function powerClauses({ origin }: Trail, { timeline, trace, nameOf }: ServiceRun): Clause[] {
  const losses = queriesFor(origin.values[0]!, timeline, trace).writes.flatMap(({ loss }) => loss ?? [])
  return [...new Set(losses)].map(loss => {
    const text =
      `${nameOf(loss.event.host)} loses power, and with it what it wrote for ${origin.name}: SQLite had ` +
      `committed it to ${posix.basename(loss.data.path)} without a sync. ` +
      `With \`PRAGMA synchronous = FULL\` it syncs every commit.`
    return clauseAt({ code: 'record-lost' }, text, { ...loss, event: { ...loss.event, source: null } })
  })
}

/** Shows the end of the last process that had the input, unless an earlier event had already lost it. */
function endClauses({ origin, links }: Trail, chain: EffectChain, run: ServiceRun): Clause[] {
  const { timeline, trace, nameOf } = run
  const last = origin.deliveries?.at(-1)
  const stop =
    last && observedEvents('process-stopped', 'stopped', timeline, trace).find(one => isSameProcess(one, last.start))
  if (last === undefined || stop === undefined) return []
  // Another process has taken the work over, as a relay does with a row of an outbox.
  const isTakenOver = ({ effect, after }: TrailLink): boolean =>
    after?.effect.kind === 'statement' && effect.index < stop.index && !isSameProcess(effect, stop)
  if (links.some(isTakenOver)) return []
  const failed = chain.links.find(
    ({ effect }) => isRequest(effect) && effect.error !== undefined && effect.index > last.start.index,
  )
  if (failed !== undefined && stop.event.time - failed.effect.event.time > SOON_US) return []
  const isLast = isEndOfTrial(stop.index, run)
  const commit = commitOf(last, run)
  const isBegun = links.some(({ effect }) => isWrite(effect) && isAcknowledged(effect))
  if (isLast && (isBegun || commit === undefined || resetsBetween(last.start, commit, timeline).length > 0)) return []
  const waited = stop.event.time - last.start.event.time
  const how = isLast ? 'is stopped at the end of the trial' : howEnded(stop.event, trace)
  const response = timeline.events[last.endIndex]
  const after =
    response?.code === 'service-responded'
      ? ` after the ${response.fields.status},`
      : waited < SOON_US
        ? ''
        : ` ${duration(waited)} after it got ${origin.name},`
  const result = `a result${sinksText(run)} for ${origin.name}`
  const text = `${nameOf(stop.event.host)} ${how}${after} before it has stored ${result}.`
  return [clauseAt({ code: 'process-ended' }, text, stop)]
}

/** Shows the COMMIT of a write if another process has read its table in the meantime. */
const visibilityClauses = ({ links }: EffectChain, run: ServiceRun): Clause[] =>
  links.flatMap(({ effect: write }) => {
    if (!isWrite(write) || write.attempt === undefined) return []
    const isBetween = ({ effect }: (typeof links)[number]): boolean =>
      isRequest(effect) && !isSameProcess(effect, write) && effect.index > write.index && effect.index < write.settled
    return links.some(isBetween)
      ? transactionEndStorySteps(write.attempt, run).map(step => ({ step, at: step.event! }))
      : []
  })
