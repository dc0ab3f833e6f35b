/**
 * Moves the times inside an input record into the past, for plans that send old records. All times move equally, so the
 * intervals between them stay.
 */
import { types } from 'node:util'
import { EPOCH_MS, type Millis } from '../../../base/time.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { bytesOf, loadData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import type { RecordData } from './definition.ts'
import { isPlain } from '../variants/field-values.ts'

/** A number counts as a time if it is within three years of the start of a trial. */
const NEAR_MS = 3 * 365 * 86_400_000
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g
/** Matches a date with a time of day. A date alone is often a key or a birthday, and is not moved. */
const DATE_TIME = /^"(\d{4}-\d\d-\d\d)([T ])(\d\d:\d\d:\d\d)((?:\.\d+)?(?:Z|[+-][\d:]+)?)"$/

/** Dates are not moved if the user has a `check`, which may expect exactly the dates that the feeds give. */
export const hasOldDates = ({ check }: { readonly check?: unknown }): boolean => check === undefined

/** Whether a value has a time that `withOldDates` would move. */
export function hasDates(data: unknown): boolean {
  if (data === undefined || !isPlain(data)) return false
  const json = typeof data === 'string' ? data : storeData([data])
  return (json.match(JSON_TOKEN) ?? []).some(token => older(token, 1) !== token)
}

/** @param staysData true if the result must be an object again, and not its JSON */
export function withOldDates(data: RecordData, ageMs: Millis, staysData: boolean): RecordData {
  if (data === null || types.isUint8Array(data)) return data
  const aged = (json: string): string => json.replace(JSON_TOKEN, token => older(token, Math.floor(ageMs / 1_000)))
  return staysData ? loadData<[RecordData]>(aged(storeData([data])))[0] : aged(decodeUtf8(bytesOf(data)))
}

function older(token: string, seconds: number): string {
  const [, day, separator, time, rest] = DATE_TIME.exec(token) ?? []
  if (day !== undefined) {
    const ms = Date.parse(`${day}T${time}Z`) - 1_000 * seconds
    return ms >= 0 ? `"${new Date(ms).toISOString().slice(0, 19).replace('T', separator!)}${rest}"` : token
  }
  const [, digits = ''] = /^"?(\d+)"?$/.exec(token) ?? []
  const perSecond = [1, 1_000].find(unit => Math.abs((1_000 * Number(digits)) / unit - EPOCH_MS) < NEAR_MS)
  return perSecond === undefined ? token : token.replace(digits, String(Number(digits) - perSecond * seconds))
}
