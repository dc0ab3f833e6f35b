/** Builds the story steps for the chain of a property suite, with the invocations and the results of its operations. */
import { isDeepStrictEqual } from 'node:util'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { duration, listed } from '../../src/base/words.ts'
import { withCycleRetold } from '../history/cycle-story.ts'
import { attemptText } from '../story/attempts.ts'
import { checkerStorySteps } from '../story/checker-steps.ts'
import { type StoryStep, untimedStep } from '../story/story.ts'
import type { EffectChain } from './chain.ts'
import { chainStorySteps } from './chain-steps.ts'
import { type Clause, clauseAt, withSentence } from './clause.ts'
import { executionIndexOf, type UserRequest } from './effects.ts'
import { shown } from './operations.ts'
import { pendingRequests } from './pending.ts'
import { isAddedByTrial, isAt, operationOf, type SuiteRun } from './suite-question.ts'
import { isDirect, type Trail } from './trails.ts'

const MAX_STATES = 3

/** @param decisive the index of the event at which the mistake takes effect. By default it is the wrong result. */
export function suiteChainStorySteps(chain: EffectChain, run: SuiteRun, decisive?: number): StoryStep[] {
  const finding = withCycleRetold(run.finding, invocation => run.history[invocation]?.node)
  const given = checkerStorySteps({ ...finding, steps: finding.steps.filter(({ time }) => time === undefined) }, run)
  // The steps of a cycle name the transactions to which its explanation refers, and a user's checker has its own words.
  const isOwnText = finding !== run.finding || finding.historyChecker?.isBuiltIn === false
  const isOfRun = ({ operation }: StoryStep): boolean =>
    chain.trails.every(trail => !isAt(operationOf(trail), operation ?? undefined))
  const remarks = given.filter(isOfRun)
  const reader = chain.readers.at(-1)
  const clauses = chain.shown.flatMap(trail => {
    const own = isOwnText
      ? given.findLast(({ operation }) => isAt(operationOf(trail), operation ?? undefined))
      : undefined
    const remark = trail === reader ? remarkOf(remarks, run) : ''
    return operationClauses(trail, { text: own?.text, remark }, chain, run)
  })
  const last = reader && (operationOf(reader).end ?? operationOf(reader).begin)
  const steps = chainStorySteps(chain, clauses, run, decisive ?? last?.index)
  return [...steps, ...(reader === undefined ? remarks : []), ...(chain.isStall ? waitSteps(reader, run) : [])]
}

function remarkOf(remarks: readonly StoryStep[], { finding }: SuiteRun): string {
  const { states = [] } = finding.historyChecker?.isBuiltIn === true ? evidenceOf(finding) : {}
  if (remarks.length !== 1 || states.length === 0 || states.length > MAX_STATES)
    return remarks.map(({ text }) => text).join(' ')
  return `The operations before it leave the state ${listed(states.map(String), 'or')}.`
}

function operationClauses(
  trail: Trail,
  words: { readonly text: string | undefined; readonly remark: string },
  chain: EffectChain,
  run: SuiteRun,
): Clause[] {
  const { invoked, begin, end, until } = operationOf(trail)
  const { name } = trail.origin
  const who = run.nameOf(begin.event.host)
  const added = isAddedByTrial(trail, chain.trails, run.plan)
    ? ' (an operation that the trial adds after the faults)'
    : ''
  const remark = words.remark && ` ${words.remark}`
  const ofOperation = ({ step, at }: Clause): Clause => ({ step: { ...step, operation: invoked.index }, at, trail })
  const [first, last] = storyPositionsOf(trail, chain, run)
  const begins = { ...ofOperation(clauseAt({ code: 'invoked' }, `${who} begins ${name}${added}.`, begin)), at: first }
  if (end === undefined) {
    if (!chain.named.includes(trail) || chain.isStall) return [begins]
    const stop = run.timeline.events[until]
    const text = `${words.text ?? `${who}: ${name} never returns, so its outcome is unknown.`}${remark}`
    return [begins, ofOperation(clauseAt({ code: 'returned' }, text, stop ? { index: until, event: stop } : begin))]
  }
  const outcome = `${outcomeText(trail, chain)}.${remark}`
  const ends = ofOperation(clauseAt({ code: 'returned' }, words.text ?? `${who}: ${name} ${outcome}`, end))
  const isReader = chain.readers.includes(trail)
  const joinedTo = ({ trail: other, step }: Clause): StoryStep | undefined => {
    if (other !== trail) return undefined
    if (step.code === 'invoked') return { ...ends.step, text: words.text ?? `${who}: ${name}${added} ${outcome}` }
    return isReader || words.text !== undefined ? undefined : withSentence(step, `${name} ${outcome}`)
  }
  // The beginning of a read matters only if another process acts before it returns.
  const between = chain.links.filter(({ effect }) => effect.index > begin.index && effect.index < end.index)
  const isQuiet = between.every(({ effect }) => effect.kind === 'fetch' && effect.event.host === begin.event.host)
  const overlaps = chain.shown.some(
    one => one !== trail && operationOf(one).until > begin.index && one.origin.since < end.index,
  )
  return isReader && isQuiet && !overlaps && added === ''
    ? [ends]
    : [begins, { ...ends, joinedTo, ...(!isReader && !words.text && { at: last }) }]
}

