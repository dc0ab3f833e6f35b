/** Plans the runs in which an external host returns an HTTP error that `failureResponses` does not list. */
import { bodyLiteral, type InjectedResponse } from '../../base/failure-response.ts'
import { groupBy } from '../../base/group-by.ts'
import { type InjectionPoint, basePointName } from '../../config/injection-point.ts'
import type { AimedFault } from './experiment.ts'
import { recordPointsFor } from './plan-sweep.ts'

/** An expired credential and a bug of the host are both temporary, but services often drop the record. */
const PROBED_STATUSES = [401, 500]

export interface ResponseProbe {
  readonly refusal: AimedFault
  /** `*` if its name is a secret. */
  readonly host: string
  /** The responses that the definition already lists for the host. */
  readonly listed: readonly InjectedResponse[]
}

/** An endpoint that a program calls several times is probed only at its first call. */
export function responseProbes(points: readonly InjectionPoint[]): readonly ResponseProbe[] {
  const outside = recordPointsFor('refuse', points).filter(({ failureResponses }) => failureResponses !== undefined)
  const endpoints = groupBy(outside, ({ scope, name }) => `${scope} ${basePointName(name)}`)
  return [...endpoints.values()].flatMap(([first]) => {
    const { name, scope = '', failureResponses: listed = [] } = first!
    return PROBED_STATUSES.filter(status => !listed.some(one => one.status === status)).map(status => ({
      refusal: { fault: 'refuse', point: name, response: { status } },
      host: URL.canParse(scope) ? new URL(scope).hostname : '*',
      listed,
    }))
  })
}

const sourceOf = ({ status, body }: InjectedResponse): string =>
  `{ status: ${status}${body === undefined ? '' : `, body: ${bodyLiteral(body)}`} }`

/** Returns the line of the definition that makes a violation in these probes a failure. */
export function requiringLine(probes: readonly ResponseProbe[]): string {
  const entries = [...groupBy(probes, ({ host }) => host)].map(([host, own]) => {
    const responses = own.flatMap(({ listed, refusal }) => [...listed, refusal.response!])
    return `'${host}': [${[...new Set(responses.map(sourceOf))].join(', ')}]`
  })
  return `failureResponses: { ${entries.join(', ')} }`
}
