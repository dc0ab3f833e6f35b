/**
 * Collects the injection points that a user's code passes in its baseline (the run without faults), and merges
 * those that are equivalent. The sweep then aims faults at each of them.
 */
import { type Micros, msToUs } from '../../src/base/time.ts'
import {
  type InjectionPoint,
  isOfStart,
  PERIODIC_MS,
  pointName,
  type StepPoint,
  type SurveyedPoint,
  type SurveyedPoints,
  withoutGenerated,
} from '../../src/config/injection-point.ts'
import type { InputOperation } from '../../src/config/input.ts'
import type { UserState } from '../user/user-state.ts'

/** Masks only the secrets of the service's project. The thread's secrets would depend on its earlier trials. */
export type HideSecrets = (text: string) => string

/** Learns from the names of all HTTP calls of the baseline which of them go to the same endpoint. */
type CallNamer = (calls: readonly string[]) => (name: string) => string

interface Place {
  /** How often the point has come for one record. */
  readonly occurrence: number
  readonly feed: string | undefined
  readonly step?: InputOperation | undefined
}

export function noteClockRead(runState: UserState): void {
  const survey = runState.given.pointSurvey
  if (survey !== undefined) survey.readsClock = true
}

export class PointSurvey {
  /** The points in the order in which they were passed. Each call is here twice: without its host, and with it. */
  private readonly passed: (Place & { readonly point: InjectionPoint })[] = []
  /** A client of a workload has read its wall clock. */
  readsClock = false
  /** Masks the credentials that the service has obtained in this run. */
  hideObtained: HideSecrets = text => text
  private workedAt: Micros = 0
  private commitsByTimer = false

  add(point: InjectionPoint, places: readonly Place[], time: Micros): void {
    for (const place of places) this.passed.push({ ...place, point })
    if (isOfStart(point)) return
    this.commitsByTimer ||= point.kind === 'commit' && time - this.workedAt > msToUs(PERIODIC_MS)
    this.workedAt = time
  }

  /** @param bySteps gets the points that each input record or request has passed */
  result(
    hideKnown: HideSecrets = text => text,
    namerOf?: CallNamer,
    bySteps?: Map<InputOperation, StepPoint[]>,
  ): SurveyedPoints {
    const { commitsByTimer } = this
    const hide: HideSecrets = text => this.hideObtained(hideKnown(text))
    const isCall = ({ protocol }: InjectionPoint): boolean => protocol === 'http'
    const namesHosts = new Set(this.passed.flatMap(({ point }) => (isCall(point) ? point.scope : []))).size > 1
    const passed = this.passed.filter(({ point }) => !isCall(point) || point.name.includes(' /') !== namesHosts)
    const namesFeeds = new Set(passed.flatMap(({ feed }) => feed ?? [])).size > 1
    const calls = passed.filter(({ point }) => isCall(point) && point.name.startsWith('before'))
    const withEndpoint = namerOf?.(calls.map(({ point }) => withoutHost(point.name).slice('before '.length)))
    const callName = ({ name, scope }: InjectionPoint): string => {
      const call = withEndpoint?.(withoutHost(name)) ?? withoutHost(name)
      return namesHosts ? withHost(call, scope!) : call
    }
    const points = new Map<string, SurveyedPoint & Place>()
    const lastMessages = new Map<string, InjectionPoint>()
    for (const { point, occurrence, feed, step } of passed) {
      const { kind, protocol, acks, timeoutMs, endsTransaction } = point
      const message = isCall(point) ? callName(point) : point.name
      const name = pointName(
        withoutSecrets(message, hide),
        occurrence,
        namesFeeds ? feed && withoutSecrets(feed, hide) : undefined,
      )
      if (step !== undefined) bySteps?.set(step, [...(bySteps.get(step) ?? []), { ...point, name }])
      const earlier = points.get(name)
      const count = (earlier?.count ?? 0) + 1
      const messages = (earlier?.messages ?? 0) + Number(lastMessages.get(name) !== point)
      lastMessages.set(name, point)
      // A statement that the service also sends in another place must not wait for the faults of a transaction.
      const inTransaction = earlier && earlier.inTransaction !== point.inTransaction ? undefined : point.inTransaction
      const scope = stableScope(point, hide)
      const ofMessage = { kind, protocol, acks, timeoutMs, endsTransaction, inTransaction, scope }
      points.set(name, { name, ...ofMessage, count, messages, occurrence, feed })
    }
    // A second occurrence for a single record is a retry while the service warms up.
    return { points: [...points.values()].filter(one => one.occurrence === 1 || one.count > 1), commitsByTimer }
  }
}

export function withoutSecrets(name: string, hide: HideSecrets): string {
  const kept = hide(name).split(/[ /]/)
  return withoutGenerated(name.replace(/[^ /]+/g, word => (kept.includes(word) ? word : '*')))
}

/** Adds the host to the name of a call. Calls with one path may go to different hosts, which fail independently. */
export const withHost = (name: string, origin: string): string => name.replace(' /', ` ${origin.split('//')[1]}/`)

export const withoutHost = (name: string): string => name.replace(/ [^ /]+\//, ' /')

/** Returns the point's scope only if it is the same in every trial, which a topic id or a secret host is not. */
function stableScope({ name, protocol, scope }: InjectionPoint, hide: HideSecrets): string | undefined {
  const isStable = protocol === 'http' ? scope !== undefined && hide(scope) === scope : name.endsWith(` ${scope}`)
  return isStable ? scope : undefined
}