/**
 * Returns the positions in the story of an operation's beginning and end. They join its first and last request,
 * unless that would change their order with a fault, or the real-time order of two operations.
 */
function storyPositionsOf(
  trail: Trail,
  { links, shown: trails }: EffectChain,
  { timeline }: SuiteRun,
): [number, number] {
  const { begin, until } = operationOf(trail)
  const own = links.flatMap(link =>
    link.trail === trail && isDirect(link) && link.effect.index < until ? (link.effect as UserRequest) : [],
  )
  const hasFault = (from: number, to: number): boolean =>
    timeline.events.slice(from, to).some(({ kind }) => kind === 'fault')
  const mayMove = (from: number, to: number, others: readonly number[]): boolean =>
    to < Infinity && !hasFault(from, to) && !others.some(index => index > from && index < to)
  const first = Math.min(...own.map(executionIndexOf))
  const done = own.length === 0 ? until : Math.max(...own.map(executionIndexOf), own.at(-1)!.send?.action?.index ?? 0)
  return [
    mayMove(
      begin.index,
      first,
      trails.map(one => operationOf(one).until),
    )
      ? first - 0.5
      : begin.index,
    done < until &&
    mayMove(
      done,
      until,
      trails.map(one => one.origin.since),
    )
      ? done + 0.5
      : until,
  ]
}

function outcomeText(trail: Trail, { readers, value: named }: EffectChain): string {
  const { invoked, completed } = operationOf(trail)
  const { type, value, error } = completed!
  if (type === 'fail') return `ends with \`fail\` (${shown(error)}), which says that it had no effect`
  if (type === 'info') return `throws ${shown(error)}, so its outcome is unknown`
  const isReader = readers.includes(trail)
  if (!isReader && invoked.f !== 'read' && isDeepStrictEqual(value, invoked.value)) return 'returns ok'
  if (!isReader || named === undefined || !Array.isArray(value)) return `returns ${shown(value)}`
  const times = value.filter(one => isDeepStrictEqual(one, named)).length
  const has = times === 0 ? `without ${shown(named)}` : `with ${shown(named)}${times > 1 ? ` ${times} times` : ''}`
  return `returns ${shown(value)}, ${has}`
}

/** Says for an operation that never ends whether its process is waiting for a server. */
function waitSteps(stuck: Trail | undefined, run: SuiteRun): StoryStep[] {
  if (stuck === undefined || operationOf(stuck).end !== undefined) return []
  const { begin } = operationOf(stuck)
  const who = run.nameOf(begin.event.host)
  const pending = pendingRequests(begin, run).at(-1)
  const waited = pending && duration(run.timeline.end - pending.event.time)
  const request = pending?.attempt ? attemptText(pending.attempt) : pending?.kind
  const state =
    pending === undefined
      ? `${who} has no send, statement or call in progress`
      : `${who} has waited ${waited} for the response to its ${request}`
  const step = untimedStep({ code: 'waiting' }, `${stuck.origin.name} never ends. ${state}.`)
  return [{ ...step, source: pending?.event.source ?? null }]
}
