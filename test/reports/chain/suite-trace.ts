/** Writes the trace and the history of a property suite by hand, and explains what its checker finds in them. */
import { chainCauses } from '../../../reports/causes/suites/chain-causes.ts'
import type { AskControl } from '../../../reports/causes/controls.ts'
import { suiteQuestion } from '../../../reports/chain/suite-question.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { findingOf } from '../../../workloads/user/scripts/finished-trial.ts'
import type { NamedChecker } from '../../../workloads/user/scripts/history-checkers.ts'
import { recheckWith } from '../../../workloads/user/scripts/recheck.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const STEP_US = 10_000

/** Each call happens a little later than the one before. Clients are numbered, and run on `client-1` and so on. */
export class SuiteTrace {
  readonly run = new ServiceTrace()
  private readonly history: Operation[] = []
  private time = 0
  private commands = 0

  get now(): number {
    return (this.time += STEP_US)
  }

  wait(us: number): this {
    this.time += us
    return this
  }

  invoke(client: number, f: string, value: Json = null): this {
    return this.record(client, 'invoke', f, value, this.history.length)
  }

  /** Without a result, the completion repeats the argument. */
  end(client: number, result?: Json, type: Operation['type'] = 'ok'): this {
    const { f, value, index } = this.history.findLast(({ process }) => process === client)!
    return this.record(client, type, f, result === undefined ? value : result, index)
  }

  private record(process: number, type: Operation['type'], f: string, value: Json, invocation: number): this {
    const time = this.now
    const node = `client-${process}`
    const error = type === 'fail' || type === 'info' ? { error: 'timed out' } : {}
    this.history.push({ index: this.history.length, time, process, node, type, f, value, ...error })
    this.run.observe(time, node, { kind: 'operation-recorded', invocation, type, f, source: null })
    return this
  }

  /** With `error`, or with a null `result`, the statement fails or gets no response. */
  sql(client: number, statement: string, result: string | null, error?: string): this {
    this.run.query(this.now, `client-${client}`, statement, result)
    if (error !== undefined) this.run.fail(this.now, `client-${client}`, error)
    return this
  }

  /** A command of Redis, which writes `key` if that is given. */
  redis(client: number, command: string, result: string, key?: string): this {
    const id = this.commands++
    const sink = key === undefined ? null : `key ${key}`
    const source = `redis.js:${id}`
    const ended = {
      id,
      result,
      error: null,
      isOpen: false,
      source,
      ...(key && /^(?:nil|0)$/.test(result) && { isUnchanged: true as const }),
    }
    this.run
      .observe(this.now, `client-${client}`, {
        kind: 'service-queried',
        id,
        connection: 0,
        sql: command,
        place: sink,
        source,
      })
      .observe(this.now, `client-${client}`, { kind: 'service-query-ended', ...ended })
    return this
  }

  /** The database runs a statement that the client has sent. */
  ran(client: number, sql: string, time = this.now): this {
    this.run.observe(time, 'postgres', { kind: 'database-statement', client: `client-${client}`, sql, result: '' })
    return this
  }

  /** Sends to `bills-0`. With a null `offset`, no broker gets the request. */
  send(client: number, value: string, offset: number | null, isAcknowledged = offset !== null): this {
    this.run.bill(this.now, `client-${client}`, offset, value)
    if (isAcknowledged) this.run.confirm(this.now, `client-${client}`, offset!)
    return this
  }

  /** This broker gets the requests from now on. */
  at(broker: number): this {
    this.run.broker = `broker-${broker}`
    return this
  }

  /** A response with the batch at this offset reaches the client. `fetch` then gives its records to the user's code. */
  serve(client: number, offset: number): this {
    this.run.serve(this.now, `client-${client}`, 'bills', offset)
    return this
  }

  fetch(client: number, first: number, last = first): this {
    this.run.read(this.now, `client-${client}`, first, last, 'bills')
    return this
  }

  lose(client: number, afterUs: number): this {
    const member = {
      groupId: 'billing',
      memberId: 'a',
      generationId: -1,
      partitions: [{ topic: 'bills', partition: 0 }],
    }
    this.run.observe(this.now + afterUs, `client-${client}`, { kind: 'client-rebalance', change: 'lost', ...member })
    return this
  }

