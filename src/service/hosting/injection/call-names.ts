/**
 * Names the injection points of a service's HTTP calls. Calls whose paths differ only in data, such as a UUID, get the
 * same name, so that a fault aimed at that name hits all of them.
 */
import { groupCalls } from '../../verdict/baseline/endpoints.ts'
import { Sinks } from '../../definition/sinks.ts'

/** A dummy origin. The code that learns endpoints expects a host, which the names of injection points lack. */
const ORIGIN = 'http://host'
const asSink = (call: string): string => call.replace(' /', ` ${ORIGIN}/`)

/** @param calls one name, such as `POST /charges/7f3a`, for each call of the baseline */
export const endpointsOf = (calls: readonly string[]): readonly string[] => groupCalls([calls.map(asSink)])

/** Writes `*` for the data in the path of a call. Any other name is returned as it is. */
export const withEndpoint = (name: string, endpoints: readonly string[]): string =>
  name.replace(/\b[A-Z]+ \/\S*/, call =>
    new Sinks({ sinks: {}, writes: [] }, { used: [], endpoints }).endpointOf(asSink(call)).replace(ORIGIN, ''),
  )
