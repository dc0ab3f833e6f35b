/**
 * How a follower detects where its log diverges from its leader's. There are five protocols, each with one more
 * safeguard than the previous; only the last is safe. They follow the TLA+ modules KafkaTruncateToHighWatermark,
 * Kip101, Kip279, Kip320FirstTry and Kip320 of hachikuji/kafka-specification. A defect switches a plan back to one of
 * the first four.
 *
 *   rung           | new safeguard                                                      | used with --defect
 *   ---------------|--------------------------------------------------------------------|-------------------
 *   high-watermark | none: truncate to the own high watermark at each change of leader  | KIP-101
 *   end-offset     | the leader returns the end offset of the follower's last epoch     | KIP-279
 *   epoch-once     | the leader also returns the epoch of that end offset               | KIP-320
 *   every-fetch    | checked at every fetch, not once per leader epoch                  | KIP-320-first-try
 *   fenced         | fetches contain the leader epoch in which they run                 | (none: Kafka since 2.1)
 */
import type { Defects } from '../../../catalogue/defects.ts'

const RUNGS = ['high-watermark', 'end-offset', 'epoch-once', 'every-fetch', 'fenced'] as const
export type TruncationRung = (typeof RUNGS)[number]

/** The only place that reads these defects; all parts of the protocol use this function. */
export function truncationRung(defects: Defects): TruncationRung {
  if (defects.has('KIP-101')) return 'high-watermark'
  if (defects.has('KIP-279')) return 'end-offset'
  if (defects.has('KIP-320')) return 'epoch-once'
  return defects.has('KIP-320-first-try') ? 'every-fetch' : 'fenced'
}

/** True if the protocol in use has the safeguard introduced by `rung`. */
export function reachesRung(defects: Defects, rung: TruncationRung): boolean {
  return RUNGS.indexOf(truncationRung(defects)) >= RUNGS.indexOf(rung)
}
