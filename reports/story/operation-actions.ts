/** Describes the operations of a property suite and the HTTP requests of a service, each with its result. */
import { isDeepStrictEqual } from 'node:util'
import { callsIn } from '../../checkers/consistency/calls.ts'
import { shown, nameOfOperation, operationsIn, type SuiteOperation } from '../chain/operations.ts'
import { LATE_US } from '../chain/effects.ts'
import { actionAt, actionOf, short, type Action, type UserRun } from './action.ts'
import { attemptText } from './service/attempts.ts'
import { callEvidenceOf, evidenceOf } from '../../checkers/evidence/evidence.ts'
import { callerName, positionText } from './service/api-calls.ts'
import { checkerStorySteps } from './checker-steps.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { headersText } from './request-actions.ts'
import { isAddedByTrial, isAt, operationOf } from '../chain/suite-question.ts'
import { observedEvents, type EventOfProcess } from './observed-events.ts'
import { pendingRequests } from '../chain/pending.ts'
import { untimedStep, type StoryStep } from './story.ts'
import { withCycleRetold } from '../history/cycle-story.ts'
import type { FindingQuestion } from '../chain/chain.ts'
import type { Json } from '../../src/history/operation.ts'
import type { Trail } from '../chain/trails.ts'

/** A step about a request of the user's code. */
const REQUEST_CODES: ReadonlySet<StoryStep['code']> = new Set(['written', 'row-read', 'query-failed'])

export function operationActions(question: FindingQuestion | undefined, run: UserRun): Action[] {
  const { readers = [], trails = [], named = [], value } = question ?? {}
  const finding = withCycleRetold(run.finding, invocation => run.history[invocation]?.node)
  // The steps of a cycle name the transactions to which its explanation refers, and a user's checker has its own words.
  const isOwnText = finding !== run.finding || finding.historyChecker?.isBuiltIn === false
  const given = finding.steps.filter(({ time }) => time === undefined)
  const operations = operationsIn(run)
  const isAmong = (some: readonly Trail[], { invoked }: SuiteOperation): boolean =>
    some.some(one => operationOf(one).invoked === invoked)
  const isRecovering = run.plan.operations.some(one => one.f === 'run' && one.recovers)
  const actions = operations.flatMap((operation, nth): Action[] => {
    const { invoked, begin, end, until } = operation
    const who = run.nameOf(begin.event.host)
    const name = nameOfOperation(operation)
    const isAdded = isRecovering && trails[nth] !== undefined && isAddedByTrial(trails[nth], trails, run.plan)
    const added = isAdded ? ' (which the trial adds after the faults)' : ''
    const own = isOwnText ? given.findLast(step => isAt(operation, step.operation))?.text : undefined
    const ofOperation = (action: Action): Action => ({ ...action, step: { ...action.step, operation: invoked.index } })
    const begins = ofOperation(actionAt({ code: 'invoked' }, `${who} begins ${name}${added}`, begin))
    if (end === undefined) {
      if (!isAmong(named, operation)) return [begins]
      const text =
        own ??
        (until === Infinity ? waitText(operation, run) : `${name} of ${who} never returns, so its outcome is unknown.`)
      return [
        begins,
        {
          step: { ...untimedStep({ code: 'waiting' }, text), operation: invoked.index },
          at: until + 0.5,
          events: [begin.index],
        },
      ]
    }
    const isReader = isAmong(readers, operation)
    const outcome = outcomeText(operation, isReader, value)
    const ends = ofOperation(actionAt({ code: 'returned' }, own ?? `${who}: ${name} ${outcome}`, end))
    const joinedTo = ({ step }: Action): StoryStep | undefined => {
      if (step.code === 'invoked')
        return step.event === begin.index
          ? { ...ends.step, text: own ?? `${who}: ${name}${added} ${outcome}.` }
          : undefined
      // The wrong result is a step of its own.
      const isOwnRequest = REQUEST_CODES.has(step.code) && step.event! > begin.index && isOn(step, begin, run)
      return isOwnRequest && !isReader && own === undefined
        ? { ...step, text: `${step.text} ${name} ${outcome}.` }
        : undefined
    }
    return [begins, { ...ends, joinedTo, isTrouble: operation.completed?.type !== 'ok' }]
  })
  // These steps would only repeat the possible results in the title.
  const isRepeated = finding.historyChecker?.isBuiltIn === true && evidenceOf(finding).possible !== undefined
  const remarks = given.filter(step => !isRepeated && operations.every(one => !isAt(one, step.operation)))
  return [
    ...actions,
    ...checkerStorySteps({ ...finding, steps: remarks }, run).map(step =>
      actionOf({ ...step, isOnChain: true }, run.timeline),
    ),
  ]
}

