/** Limits and timeouts that are so large in Kafka that no trial would reach them. */
import type { Env } from './env.ts'

/** Kafka's value. With the buggify site `small-limits` a server may have one of `small`, for the whole trial. */
export function limit(env: Env, ofKafka: number, ...small: readonly number[]): number {
  if (!env.buggify.has('small-limits')) return ofKafka
  return small[env.draw('limit', ofKafka) % (small.length + 1)] ?? ofKafka
}
