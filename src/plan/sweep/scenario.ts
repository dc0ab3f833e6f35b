/** Scenarios: experiments that a user writes, in code or on the command line. */
import * as z from 'zod/mini'
import { DATABASE_NAMES } from '../../config/databases.ts'
import { count, fits, type Schema, text, wholeWithin } from '../../base/schema.ts'
import { oneOf } from '../../base/setting-values.ts'
import { shownValue } from '../../base/text/shown-value.ts'
import { TrialError } from '../../base/trial-error.ts'
import { type InjectionPoint, REFUSAL_ERRORS, type RefusalError } from '../../config/injection-point.ts'
import { ApiKey, type ApiName } from '../../kafka/protocol/api-keys.ts'
import { type AimedFault, type Experiment, experimentText } from './experiment.ts'
import {
  canIsolate,
  SIMULATED_FAULTS,
  FAULT_CATALOGUE,
  SIMULATED_FAULT_NAMES,
  type FaultName,
  faultNamed,
} from './fault-catalogue.ts'
import { furtherErrorsAt } from './refusals.ts'
import {
  type FailureResponse,
  injectedResponse,
  injectedResponseSchema,
  responseProblem,
} from '../../base/failure-response.ts'

const DATABASES = [...DATABASE_NAMES, 'sqlite', 'database'] as const

/** A request, as the table of `trial run` names it. `database COMMIT` is a transaction of a workload's context. */
export type RequestName =
  | Exclude<ApiName, 'Produce' | 'Fetch'>
  | `${'Produce' | 'Fetch' | (typeof DATABASES)[number]} ${string}`
  | `${'OffsetCommit' | 'TxnOffsetCommit' | 'EndTxn'} for ${string}`
  | `${'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'} ${string}/${string}`

/** One fault of a scenario, with either `before` or `after`. It waits until the step before it has fired. */
export interface ScenarioStep {
  /** What happens. A fault of a broker, such as `broker-crash`, hits the broker of the request. */
  readonly fault: FaultName
  /** The fault fires when your code has sent this request, and before it arrives. */
  readonly before?: RequestName
  /** The fault fires when this request has had its effect, and before its response arrives. */
  readonly after?: RequestName
  /**
   * Ends a `pause` or a `delay` when another client or instance reaches this point, where that one then waits for a
   * moment. If none does, the fault ends after a time limit, and the step has not fired. Not for a `command`.
   * @example 'before InitProducerId'
   */
  readonly until?: `${'before' | 'after'} ${RequestName}`
  /**
   * Which occurrence, counted over all instances. Not for a `command`.
   * @default one of the first three, chosen by the seed; in later steps the first
   */
  readonly nth?: number
  /** The fault hits a record from the sample with this position in its file. Only in a scenario of one step. */
  readonly sample?: number
  /** A topic: the fault hits the leader of its `partition`, and not the broker of the request. Not for a `command`. */
  readonly leaderOf?: string
  /**
   * The partition of `leaderOf`.
   * @default 0
   */
  readonly partition?: number
  /**
   * What `refuse` responds to an HTTP call.
   * @default { status: 503 }
   */
  readonly response?: FailureResponse
  /** The error of `refuse`, in place of the usual one. Not for a `command`. */
  readonly error?: RefusalError
}

const FIELDS: Readonly<Record<keyof ScenarioStep, Schema>> = {
  fault: text,
  before: z.optional(text),
  after: z.optional(text),
  until: z.optional(z.string().check(z.regex(/^(?:before|after) \S/))),
  nth: z.optional(wholeWithin(1)),
  sample: z.optional(wholeWithin(1)),
  leaderOf: z.optional(text),
  partition: z.optional(count),
  // `responseProblem` says more exactly what is wrong.
  response: z.unknown(),
  error: z.optional(text),
}
const COMMITS: readonly string[] = ['OffsetCommit', 'TxnOffsetCommit', 'EndTxn']
const EXAMPLE = "for example { after: 'OffsetCommit', nth: 2, fault: 'broker-crash', leaderOf: 'orders' }"
const UNTIL_EXAMPLE = "for example { fault: 'pause', before: 'EndTxn', until: 'after InitProducerId' }"
const ERROR_EXAMPLE = "for example 'refuse before postgres INSERT bills with deadlock'"
const RESPONSE_EXAMPLE = `for example 'refuse before POST /pay with 401', or end it in 'with 200 {"ok":false}'`
/** Matches the text of each step. A JSON string in the body of a response may contain the separator. */
const STEP = /(?:^|, then )((?:"(?:[^"\\]|\\.)*"|(?!, then ).)*)/gs

