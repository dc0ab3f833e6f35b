/** Differences that are meant. Each stands in "Unlike Kafka" of docs/simulation.md. */
import type { Difference } from './compare.ts'

export interface Explanation {
  readonly reason: string
  readonly api: RegExp
  readonly path: RegExp
  readonly when?: (difference: Difference) => boolean
  /** The clusters are in different states afterwards, so the rest of the conversation is not compared. */
  readonly partsWays?: boolean
}

const EXPLANATIONS: readonly Explanation[] = []

export function explanationOf(difference: Difference): Explanation | undefined {
  return EXPLANATIONS.find(
    ({ api, path, when }) =>
      api.test(difference.exchange.api) && path.test(difference.path) && (when?.(difference) ?? true),
  )
}
