/** Builds the records that the probe of `trial init` hands to a service, and names the responses to its calls. */
import type { OutsideCall } from '../../service/hosting/runtime.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import type { ProbedRecord } from './libraries.ts'
import { fieldsOf, type Shape, valueAt } from './shape.ts'
import type { ServiceState } from '../../service/hosting/service-state.ts'

/** The probe's ids are higher than any id that the run itself sends. */
export const FIRST_PROBED_ID = FIRST_ID + 500_000
const NOW = Date.parse('2026-01-01T00:00:00Z')

export const bytesOf = (data: unknown): Buffer =>
  Buffer.from(typeof data === 'object' ? JSON.stringify(data) : String(data))

/** @throws if the schema of the topic refuses the value */
export function recordOf(topic: string, shape: Shape, id: number, runState: ServiceState): ProbedRecord {
  const data = valueAt(shape, 'value', id) ?? {}
  const value = Buffer.from(runState.feeds?.schemas.encode(topic, 'value', data) ?? bytesOf(data))
  const key = valueAt(shape, 'key', id)
  const headers = fieldsOf(shape, 'headers').map(([name, path]) => [name, bytesOf(valueAt(shape, path, id))] as const)
  return {
    topic,
    offset: id - FIRST_PROBED_ID,
    timestamp: NOW,
    key: key === undefined ? null : bytesOf(key),
    value,
    headers: Object.fromEntries(headers),
  }
}

/** Returns the pattern of a call, for use as a key of `responses`. */
export function patternOf({ method, url }: OutsideCall): string {
  const { hostname, pathname } = new URL(url)
  return `${method} ${hostname}${pathname.replace(/[^/]*\d{7}[^/]*/g, '*').replace(/\/$/, '')}`
}
