/**
 * Writes outputs to an external SQL database, with the position in one of three places:
 *
 *   in-database    a row of the same database transaction: exactly once. If another instance has moved the row, this
 *                  instance has lost the partition, and the transaction writes nothing
 *   commit-after   committed to the group after the outputs: at least once, duplicates after a crash in between
 *   commit-before  committed to the group before the outputs: at most once, loss after a crash in between
 */
import type { Task } from '../../src/base/task.ts'
import { partitionName, type TopicPartition } from '../../src/base/names/partition-name.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import type { OffsetToCommit } from '../../src/kafka/client/group/group-metadata.ts'
import type { Json } from '../../src/history/operation.ts'
import { commitRecorded, type GroupMember } from '../clients/group-member.ts'
import { type Instance, positionsAfter, recordOutputs, type PipelineSink, type PipelineStep, work } from './pipeline.ts'
import { SqlDatabase, type SqlTransaction } from '../clients/databases/sql-database.ts'
import type { BuiltInState } from '../built-in-state.ts'

export type Ordering = 'in-database' | 'commit-after' | 'commit-before'

const SCHEMA = `
  CREATE TABLE outputs (id INTEGER PRIMARY KEY, source TEXT NOT NULL, source_offset INTEGER NOT NULL);
  CREATE TABLE positions (source TEXT PRIMARY KEY, next_offset INTEGER NOT NULL);
`

export const outboxOf = (runState: BuiltInState): SqlDatabase => (runState.outbox ??= new SqlDatabase(SCHEMA))

/** `[topic-partition, offset]` of the input of each output; an input with several outputs appears several times. */
export function outputsOf(database: SqlDatabase): Json[] {
  return database
    .all('SELECT source, source_offset FROM outputs ORDER BY id')
    .map(({ source, source_offset: offset }): Json => [source!, offset!])
}

/** Another instance has moved the position: this instance no longer owns the partition. */
class Overtaken extends Error {}

export function databaseSink(instance: Instance, ordering: Ordering): PipelineSink {
  const { env, recorder, runState } = instance
  const database = outboxOf(runState)
  /** Positions as this instance last saw them. A row with another position was moved by another instance. */
  const seen = new Map<string, number>()

  /** Writes the outputs; false when another instance owns the partition and nothing was written. */
  function* write(records: readonly ConsumerRecord[]): Task<boolean> {
    const opened = recordOutputs(recorder, records)
    try {
      yield* database
        .transaction(env, tx => {
          if (ordering === 'in-database')
            for (const next of positionsAfter(records))
              advance(tx, next, seen.get(partitionName(next.topic, next.partition)))
          for (const record of records) {
            tx.run('INSERT INTO outputs (source, source_offset) VALUES (?, ?)', [
              partitionName(record.topic, record.partition),
              record.offset,
            ])
          }
        })
        .wait()
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error
      for (const one of opened) one.fail('overtaken')
      return false
    }
    for (const { topic, partition, offset } of positionsAfter(records))
      seen.set(partitionName(topic, partition), offset)
    for (const one of opened) one.ok(null)
    return true
  }

  return {
    ...(ordering !== 'in-database'
      ? {}
      : {
          *positions(partitions: readonly TopicPartition[]): Task<readonly OffsetToCommit[]> {
            const found = yield* database
              .transaction(env, tx =>
                partitions.map(({ topic, partition }): OffsetToCommit => ({
                  topic,
                  partition,
                  offset: positionOf(tx, partitionName(topic, partition)),
                })),
              )
              .wait()
            for (const { topic, partition, offset } of found) seen.set(partitionName(topic, partition), offset)
            return found
          },
        }),

    *process(records: readonly ConsumerRecord[], member: GroupMember): Task<PipelineStep> {
      if (ordering === 'in-database') return (yield* write(records)) ? 'on' : 'rewind'
      const offsets = positionsAfter(records)
      if (ordering === 'commit-after') {
        yield* write(records)
        yield* work(instance)
        yield* commitRecorded(member, offsets)
      } else if ((yield* commitRecorded(member, offsets)).ok) {
        yield* work(instance)
        yield* write(records)
      }
      return 'on'
    },
  }
}

function positionOf(tx: SqlTransaction, source: string): number {
  const [row] = tx.all('SELECT next_offset FROM positions WHERE source = ?', [source])
  return Number(row?.['next_offset'] ?? 0)
}

/** Moves a partition's position if it still has the expected value. */
function advance(tx: SqlTransaction, { topic, partition, offset }: OffsetToCommit, expected: number | undefined): void {
  const source = partitionName(topic, partition)
  if (positionOf(tx, source) !== expected) throw new Overtaken()
  tx.run('INSERT INTO positions VALUES (?, ?) ON CONFLICT (source) DO UPDATE SET next_offset = excluded.next_offset', [
    source,
    offset,
  ])
}
