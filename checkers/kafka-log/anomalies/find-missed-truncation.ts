/**
 * Finds readers that missed a truncation: they continued in a log that differs from the log they had read. An operation
 * `leader-epochs` lists where the leader epoch changes in the batches that a reader got: {partition: [[position, epoch
 * below it, epoch from there on], ...]}; the epoch below is -1 after a seek.
 *
 * The log as it is at the end is known from the drain, which reads it whole. Two logs with a common batch of one epoch
 * are equal up to that batch (KIP-101). So when a reader gets a batch of the final log, the epoch that it read before
 * must be the epoch that precedes this batch in the final log.
 */
import { show } from '../../show.ts'
import type { Json } from '../../../src/history/operation.ts'
import type { CheckContext } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import type { Scan } from '../scan.ts'
import type { Story } from '../story.ts'

type Change = readonly [position: number, before: number, after: number]

export function findMissedTruncation(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  // Cleaning may have removed whole batches, and their epochs are then unknown. Without a drain, the final log is
  // not known at all.
  if (context.guarantees.config.cleanup === 'compact' || !context.drained) return
  const readers: { readonly at: number; readonly key: string; readonly change: Change }[] = []
  /** The drained logs of the leaders. Reads of followers have the field `replica` (read-replicas.ts). */
  const drained = new Map<string, Change[]>()
  for (const { at, operation } of scan.timeline.others) {
    const { f, type, value } = operation
    if (f !== 'leader-epochs' || type !== 'ok' || typeof value !== 'object' || value === null) continue
    for (const [key, changes] of Object.entries(value as { readonly [key: string]: Json })) {
      if (!Array.isArray(changes) || !scan.isChecked(key)) continue
      for (const change of changes as readonly Change[]) {
        if (operation['drain'] !== true) readers.push({ at, key, change })
        else if (operation['replica'] === undefined) drained.set(key, [...(drained.get(key) ?? []), change])
      }
    }
  }
  for (const {
    at,
    key,
    change: [position, before, after],
  } of readers) {
    const log = drained.get(key)
    if (before < 0 || log === undefined || epochAt(log, position) !== after) continue
    // The drain starts again further on when retention overtakes it, and then has not read what lies right below.
    if (log.find(([from]) => from >= position)?.[1] === -1) continue
    const there = epochAt(log, position - 1)
    if (there === undefined || there === before) continue
    found.add('missed-truncation', () => ({
      title: `${story.who(at)} did not notice a truncation of ${show(key)} and continued at offset ${position}.`,
      evidence: { position, epochs: [before, there, after] },
      steps: story.ordered(
        story.step(
          at,
          `${story.who(at)} has read batches of leader epoch ${before} up to offset ${position - 1} of ${show(key)}, ` +
            `and next gets a batch of epoch ${after}.`,
        ),
      ),
      contradiction:
        `In ${show(key)}, the records before offset ${position} (epoch ${after}) have epoch ${there}, because the ` +
        `final read found them; however, ${story.who(at)} had read records of epoch ${before} there, and never got ` +
        'the records that replaced them.',
      key,
      offset: position,
    }))
  }
}

/** The epoch of the batch that covers an offset; undefined below the first offset that was read. */
function epochAt(log: readonly Change[], offset: number): number | undefined {
  return log.findLast(([position]) => position <= offset)?.[2]
}
