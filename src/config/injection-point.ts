/** A place at which a fault can be injected: before a request of a service arrives, or before its response does. */
import type { DatabaseName } from './databases.ts'
import { looksGenerated } from '../base/secrets/credentials.ts'
import { withoutTokens } from '../base/secrets/url-tokens.ts'
import { draw32 } from '../base/random.ts'
import type { Micros, Millis } from '../base/time.ts'
import type { PlanOperation } from './workload.ts'
import type { InjectedResponse } from '../base/failure-response.ts'

/** The errors that `refuse` can return in place of the usual one. plan/sweep/refusals.ts says at which requests. */
export const REFUSAL_ERRORS = [
  'deadlock',
  'statement-timeout',
  'lock-timeout',
  'serialization-failure',
  'terminated',
  'too-many-connections',
  'SQLITE_BUSY',
  'SQLITE_IOERR',
  'conflict',
  'unavailable',
  'full',
  'too-many-clients',
  'no-response',
  'MESSAGE_TOO_LARGE',
  'NOT_ENOUGH_REPLICAS',
  'TOPIC_AUTHORIZATION_FAILED',
  'GROUP_AUTHORIZATION_FAILED',
  'UNKNOWN_SERVER_ERROR',
] as const
export type RefusalError = (typeof REFUSAL_ERRORS)[number]

export interface InjectionPoint {
  /** Such as `after Fetch orders`, `before OffsetCommit`, `before postgres COMMIT` or `after JoinGroup`. */
  readonly name: string
  /**
   * `write`: it is a side effect, or makes others count. `commit`: of offsets. `start`: any other request to a broker,
   * such as those that join a group.
   */
  readonly kind: 'fetch' | 'read' | 'write' | 'commit' | 'start'
  /** `database`: `context.transaction` and `context.sql` of a workload. */
  readonly protocol: 'kafka' | 'http' | DatabaseName | 'sqlite' | 'database'
  /** Only of a workload with several clients: points of another client, at each of which the sweep ends a pause here. */
  readonly untils?: readonly string[]
  /** Only of a workload's client, or of a simulated service with a generator or an API. */
  readonly ofClient?: { readonly readsClock: boolean; readonly servesApi?: true }
  /** Only if there are several real programs. The name then ends with it: `before OffsetCommit in payments`. */
  readonly program?: string | undefined
  /** It is a call to another program. */
  readonly isInternal?: true | undefined
  /** Only of a call to an outside host: the responses that the definition lists for that host, possibly none. */
  readonly failureResponses?: readonly InjectedResponse[]
  /** Only of a simulated service: the errors with which the sweep refuses the request too, beside the usual one. */
  readonly errors?: readonly RefusalError[]
  /** Only of a Produce request. */
  readonly acks?: number | undefined
  /** The timeout of a Produce request, or the session timeout of a JoinGroup request. */
  readonly timeoutMs?: Millis | undefined
  /** The topic as its Produce request names it, or the origin of a call. */
  readonly scope?: string | undefined
  /** It is a fetch of a service with an API, whose reads may depend on these records. */
  readonly buildsView?: true
  /** Only of real processes: the sweep begins with kills at the `first` points, and postpones faults at `late` ones. */
  readonly rank?: 'first' | 'late'
  /** It is the COMMIT of a database. */
  readonly endsTransaction?: true | undefined
  /** It is a statement between the start of a database transaction and its COMMIT. */
  readonly inTransaction?: 'first-write' | 'other' | undefined
  /** Only some records of the baseline have reached it, so a fault waits for any record of its experiment. */
  readonly isBranch?: boolean
  /** It has no id, or no target of the baseline has reached it, so it may not come again. */
  readonly isUncertain?: boolean
  /** Only for a write that no target has reached: most other records of the baseline have, and with their ids. */
  readonly isCommon?: true
  /** The samples of entities that change something here, if there are several. */
  readonly samples?: readonly number[]
}

/** An injection point as one input record or request has passed it in the baseline. */
export interface StepPoint extends Pick<InjectionPoint, 'name' | 'kind' | 'endsTransaction' | 'scope'> {
  readonly sink?: string | undefined
  /** It is the response to a write that has changed nothing. */
  readonly isUnchanged?: true | undefined
}

export interface Aim {
  readonly fault: string
  /** The name of an `InjectionPoint`. */
  readonly point: string
  /** The fault hits a record that was made from the sample with this position in its file. */
  readonly sample?: number
}

/** The sweep tries these for each sample that shares a point. They find swallowed errors and repeated work. */
export const FAULTS_BY_SAMPLE: readonly string[] = ['kill', 'refuse']

