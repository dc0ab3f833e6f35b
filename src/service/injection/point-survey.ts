/** Collects the injection points of a simulated service in its baseline, and merges those that are equivalent. */
import { optionalKey } from '../../../workloads/outside.ts'
import { masked } from '../../base/secrets.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import {
  type InjectionPoint,
  isOfStart,
  PERIODIC_MS,
  pointName,
  type SurveyedPoints,
} from '../../config/injection-point.ts'
import { endpointsOf, withEndpoint } from './call-names.ts'

export const POINT_SURVEY = optionalKey<PointSurvey>('service-point-survey')

interface Place {
  /** How often the point has come for one record. */
  readonly occurrence: number
  readonly feed: string | undefined
}

export class PointSurvey {
  private readonly passed: (Place & { readonly point: InjectionPoint })[] = []
  private workedAt: Micros = 0
  private commitsByTimer = false

  add(point: InjectionPoint, places: readonly Place[], time: Micros): void {
    for (const place of places) this.passed.push({ ...place, point })
    if (isOfStart(point)) return
    this.commitsByTimer ||= point.kind === 'commit' && time - this.workedAt > msToUs(PERIODIC_MS)
    this.workedAt = time
  }

  result(): SurveyedPoints {
    const { passed, commitsByTimer } = this
    const namesFeeds = new Set(passed.flatMap(({ feed }) => feed ?? [])).size > 1
    const calls = passed.filter(({ point }) => point.protocol === 'http' && point.name.startsWith('before'))
    const endpoints = endpointsOf(calls.map(({ point }) => point.name.slice('before '.length)))
    const points = new Map<string, SurveyedPoints['points'][number] & Place>()
    for (const { point, occurrence, feed } of passed) {
      const { kind, protocol, acks, timeoutMs, endsTransaction } = point
      const message = protocol === 'http' ? withEndpoint(point.name, endpoints) : point.name
      const name = pointName(withoutSecrets(message), occurrence, namesFeeds ? feed && withoutSecrets(feed) : undefined)
      const count = (points.get(name)?.count ?? 0) + 1
      const scope = stableScope(point)
      points.set(name, { name, kind, protocol, acks, timeoutMs, endsTransaction, scope, count, occurrence, feed })
    }
    // A second occurrence for a single record is a retry while the service warms up.
    return { points: [...points.values()].filter(one => one.occurrence === 1 || one.count > 1), commitsByTimer }
  }
}

/** Plans and tokens hold these names. A secret may span several segments of a path, so all of them go. */
function withoutSecrets(name: string): string {
  if (masked(name) === name) return name
  return name.includes(' /') ? name.replace(/\/[^/]*/g, '/*') : name.replace(/\S+$/, '*')
}

/** The id of a topic differs from trial to trial. */
function stableScope({ name, protocol, scope }: InjectionPoint): string | undefined {
  const isStable = protocol === 'http' ? masked(scope) === scope : name.endsWith(` ${scope}`)
  return isStable ? scope : undefined
}
