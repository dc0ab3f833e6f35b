/**
 * Gives `originOf` its evidence for records without an id, such as those of generated operations: a word that only one
 * record of the topic has serves as its id in calls and produced records. A write for several records is left out,
 * because it may be a snapshot of the process's memory.
 */
import type { LoggedRecord } from '../../../../workloads/user/scripts/finished-trial.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import { NO_TIMERS, originOf } from '../../../history/write-origin.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

interface Write {
  readonly sink: string
  readonly time: Micros
  readonly text: string
}

/** A shorter word, such as a small amount, may occur in any write by coincidence. */
const WORDS = /[\p{L}\p{N}]{3,}/gu

const wordsOf = (text: string): readonly string[] => [...new Set(text.match(WORDS))]

const textOf = ({ key, value, headers = {} }: LoggedRecord): string => [key, value, ...Object.values(headers)].join(' ')

/** Returns a function that lists the writes for a record of the topic, in the order of their times. */
export function writesByContent(run: ServiceRecord): (topic: string, record: LoggedRecord) => readonly Write[] {
  const byTopic = new Map<string, ReadonlyMap<LoggedRecord | undefined, readonly Write[]>>()
  return (topic, record) => {
    if (!byTopic.has(topic)) byTopic.set(topic, writesByRecord(run, topic))
    return byTopic.get(topic)!.get(record) ?? []
  }
}

function writesByRecord(run: ServiceRecord, topic: string) {
  // A word that several records share maps to undefined.
  const recordOfWord = new Map<string, LoggedRecord | undefined>()
  for (const [partition, records] of Object.entries(run.log))
    for (const record of partition.replace(/-\d+$/, '') === topic ? records : [])
      for (const word of wordsOf(textOf(record))) recordOfWord.set(word, recordOfWord.has(word) ? undefined : record)
  return groupBy(
    writesIn(run).filter(({ sink }) => sink !== `topic ${topic}`),
    ({ sink, text }) => {
      const named = [...new Set(wordsOf(text).flatMap(word => recordOfWord.get(word) ?? []))]
      // The processes of a suite read all the time, so the time of a write shows no record.
      const { inputs } = originOf({ signature: sink, named, inProgress: [] }, NO_TIMERS)
      return inputs.length === 1 ? inputs[0] : undefined
    },
  )
}

function writesIn({ log, writes, effects }: ServiceRecord): readonly Write[] {
  const produced = writes.flatMap(({ sink, time, stored, recordCount = 1 }) =>
    ((stored && log[stored.partition]) ?? [])
      .filter(({ offset }) => offset >= stored!.offset && offset < stored!.offset + recordCount)
      .map(record => ({ sink, time, text: textOf(record) })),
  )
  // The path of a call may name the record, so the calls to a host count as one sink.
  const calls = effects.flatMap(({ sink, process, time, text }) =>
    process === undefined || time === undefined ? [] : { sink: sink.split('/', 3).join('/'), time, text },
  )
  return [...produced, ...calls].sort((a, b) => a.time - b.time)
}
