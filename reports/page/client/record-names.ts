/** What a cell of a log shows of its record: the id by which the story knows it. */

/** The payload of the workloads that ship, `v12|k3|xxx`, which may be cut. */
const PAYLOAD = /\bv(\d+)\|[^|]*(?:\|x*)?…?/
/** In what a user's code wrote: the id of a record fed to a service, or a field of JSON such as `orderId`. */
const FED_ID = /(?<!\d)1\d{6}(?!\d)/
const ID_FIELD = /"(?:\w*(?:_id|Id|ID)|id)":\s*"?([^\s",}\]]+)/

/** For workloads that ship. The key stays, because compaction goes by it. */
export const withoutPayload = (text: string): string => text.replace(PAYLOAD, '$1')

/** For a record of a user's workload of which the history knows no id. */
export const idIn = (text: string): string => FED_ID.exec(text)?.[0] ?? ID_FIELD.exec(text)?.[1] ?? text
