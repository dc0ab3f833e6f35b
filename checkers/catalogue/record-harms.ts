/** What an anomaly means for the records of a user, in the words of `trial guarantees` and of a report's badge. */

export const HARM_WORDS = {
  loss: 'loses records',
  duplicate: 'duplicates',
  reorder: 'reorders',
  aborted: 'reads aborted',
  stale: 'stale reads',
} as const

export type RecordHarm = keyof typeof HARM_WORDS

const ENTRIES: Readonly<Record<string, readonly [RecordHarm, words: string]>> = {
  'unconfirmed-loss': ['loss', 'a record is lost without an error'],
  'lost-write': ['loss', 'an acknowledged record is lost'],
  unseen: ['loss', 'an acknowledged record is lost'],
  'expired-early': ['loss', 'retention deletes a record early'],
  'vanished-read': ['loss', 'a record that was read disappears'],
  'inconsistent-offsets': ['loss', 'one offset holds two records'],
  'leader-completeness': ['loss', 'a leader lacks a committed record'],
  'candidate-completeness': ['loss', 'a replica that may be elected lacks a committed record'],
  'quorum-superset': ['loss', 'a record counts as committed before all electable replicas have it'],
  'poll-skip': ['loss', 'a consumer skips a record'],
  'int-poll-skip': ['loss', 'a consumer skips a record'],
  'missing-output': ['loss', 'an input is never processed'],
  duplicate: ['duplicate', 'a record is written twice'],
  'duplicate-output': ['duplicate', 'an input is processed twice'],
  'repeated-delivery': ['duplicate', 'a record is delivered twice'],
  'fenced-commit': ['duplicate', 'a zombie commits its offsets'],
  reorder: ['reorder', 'records are out of order'],
  'nonmonotonic-poll': ['reorder', 'a consumer goes back'],
  'aborted-read': ['aborted', 'an aborted record is read'],
  'torn-transaction': ['aborted', 'only a part of a transaction is read'],
  'two-outcomes': ['aborted', 'a transaction is both committed and aborted'],
  nonlinearizable: ['stale', 'a read misses a completed write'],
}

/** Undefined: the anomaly does none of these harms, as a stall or a wrong state inside a broker. */
export const harmOf = (anomaly: string): RecordHarm | undefined => ENTRIES[anomaly]?.[0]

const OF_READERS = ['poll-skip', 'int-poll-skip', 'nonmonotonic-poll']
const OF_APPLICATIONS = ['missing-output', 'duplicate-output', 'repeated-delivery', 'fenced-commit']

/** Where the harm is done: a log may be right although a consumer skips a record, or an application repeats one. */
export const stageOf = (anomaly: string): 'log' | 'reader' | 'application' =>
  OF_APPLICATIONS.includes(anomaly) ? 'application' : OF_READERS.includes(anomaly) ? 'reader' : 'log'

export const anomalyWords = (anomaly: string): string => ENTRIES[anomaly]?.[1] ?? anomaly
