/**
 * Automatic commits (enable.auto.commit): every auto.commit.interval.ms within poll, before a rebalance, and at
 * close. A poll commits before it takes the records that it will return, so that only records of earlier polls are
 * committed. In KAFKA-18641 it committed afterwards, and a crash could lose the records that it had yet to return.
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { ConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { AssignedPartitions } from './assignment.ts'
import type { CommitOutcome, OffsetCommits } from './offset-commits.ts'

export class AutoCommit {
  readonly isEnabled: boolean
  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly commits: OffsetCommits
  private readonly assignment: AssignedPartitions
  private nextAt: Micros

  constructor(env: Env, config: ConsumerConfig, commits: OffsetCommits, assignment: AssignedPartitions) {
    this.env = env
    this.config = config
    this.commits = commits
    this.assignment = assignment
    this.isEnabled = config.enableAutoCommit
    this.nextAt = env.now() + msToUs(config.autoCommitIntervalMs)
  }

  /** Starts a new interval, as after a rebalance. */
  restart(): void {
    this.nextAt = this.env.now() + msToUs(this.config.autoCommitIntervalMs)
  }

  /** Returns whether a commit was due. */
  poll(): boolean {
    if (!this.isEnabled || this.env.now() < this.nextAt) return false
    this.restart()
    this.begin(() => {})
    return true
  }

  /** Tries once to commit now. After a retriable error, the next automatic commit is due after retry.backoff.ms. */
  begin(onDone: (outcome: CommitOutcome) => void): void {
    this.commits.commitAsync(this.assignment.allConsumed(), outcome => {
      if (!outcome.ok && outcome.isRetriable)
        this.nextAt = Math.min(this.nextAt, this.env.now() + msToUs(this.config.retryBackoffMs))
      onDone(outcome)
    })
  }

  /** The commit at close: retries until `deadline`. */
  *finish(deadline: Micros): Task<void> {
    if (this.isEnabled) yield* this.commits.commitSync(this.assignment.allConsumed(), deadline)
  }
}