/** Aims a fault of a simulated service at a write whose loss would show. */
export interface InputAims {
  /** False if every record that reaches the point has such a write. */
  isNeeded(aim: Aim): boolean
  isPossible(aim: Aim): boolean
  /** Returns the target as a trigger names it, and the operations without the steps that would overwrite it. */
  choose(
    aim: Aim,
    operations: readonly PlanOperation[],
    random: number,
  ): { readonly input: number; readonly nth: number; readonly operations: readonly PlanOperation[] } | undefined
}

export const withViews = <T extends InjectionPoint>(points: readonly T[]): readonly T[] =>
  points.map(point => (point.kind === 'fetch' ? { ...point, buildsView: true } : point))

/** Client libraries read the clock themselves, so a run cannot tell whether a service's own code depends on it. */
export const ofApi = <T extends InjectionPoint>(points: readonly T[]): readonly T[] =>
  withViews(points).map(point => ({ ...point, ofClient: { readsClock: true, servesApi: true } }))

export type OperandValue = number | string | boolean

export interface Operand {
  /** Its last name: `available` for `rows[0].available`. */
  readonly name?: string
  /** Distinct values that it had. A text is only listed if the source has it too, and a secret never is. */
  readonly values: readonly OperandValue[]
  /** The hashes of the values that are not listed. They only tell whether a field of the input has reached it. */
  readonly unlisted?: readonly number[]
}

export const hashOfOperand = (value: OperandValue): number => draw32(0, String(value))

/** A comparison in a service's code that had only one outcome. The other one leads to a write that never ran. */
export interface Guard {
  /** Such as `main.js:10`. */
  readonly place: string
  readonly operator: '<' | '<=' | '>' | '>=' | '==' | '!='
  readonly outcome: boolean
  readonly left: Operand
  readonly right: Operand
}

export interface SurveyedPoint extends InjectionPoint {
  /** The number of records that have passed it. */
  readonly count: number
  /** The number of messages that have passed it, which is less if the service collects records into batches. */
  readonly messages: number
}

/** What the baseline of a simulated service has shown. */
export interface SurveyedPoints {
  /** In the order in which they first came. */
  readonly points: readonly SurveyedPoint[]
  readonly commitsByTimer: boolean
  /** Only of a workload: how much longer than usual its clients may retry, because of the timeouts that they set. */
  readonly extraRetryUs?: Micros
  readonly aims?: InputAims
  /** By file, in the order of the code. */
  readonly guards?: readonly Guard[]
  /** The lifetimes of the tokens that the service has obtained and used. */
  readonly tokenLifetimesMs?: readonly Millis[] | undefined
  /** The number of its steps, the time that one took, and how many records of a partition fit into a fetch. */
  readonly load?: { readonly steps: number; readonly stepMs: Millis; readonly recordsPerFetch: number }
}

/** A message that comes more often for one record is a loop, whose further turns are alike. */
export const MAX_OCCURRENCES = 3
/** A commit that comes later after the work counts as one that a timer makes. */
export const PERIODIC_MS = 250

/** @param feed only if the service has several */
export const pointName = (point: string, occurrence: number, feed: string | undefined): string =>
  `${point}${occurrence > 1 ? ` #${occurrence}` : ''}${feed === undefined ? '' : ` for ${feed}`}`

/** Removes what `pointName` has added. */
export const basePointName = (name: string): string => name.split(/ #| for /)[0]!

export const occurrenceOf = (name: string): number => Number(/ #(\d+)/.exec(name)?.[1] ?? 1)

export const inProgram = (name: string, program: string | undefined): string =>
  program === undefined ? name : `${name} in ${program}`

/** Such a request belongs to no record, so its experiment restarts the service to bring it about. */
export const isOfStart = ({ kind }: Pick<InjectionPoint, 'kind'>): boolean => kind === 'start'

/** Writes `*` for each segment of a path that may be a credential, because plans and tokens hold these names. */
export const withoutGenerated = (name: string): string =>
  withoutTokens(name).replace(/(?<=\/)[^ /]+/g, segment => (looksGenerated(segment) ? '*' : segment))

const wordsOf = (name: string): readonly string[] => name.split(/[ /]/)

/** In `pattern`, a `*` stands for one word or one segment of a path, such as a UUID or a secret. */
export function fitsPoint(name: string, pattern: string): boolean {
  if (name === pattern || !pattern.includes('*')) return name === pattern
  const words = wordsOf(name)
  const wanted = wordsOf(pattern)
  return words.length === wanted.length && wanted.every((word, at) => word === '*' || word === words[at])
}
