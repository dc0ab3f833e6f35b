/** Cuts operations down to some topics, for checks that check only these. */
import type { Json, Operation } from '../../src/history/operation.ts'
import { topicOf } from './values.ts'

/** The operation as far as it is about these topics; undefined: not at all. */
export function partOf(operation: Operation, topics: ReadonlySet<string>): Operation | undefined {
  const { f, value } = operation
  if ((f !== 'send' && f !== 'poll' && f !== 'txn') || !Array.isArray(value)) return operation
  const micros = value as readonly (readonly [string, (string | { readonly [log: string]: Json })?, Json?])[]
  const isWhole = micros.every(([, log]) =>
    typeof log === 'object'
      ? Object.keys(log).every(key => topics.has(topicOf(key)))
      : log === undefined || topics.has(topicOf(log)),
  )
  if (isWhole) return operation
  if (f === 'send') return undefined
  const own = micros.flatMap((micro): Json[] => {
    const [what, log] = micro
    if (typeof log !== 'object') return log === undefined || topics.has(topicOf(log)) ? [micro as Json] : []
    return [[what, Object.fromEntries(Object.entries(log).filter(([key]) => topics.has(topicOf(key))))]]
  })
  return { ...operation, value: own }
}
