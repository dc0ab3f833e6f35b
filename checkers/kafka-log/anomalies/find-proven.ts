/**
 * Finds offsets with two values, one of them from a send that returned the offset but has an unknown outcome:
 * `[offset, value]` in a completion of type `info`. Such a send counts only if a reader got a record of the same
 * operation, because that proves that the operation was committed (as in Jepsen's Kafka workload).
 */
import type { Json } from '../../../src/history/operation.ts'
import type { ExplanationStep } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { show } from '../../show.ts'
import type { PlacedSend } from '../placed-send.ts'
import type { Scan } from '../scan.ts'
import { READ, type SendRecord } from '../send-table.ts'
import type { Story } from '../story.ts'

export function findProven(scan: Scan, story: Story, found: FindingCollector): void {
  const proven = scan.placed.filter(({ send, key }) => scan.isCheckedName(key) && proofOf(scan, send) !== undefined)
  if (proven.length === 0) return
  const owners = acknowledgedAt(scan, proven)
  for (const placed of proven) {
    const { send, key, offset } = placed
    const partition = scan.partitions.get(scan.names.text(key))
    const slot = partition?.find(offset) ?? -1
    if (partition !== undefined && slot !== -1) {
      if (partition.holds(slot, send)) continue
      const { value, at } = partition.first(slot)
      addConflict(scan, story, found, placed, { value, steps: [story.read(at, partition.key, offset, value)] })
      continue
    }
    const owner = owners.get(placeOf(placed))
    if (owner === undefined) owners.set(placeOf(placed), scan.sends.record(send))
    else addConflict(scan, story, found, placed, { value: owner.value, steps: story.sending(owner) })
  }
}

function placeOf({ key, offset }: { readonly key: number; readonly offset: number }): string {
  return `${key} ${offset}`
}

/** The acknowledged sends at the offsets of `proven`. */
function acknowledgedAt({ partitions, names, sends }: Scan, proven: readonly PlacedSend[]): Map<string, SendRecord> {
  const wanted = new Set(proven.map(placeOf))
  const owners = new Map<string, SendRecord>()
  for (const key of new Set(proven.map(one => one.key))) {
    const acknowledged = partitions.get(names.text(key))?.acknowledged
    for (let i = 0; i < (acknowledged?.length ?? 0); i++) {
      const send = acknowledged!.at(i)
      const place = placeOf({ key, offset: sends.offsets.at(send) })
      if (wanted.has(place)) owners.set(place, sends.record(send))
    }
  }
  return owners
}

/** A send of the same operation whose record a reader got; undefined: it may not have been committed. */
function proofOf(scan: Scan, send: number): SendRecord | undefined {
  const { sends, transactions } = scan
  const transaction = sends.transactions[send]!
  const end = scan.endOfSends(transaction)
  for (let other = transactions.firstSend.at(transaction); other < end; other++)
    if ((sends.flags[other]! & READ) !== 0) return sends.record(other)
  return undefined
}

/** `other`: the other value at the offset, and the steps that show it there. */
function addConflict(
  scan: Scan,
  story: Story,
  found: FindingCollector,
  placed: PlacedSend,
  other: { readonly value: Json; readonly steps: readonly ExplanationStep[] },
): void {
  found.add(
    'inconsistent-offsets',
    () => {
      const { offset } = placed
      const send = scan.sends.record(placed.send)
      const proof = proofOf(scan, placed.send)!
      const key = scan.names.text(placed.key)
      const value = show(send.value)
      const otherValue = show(other.value)
      return {
        title: `Offset ${offset} of ${show(key)} belongs to record ${value} and to record ${otherValue}.`,
        evidence: { values: [send.value, other.value], offsets: [offset], producer: send.producer },
        steps: story.ordered(
          ...story.sending(send),
          story.step(send.completed, `Record ${value} was stored at offset ${offset} of ${show(key)}.`),
          ...other.steps,
          story.committedRead(proof),
        ),
        contradiction:
          `Record ${value} lies at offset ${offset} of ${show(key)}, because it got this offset, and a reader got ` +
          `record ${show(proof.value)} of the same operation, so the operation was committed; however, ` +
          `record ${otherValue} ` +
          'lies at the same offset.',
        key,
        offset,
      }
    },
    ['no-loss'],
  )
}