/** Checks a scenario from a file or from another machine. */
export const scenarioSchema = z.array(
  z.object({
    fault: z.literal(SIMULATED_FAULTS),
    point: text,
    sample: z.optional(wholeWithin(1)),
    until: z.optional(text),
    response: z.optional(injectedResponseSchema),
    error: z.optional(z.literal(REFUSAL_ERRORS)),
    nth: z.optional(wholeWithin(1)),
    leaderOf: z.optional(z.object({ topic: text, partition: count })),
  }),
)

/**
 * @param given steps, or a text such as `kill before OffsetCommit, then cut after JoinGroup`
 * @throws TrialError('usage')
 */
export function scenarioOf(given: string | readonly ScenarioStep[]): Experiment {
  if (given === experimentText([])) return []
  const steps = typeof given === 'string' ? [...given.matchAll(STEP)].map(([, text]) => stepOfText(text!)) : given
  if (steps.length === 0) throw new TrialError('usage', '--scenario has no step', EXAMPLE)
  const scenario = steps.map(aimedFaultOf)
  if (scenario.some(({ sample, nth }) => sample !== undefined && (nth !== undefined || scenario.length > 1)))
    throw new TrialError(
      'usage',
      '--scenario can name a sample only in a single step without `nth`',
      'remove the sample',
    )
  return scenario
}

function stepOfText(text: string): ScenarioStep {
  const [, step, status = '', body] = /^(.*?) with +(\S+)(?: +(.+))?$/s.exec(text.trim()) ?? []
  if (step === undefined) return stepWithoutResponse(text)
  if (body === undefined && /^[a-z]/i.test(status))
    return { ...stepWithoutResponse(step), error: status as RefusalError }
  return { ...stepWithoutResponse(step), response: responseOfText(status, body) }
}

function responseOfText(status: string, body: string | undefined): FailureResponse {
  try {
    return { status: JSON.parse(status), ...(body !== undefined && { body: JSON.parse(body) }) }
  } catch {
    throw new TrialError('usage', "--scenario needs a status after 'with', and any body as JSON", RESPONSE_EXAMPLE)
  }
}

function stepWithoutResponse(text: string): ScenarioStep {
  const [step = '', ...ends] = text.trim().replace(/ +/g, ' ').split(' until ')
  const [aimed = '', sample] = step.split(' of sample ')
  const [fault, phase, ...request] = aimed.split(' ')
  const until = ends.length > 0 && { until: ends.join(' until ') as NonNullable<ScenarioStep['until']> }
  if (text.includes(', '))
    throw new TrialError('usage', `--scenario cannot read '${text}'`, "join its steps with ', then '")
  if (phase === 'before' || phase === 'after')
    return {
      fault: fault as FaultName,
      [phase]: request.join(' '),
      ...until,
      ...(sample && { sample: Number(sample) }),
    }
  throw new TrialError('usage', `--scenario cannot read '${text}'`, "for example 'kill before OffsetCommit'")
}

