/**
 * The application processes the polled records and then commits, by itself or by auto-commit. Every record must be
 * processed at least once.
 *
 * With `commitsEach` it commits after every record, like frameworks that hide the poll from their users. When a
 * commit fails because of a rebalance, the next record's commit covers it. When a commit fails permanently
 * (COMMIT_FAILED: the member has lost its partitions), the new owner of the partitions gets the remaining records.
 * Only groups with the classic protocol use `commitsEach`: in a KIP-848 group the commit of a valid member also fails
 * when its epoch rises meanwhile.
 */
import type { Task } from '../../src/base/task.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { commitRecorded, type GroupMember } from '../clients/group-member.ts'
import {
  commitProcessed,
  inputKey,
  type Instance,
  positionsAfter,
  recordOutputs,
  type PipelineSink,
  type PipelineStep,
  work,
} from './pipeline.ts'

/** `process` always returns `on`: after a failed commit, too, the instance continues with its next poll. */
export function deliverySink(instance: Instance): PipelineSink {
  const { recorder, runState, consumer } = instance
  const { delivered } = runState
  /** Processes records. They count as processed only after the work: a crash during the work has processed nothing. */
  function* workOn(records: readonly ConsumerRecord[]): Task<void> {
    const opened = recordOutputs(recorder, records)
    yield* work(instance)
    for (const record of records) delivered.push(inputKey(record))
    for (const one of opened) one.ok(null)
  }
  return {
    *process(records: readonly ConsumerRecord[], member: GroupMember): Task<PipelineStep> {
      if (instance.commitsEach) {
        for (const record of records) {
          yield* workOn([record])
          const committed = yield* commitRecorded(member, positionsAfter([record]))
          if (!committed.ok && committed.error === 'COMMIT_FAILED') return 'on'
        }
        return 'on'
      }
      yield* workOn(records)
      if (consumer.enableAutoCommit !== true) yield* commitProcessed(instance, member, records)
      return 'on'
    },
  }
}