  beginAtEnd(client: number, to: number): this {
    const reset = { kind: 'client-position-reset', topic: 'bills', partition: 0, from: -1, to } as const
    this.run.observe(this.now, `client-${client}`, { ...reset, reason: 'initial' })
    return this
  }

  /** @throws Error if the checker finds nothing */
  checkedBy(checker: NamedChecker) {
    const recheck = recheckWith([checker])
    const [found] = recheck(checker.name, this.history) ?? []
    if (found === undefined) throw new Error('the history is valid')
    const explanation = {
      checker: { name: checker.name, isBuiltIn: true },
      steps: found.steps.map(({ time: _, ...step }) => step),
    }
    return this.explained(findingOf(SMALL.workload, { ...found, records: [], explanation } as never), recheck)
  }

  /** Explains why the last operation that was invoked never ends. */
  stalled() {
    const steps = [{ text: '', operation: this.history.findLastIndex(({ type }) => type === 'invoke') }]
    const explanation = { checker: { name: 'recovery', isBuiltIn: true }, steps }
    return this.explained(findingOf(SMALL.workload, { anomaly: 'no-progress', title: '', explanation }))
  }

  /** Explains a finding of the user's `check`. @param passesAlone the verdict of the control run */
  refused(passesAlone = true, consulted = ['table *'], diff: string[] = []) {
    const control = () => ({ attempts: [], inputs: [], hasStalled: false, isValid: passesAlone })
    return this.explained(
      findingOf(SMALL.workload, { anomaly: 'check-failed', title: '', consulted, evidence: { diff } }),
      undefined,
      control,
    )
  }

  /** As `refused`, but this other run passes with the same faults and later operations. */
  refusedBeside(other: SuiteTrace) {
    const { trace } = other.run
    const timeline = buildTimeline(trace, { servers: [], faults: [] })
    const observed = { plan: SMALL, history: other.history, inputs: [], timeline, trace }
    const control = () => ({ attempts: [], inputs: [], hasStalled: false, isValid: true, observed })
    const finding = findingOf(SMALL.workload, { anomaly: 'check-failed', title: '', consulted: ['table *'] })
    return this.explained(finding, undefined, control)
  }

  /** Explains a finding of a user's checker that names the first and the last operation. */
  refusedByChecker() {
    const steps = [0, this.history.length - 1].map(operation => ({ text: 'An operation ends.', operation }))
    const explanation = { checker: { name: 'own', isBuiltIn: false }, steps }
    return this.explained(findingOf(SMALL.workload, { anomaly: 'new-twice', title: '', explanation }))
  }

  /** What a failure of the user's `check` would be about. */
  question() {
    const { trace } = this.run
    const timeline = buildTimeline(trace, { servers: [], faults: [] })
    const finding = findingOf(SMALL.workload, { anomaly: 'check-failed', title: '' })
    return suiteQuestion({ plan: SMALL, finding, timeline, trace, history: this.history, nameOf: String })!
  }

  private explained(finding: Finding, recheck?: ReturnType<typeof recheckWith>, control?: AskControl) {
    const { trace } = this.run
    const timeline = buildTimeline(trace, { servers: [], faults: [] })
    const run = { plan: SMALL, finding, timeline, trace, history: this.history, nameOf: String, recheck, control }
    const [found] = chainCauses(suiteQuestion(run)!, run)
    const story = buildStory({ ...run, causes: found ? [found] : [] })
    const marked = story.filter(({ isOnChain }) => isOnChain)
    const events = marked.flatMap(({ event }) => timeline.events[event ?? -1] ?? [])
    return {
      cause: found?.cause.code,
      line: found?.cause.source,
      text: found?.cause.text,
      story,
      statements: events.flatMap(({ code, fields }) => (code === 'service-queried' ? fields.sql : [])),
      /** The host and the code of each marked step. */
      outline: marked.map(({ code, event }) => `${timeline.events[event ?? -1]?.host ?? 'run'} ${code}`),
    }
  }
}
