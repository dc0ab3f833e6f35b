/**
 * Lets the probe give its records to a consumer with the callback API of node-rdkafka or Confluent's client. It takes
 * the place of the add-on's methods, so events, streams and callbacks all get the records.
 */
import type { Foreign } from './complaints.ts'
import type { ProbedRecord } from './libraries.ts'

type Callback = (...given: readonly unknown[]) => void

/** @param addOn the consumer's `_client`. @returns the function that gives it a record */
export function takeOverRecords(addOn: Foreign): (record: ProbedRecord) => void {
  const { consume, consumeLoop } = addOn
  const pending: object[] = []
  let loop: Callback | undefined
  let waiting: Callback | undefined
  let isPolling = false
  const answer = (): void => {
    const done = waiting
    waiting = undefined
    done?.(null, pending.splice(0, 1), [])
  }
  Object.assign(addOn, {
    // The offsets of the probe's records do not exist on the broker, so commits are ignored.
    commit: () => 0,
    offsetsStore: () => 0,
    consumeLoop(timeoutMs: number, restMs: number, callback: Callback) {
      loop = callback
      consumeLoop.call(addOn, timeoutMs, restMs, () => {})
    },
    // The consumer still polls, to stay in its group, but the broker's records are dropped.
    consume(timeoutMs: number, ...rest: readonly unknown[]) {
      waiting = rest.at(-1) as Callback
      if (isPolling) return
      isPolling = true
      consume.call(addOn, timeoutMs, ...rest.slice(0, -1), () => {
        isPolling = false
        answer()
      })
    },
  })
  return ({ headers, ...record }) => {
    const listed = Object.entries(headers).map(([name, value]) => ({ [name]: value }))
    const message = { ...record, partition: 0, size: record.value.length, headers: listed }
    if (loop !== undefined) return loop(null, message, null, null)
    pending.push(message)
    answer()
  }
}
