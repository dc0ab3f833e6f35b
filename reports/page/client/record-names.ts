/** Shortens a record to its id, for display in the table of replica logs. */
import { RECORD_ID } from '../../../src/base/names/record-ids.ts'

/** Matches the payload of the built-in workloads, such as `v12|k3|xxx`, even if it is truncated. */
const PAYLOAD = /\bv(\d+)\|[^|]*(?:\|x*)?…?/
const ID_FIELD = /"(?:\w*(?:_id|Id|ID)|id)":\s*"?([^\s",}\]]+)/

/** Reduces the payload of a built-in workload to its id. The key is kept, because compaction depends on it. */
export const withoutPayload = (text: string): string => text.replace(PAYLOAD, '$1')

/** Extracts an id from the text of a user's record, for use when the history has none for it. */
export const idIn = (text: string): string => RECORD_ID.exec(text)?.[0] ?? ID_FIELD.exec(text)?.[1] ?? text
