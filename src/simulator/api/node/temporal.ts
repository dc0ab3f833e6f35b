/** Makes `Temporal.Now` read a simulated wall clock. Node has `Temporal` from version 26 on. */
import type { Millis } from '../../../base/time.ts'

type ZonedDateTime = Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => unknown>

/** The parts that are used here, because the types of Node 20 lack `Temporal`. */
interface TemporalApi {
  readonly Now: { timeZoneId(): string }
  readonly Instant: { fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(zone: unknown): ZonedDateTime } }
}

export const temporalIn = (realm: object): TemporalApi | undefined => Reflect.get(realm, 'Temporal') as TemporalApi

/** The functions of `Temporal.Now` that read the clock. */
export function temporalClockOf(temporal: TemporalApi, wallClock: () => Millis) {
  const instant = () => temporal.Instant.fromEpochMilliseconds(Math.floor(wallClock()))
  const zonedDateTimeISO = (zone: unknown = temporal.Now.timeZoneId()) => instant().toZonedDateTimeISO(zone)
  return {
    instant,
    zonedDateTimeISO,
    plainDateTimeISO: (zone?: unknown) => zonedDateTimeISO(zone).toPlainDateTime(),
    plainDateISO: (zone?: unknown) => zonedDateTimeISO(zone).toPlainDate(),
    plainTimeISO: (zone?: unknown) => zonedDateTimeISO(zone).toPlainTime(),
  }
}

const copyOf = (object: object): object => Object.defineProperties({}, Object.getOwnPropertyDescriptors(object))

/** A copy of `Temporal` for one process. */
export const temporalOf = (temporal: TemporalApi, wallClock: () => Millis): object =>
  Object.assign(copyOf(temporal), { Now: Object.assign(copyOf(temporal.Now), temporalClockOf(temporal, wallClock)) })
