/**
 * Compares the leader epochs of a log with those of the copy that replaces it in another log directory. Known issue
 * KAFKA-15608: the copy knows only the epochs of its records, and lacks epochs without records. This function reports
 * that, or with `--fix KAFKA-15608` transfers the epochs to the copy.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { Log } from '../log.ts'

export function keepEpochs(env: Env, replaced: Log, copy: Log): void {
  // A copy that existed before a restart may be shorter than the log. The missing epochs then belong to missing
  // records.
  if (replaced.logEndOffset !== copy.logEndOffset) return
  const { topicId, topic, partition } = copy
  const missing = replaced.epochs.entries.findLast(({ epoch }) => copy.epochs.entries.every(one => one.epoch !== epoch))
  if (missing === undefined) return
  if (env.fixes.has('KAFKA-15608'))
    for (const { epoch, startOffset } of replaced.epochs.entries) copy.epochs.assign(epoch, startOffset)
  else env.observe({ kind: 'epochs-left-behind', topicId, topic, partition, epoch: missing.epoch })
}
