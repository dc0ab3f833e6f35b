/** Periodic tasks of the log manager, as KafkaScheduler runs them. */
import { type Millis, msToUs } from '../../base/time.ts'
import type { Task } from '../../base/task.ts'
import type { Env } from '../../simulator/api/env.ts'
import { untilOffline } from './directories/log-directory-env.ts'

interface Rounds {
  readonly intervalMs: Millis
  readonly firstMs: Millis
  isOver(): boolean
}

/**
 * Repeats a task. If its log directory fails, only the current round ends. In Kafka the first round always starts after
 * `firstMs`. Here it starts after one interval if that is shorter, so that a short interval also takes effect in a
 * short trial.
 */
export function* repeatRounds(env: Env, { intervalMs, firstMs, isOver }: Rounds, round: () => Task<void>): Task<void> {
  for (let delayMs = Math.min(intervalMs, firstMs); !isOver(); delayMs = intervalMs) {
    yield* env.sleep(msToUs(delayMs)).wait()
    if (!isOver()) yield* untilOffline(round())
  }
}
