/** Finds the Fetch for which a client waits because a fault holds its request or its response. */
import type { Timeline } from './timeline.ts'

/** @returns the index of the last such message that was sent by this time, and has not arrived */
export function heldFetchOf(host: string, time: number, { messages, hosts }: Timeline): number | undefined {
  const { from, to, sentAt, arrivedAt, fate, api, apis } = messages
  const own = hosts.findIndex(({ name }) => name === host)
  for (let message = messages.length - 1; message >= 0; message--) {
    if (sentAt[message]! > time || (from[message] !== own && to[message] !== own)) continue
    if (apis[api[message]! >> 1] !== 'Fetch') continue
    const hasArrived = arrivedAt[message]! >= 0 && arrivedAt[message]! <= time
    return !hasArrived && fate[message] !== 0 ? message : undefined
  }
  return undefined
}
