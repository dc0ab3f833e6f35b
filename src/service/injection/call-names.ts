/** Gives calls whose paths differ only in data, such as a UUID, the name of one injection point. */
import { learnEndpoints } from '../baseline/endpoints.ts'
import { Sinks } from '../definition/sinks.ts'

/** Sinks have a host, and injection points have none. */
const ORIGIN = 'http://host'
const asSink = (call: string): string => call.replace(' /', ` ${ORIGIN}/`)

/** @param calls one name, such as `POST /charges/7f3a`, for each call of the baseline */
export const endpointsOf = (calls: readonly string[]): readonly string[] =>
  learnEndpoints([{ state: calls.map(call => ({ place: asSink(call), text: '' })) }])

/** Writes `*` for the data in the path of a call. Any other name is returned as it is. */
export const withEndpoint = (name: string, endpoints: readonly string[]): string =>
  name.replace(/\b[A-Z]+ \/\S*/, call =>
    new Sinks({ sinks: {}, writes: [], roles: 'declared' }, { used: [], endpoints })
      .endpointOf(asSink(call))
      .replace(ORIGIN, ''),
  )