const isOn = ({ event }: StoryStep, { event: { host } }: EventOfProcess, { timeline }: UserRun): boolean =>
  timeline.events[event ?? -1]?.host === host

/** Joins the beginning of an operation to the request that directly follows it in its process. */
export function joinedToInvocation(previous: Action, { step }: Action, run: UserRun): StoryStep | undefined {
  const [begin, event] = [previous.step, step].map(one => run.timeline.events[one.event ?? -1])
  if (previous.step.code !== 'invoked' || !REQUEST_CODES.has(step.code) || begin!.host !== event?.host) return undefined
  const subject = `${run.nameOf(event.host)} `
  if (!step.text.startsWith(subject) || event.time - begin!.time >= LATE_US) return undefined
  return {
    ...step,
    operation: previous.step.operation,
    text: `${previous.step.text.slice(0, -1)}, and ${step.text.slice(subject.length)}`,
  }
}

function outcomeText({ invoked, completed }: SuiteOperation, isReader: boolean, named: Json | undefined): string {
  const { type, value, error } = completed!
  if (type === 'fail') return `ends with \`fail\` (${shown(error)}), which says that it had no effect`
  if (type === 'info') return `throws ${shown(error)}, so its outcome is unknown`
  if (!isReader && invoked.f !== 'read' && isDeepStrictEqual(value, invoked.value)) return 'returns ok'
  if (!isReader || named === undefined || !Array.isArray(value)) return `returns ${shown(value)}`
  const times = value.filter(one => isDeepStrictEqual(one, named)).length
  const has = times === 0 ? `without ${shown(named)}` : `with ${shown(named)}${times > 1 ? ` ${times} times` : ''}`
  return `returns ${shown(value)}, ${has}`
}

/** Says for an operation that never ends whether its process is waiting for a server. */
function waitText(operation: SuiteOperation, run: UserRun): string {
  const pending = pendingRequests(operation.begin, run).at(-1)
  const state =
    pending === undefined
      ? 'has no send, statement or call in progress'
      : `is waiting for the response to its ${pending.attempt ? attemptText(pending.attempt) : pending.kind}`
  return `${nameOfOperation(operation)} never ends. ${run.nameOf(operation.begin.event.host)} ${state}.`
}

/** Describes the HTTP requests of the trial. For the call of an API, it adds how far the instance had read the log. */
export function exchangeActions(run: UserRun): Action[] {
  const { timeline, trace, nameOf } = run
  const calls = new Map((callEvidenceOf(run.finding) ? callsIn(run.history) : []).map(call => [call.id, call]))
  const requests = observedEvents('service-requested', 'call', timeline, trace).map(request => {
    const { id, method, path, headers, body } = request.data
    const call = calls.get(id)
    const name = call === undefined ? `request ${id}` : `the ${call.f} of ${callerName(call)}`
    const text = `${nameOf(request.event.host)} gets ${name}: ${method} ${short(`${path} ${body}`)}${headersText(headers)}`
    const action = actionAt({ code: 'request' }, text, request)
    return { ...action, step: { ...action.step, operation: call?.invoked.index ?? null }, id, name }
  })
  const byId = groupBy(requests, ({ id }) => id)
  const responses = observedEvents('service-responded', 'call', timeline, trace).map((response): Action => {
    const { id, status, response: body = '' } = response.data
    const request = byId.get(id)?.findLast(({ at }) => at < response.index)
    const result = `${status} ${short(body)}`.trim() + (calls.has(id) ? ` (${positionText(id, run)})` : '')
    const text = `${nameOf(response.event.host)} responds to ${request?.name ?? `request ${id}`} with ${result}`
    const action = actionAt({ code: 'returned' }, text, response)
    const joinedTo = ({ step }: Action): StoryStep | undefined =>
      step.event === request?.at
        ? { ...step, text: `${step.text} It responds with ${result}.`, source: action.step.source, end: response.index }
        : undefined
    return { ...action, joinedTo, isTrouble: status >= 400 }
  })
  return [...requests, ...responses]
}