function aimedFaultOf(step: ScenarioStep): AimedFault {
  const refuse = (problem: string, hint = EXAMPLE): never => {
    throw new TrialError('usage', `a step of --scenario ${problem}`, hint)
  }
  const given: Record<string, unknown> = { ...step }
  for (const name of Object.keys(given)) oneOf('field of a step', name, Object.keys(FIELDS))
  for (const [name, schema] of Object.entries(FIELDS))
    if (!fits(schema, given[name]))
      refuse(`has ${name}: ${shownValue(given[name])}`, name === 'until' ? UNTIL_EXAMPLE : EXAMPLE)
  const { before, after, until, nth, sample, leaderOf, partition, response, error } = step
  if ((before === undefined) === (after === undefined)) refuse('needs either `before` or `after`')
  const fault = faultNamed(oneOf<FaultName | 'crash'>('fault', step.fault, [...SIMULATED_FAULT_NAMES, 'crash']))
  const point = pointOfName(before === undefined ? `after ${after}` : `before ${before}`)
  const { hitsBroker = false } = FAULT_CATALOGUE[fault]
  if (leaderOf === undefined ? partition !== undefined : !hitsBroker)
    refuse(
      leaderOf === undefined ? 'has `partition` without `leaderOf`' : `has \`leaderOf\`, but ${fault} hits no broker`,
    )
  if (hitsBroker && leaderOf === undefined && point.protocol !== 'kafka')
    refuse(`aims ${step.fault} at a request that goes to no broker`, 'name the broker with `leaderOf`')
  if (fault === 'refuse' && (before === undefined || !isRefusable(point)))
    refuse(
      `cannot refuse ${point.name}`,
      'give `before` with a statement, a call, a Produce request, an offset commit or FindCoordinator',
    )
  if (fault === 'isolate' && !canIsolate(point))
    refuse(`cannot isolate a client ${point.name}`, 'name a request to a broker or to a database server')
  if (point.protocol === 'http' && before !== undefined && fault === 'delay')
    refuse('cannot delay an HTTP call before it arrives', 'delay its response, with `after`')
  if (point.protocol === 'sqlite' && (before === undefined || fault === 'cut' || fault === 'delay'))
    refuse(`has ${fault} ${point.name}, but SQLite sends no messages`, "for example 'kill before sqlite COMMIT'")
  if (until !== undefined && fault !== 'pause' && (fault !== 'delay' || point.protocol === 'http'))
    refuse('has `until`, which ends only a pause, or the delay of a message to a broker or database', UNTIL_EXAMPLE)
  if (response !== undefined && (fault !== 'refuse' || point.protocol !== 'http'))
    refuse('has a response, which only `refuse` of an HTTP call takes', RESPONSE_EXAMPLE)
  const problem = response === undefined ? undefined : responseProblem(response)
  if (problem !== undefined) refuse(`has a response ${problem}`, RESPONSE_EXAMPLE)
  if (error !== undefined && (fault !== 'refuse' || response !== undefined))
    refuse('has an error, which only `refuse` without a response takes', ERROR_EXAMPLE)
  // The name of a request does not show its `acks` or its transaction.
  const errors = furtherErrorsAt(
    { ...point, ...(isProduce(point) && { acks: -1 }), inTransaction: 'first-write' },
    { hasIsolatedWrites: true, isFirst: true },
  )
  if (error !== undefined && !errors.includes(error))
    refuse(
      `cannot refuse ${point.name} with ${shownValue(error)}`,
      errors.length === 0 ? 'leave out the error' : `name ${errors.join(', ')}, or no error`,
    )
  return {
    fault,
    point: point.name,
    ...(until !== undefined && { until: pointOfName(until).name }),
    ...(sample !== undefined && { sample }),
    ...(nth !== undefined && { nth }),
    ...(response !== undefined && { response: injectedResponse(response) }),
    ...(error !== undefined && { error }),
    ...(leaderOf !== undefined && { leaderOf: { topic: leaderOf, partition: partition ?? 0 } }),
  }
}

const isProduce = ({ name }: InjectionPoint): boolean => name.startsWith('before Produce')

const isRefusable = ({ name, kind }: InjectionPoint): boolean =>
  kind === 'start' ? name === 'before FindCoordinator' : kind !== 'fetch' && !name.startsWith('before EndTxn')

/**
 * Infers an injection point from its name alone. The fault-free baseline has more detail, but it lacks the requests
 * that are only sent after a fault.
 * @throws TrialError('usage')
 */
export function pointOfName(name: string): InjectionPoint {
  const [, first = '', second] = name.split(' ')
  const database = DATABASES.find(one => one === first)
  if (database !== undefined) return { name, protocol: database, kind: 'write' }
  if (second?.includes('/') === true) return { name, protocol: 'http', kind: 'write' }
  const api = oneOf('request', first, [...Object.keys(ApiKey), ...DATABASES])
  const kind = api === 'Produce' ? 'write' : api === 'Fetch' ? 'fetch' : COMMITS.includes(api) ? 'commit' : 'start'
  return { name, protocol: 'kafka', kind }
}
