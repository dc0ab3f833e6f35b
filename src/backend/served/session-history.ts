/**
 * Prepares the history of `trial serve` for the checkers. It removes topic ids from partition names, adds the records
 * of each transaction to its invocation, and numbers records with equal content so that they can be told apart.
 */
import { OWED, type OwedTopics } from '../../../checkers/kafka-log/owed-by-topic.ts'
import { numberEqualRecords } from '../../history/number-equal-records.ts'
import type { Json, Operation, Process } from '../../history/operation.ts'
import type { TopicIds } from '../../kafka/wire/tap/log-names.ts'

/** @param topics the topics that exist at the end. Partitions of deleted topics keep the topic id in their names. */
export function sessionHistory(recorded: Iterable<Operation>, topics: TopicIds): Iterable<Operation> {
  const names = new Map<string, string>()
  const nameOf = (log: string): string => {
    let name = names.get(log)
    if (name === undefined) names.set(log, (name = finalName(log, topics)))
    return name
  }
  const sends = sendsOfTransactions(recorded)
  return numberEqualRecords({
    *[Symbol.iterator]() {
      let at = 0
      for (const operation of recorded) yield withLogs(operation, sends.get(at++) ?? operation.value, nameOf)
    },
  })
}

/** Prepends the required guarantees to the history. @param drained whether every partition was read to its end */
export function* withOwed(
  owed: readonly OwedTopics[],
  drained: boolean,
  history: Iterable<Operation>,
): Generator<Operation, void, undefined> {
  yield { index: 0, time: 0, process: 'nemesis', type: 'info', f: OWED, value: owed as unknown as Json, drained }
  for (const operation of history) yield { ...operation, index: operation.index + 1 }
}

/** `orders@<topic id>-0` is `orders-0` if the topic has this id at the end. */
function finalName(log: string, topics: TopicIds): string {
  const at = log.indexOf('@')
  const dash = log.lastIndexOf('-')
  return at !== -1 && topics.idOf(log.slice(0, at)) === log.slice(at + 1, dash)
    ? log.slice(0, at) + log.slice(dash)
    : log
}

/** Maps the index of each transaction's invocation to the sends that its completion lists. */
function sendsOfTransactions(recorded: Iterable<Operation>): ReadonlyMap<number, Json> {
  const sends = new Map<number, Json>()
  const open = new Map<Process, number>()
  let at = 0
  for (const { f, type, process, value } of recorded) {
    if (f === 'txn') {
      if (type === 'invoke') open.set(process, at)
      else sends.set(open.get(process)!, (value as readonly Json[]).map(withoutOffset))
    }
    at++
  }
  return sends
}

function withoutOffset(send: Json): Json {
  const [f, key, value] = send as readonly [string, string, Json]
  return Array.isArray(value) ? [f, key, (value as readonly Json[])[1]!] : send
}

/** Renames the partitions in an operation. They appear as object keys, and as the second element of a send. */
function withLogs(operation: Operation, value: Json, nameOf: (log: string) => string): Operation {
  const { f } = operation
  if (f === 'seek') return { ...operation, value: withKeys(value, nameOf) }
  if (f === 'assign' || f === 'commit' || f === 'fetch') return { ...operation, value: withGroupLogs(value, nameOf) }
  if (f !== 'send' && f !== 'poll' && f !== 'txn') return operation
  const micros = (value as readonly Json[]).map((micro): Json => {
    const [what, log, sent] = micro as readonly [string, Json?, Json?]
    if (what === 'send') return [what, nameOf(log as string), sent!]
    return log === undefined ? micro : [what, withKeys(log, nameOf)]
  })
  return { ...operation, value: micros }
}

function withKeys(value: Json, nameOf: (log: string) => string): Json {
  return typeof value === 'object' && value !== null
    ? Object.fromEntries(Object.entries(value).map(([log, rest]) => [nameOf(log), rest as Json]))
    : value
}

/** Renames the partitions in the value of a consumer group operation. */
function withGroupLogs(value: Json, nameOf: (log: string) => string): Json {
  if (typeof value !== 'object' || value === null) return value
  const { partitions, partition, offsets, ...rest } = value as {
    readonly partitions?: readonly string[]
    readonly partition?: string
    readonly offsets?: Json
  }
  return {
    ...(rest as { readonly [field: string]: Json }),
    ...(partitions === undefined ? {} : { partitions: partitions.map(nameOf) }),
    ...(partition === undefined ? {} : { partition: nameOf(partition) }),
    ...(offsets === undefined ? {} : { offsets: withKeys(offsets, nameOf) }),
  }
}
