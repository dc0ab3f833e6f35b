/**
 * Checks what users' code passes to its clients. Config files are not type-checked, and a wrong value would fail deep
 * inside a client, far from the line that is wrong.
 */
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { isRegExp } from '../../../src/base/runtime/built-ins.ts'

const refuse = (call: string, value: unknown, hint: string): never => {
  throw new TrialError('config', `${call} was given ${shownValue(value)}`, hint)
}

/** @throws TrialError('config') */
export function checkTime(call: string, ms: unknown): void {
  if (typeof ms !== 'number' || Number.isNaN(ms) || ms < 0)
    refuse(call, ms, `it takes a number of virtual milliseconds: ${call}(100)`)
}

/** @throws TrialError('config') */
export function checkGroup(groupId: unknown): void {
  if (typeof groupId !== 'string' || groupId === '')
    refuse('shareConsumer', { groupId }, "it takes the id of its group: shareConsumer({ groupId: 'workers' })")
}

/** @throws TrialError('config') */
export function checkHandler(eachMessage: unknown): void {
  if (typeof eachMessage !== 'function')
    refuse('run', eachMessage, 'it takes a function: run({ async eachMessage({ topic, partition, message }) { ... } })')
}

/** @throws TrialError('config') */
export function checkTopics(topics: unknown): void {
  if (isRegExp(topics) || (Array.isArray(topics) && topics.every(topic => typeof topic === 'string'))) return
  refuse('subscribe', topics, "it takes a list of topics or a regular expression: subscribe(['orders'])")
}

/** @throws TrialError('config') */
export function checkPartitions(partitions: unknown): void {
  const isPartition = (one: { readonly topic?: unknown; readonly partition?: unknown } | null): boolean =>
    typeof one?.topic === 'string' && Number.isSafeInteger(one.partition)
  if (!Array.isArray(partitions) || !partitions.every(isPartition))
    refuse('assign', partitions, "it takes a list of partitions: assign([{ topic: 'orders', partition: 0 }])")
}

/** @throws TrialError('config') */
export function checkRecord(record: {
  readonly topic?: unknown
  readonly key?: unknown
  readonly value?: unknown
}): void {
  const { topic, key, value } = record ?? {}
  if (typeof topic !== 'string') refuse('send', record, "a record has a topic: send({ topic: 'orders', value: '...' })")
  for (const data of [key, value]) {
    if (data !== undefined && data !== null && typeof data !== 'string' && !(data instanceof Uint8Array))
      refuse(
        'send',
        record,
        'keys and values are texts, Uint8Arrays or null; `JSON.stringify` makes a text of anything',
      )
  }
}
