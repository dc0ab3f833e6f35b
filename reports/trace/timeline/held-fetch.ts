/** Finds the Fetch for which a client waits because a fault holds its request or its response. */
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './timeline.ts'

/** @returns the index of the last message of a Fetch that was sent by this time, if it is held at this time */
export function heldFetchOf(
  host: string,
  time: number,
  { messages, hosts }: Timeline,
  trace: ColumnarTrace,
): number | undefined {
  const { from, to, sentAt, row, api, apis } = messages
  const own = hosts.findIndex(({ name }) => name === host)
  for (let message = messages.length - 1; message >= 0; message--) {
    if (sentAt[message]! > time || (from[message] !== own && to[message] !== own)) continue
    if (apis[api[message]! >> 1] === 'Fetch') return isHeldAt(time, row[message]!, trace) ? message : undefined
  }
  return undefined
}

/** The `fate` of a message also has what happens to it later. */
function isHeldAt(time: number, sentRow: number, trace: ColumnarTrace): boolean {
  const sent = trace.at(sentRow)
  let isHeld = false
  for (let row = sentRow + 1; row < trace.length; row++) {
    const one = trace.at(row)
    if (one.time > time) break
    if (one.type === 'frame' && sent.type === 'frame' && one.id === sent.id) isHeld = one.kind === 'held'
  }
  return isHeld
}
