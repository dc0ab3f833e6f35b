/**
 * Finds end offsets that go back (KIP-207). A request is compared with the responses that had arrived before it began:
 *
 * - with those of its own client, which never returns to an older leader;
 * - with those of all clients, if both responses name their leader epoch and the later one is not of an older epoch. A
 *   leader that does not know its successor yet may still respond to another client.
 *
 * The end under read_committed may be below an earlier end under read_uncommitted.
 */
import type { Process } from '../../../src/history/operation.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { isOffset, noOffset } from '../../offset.ts'
import { show } from '../../show.ts'
import type { Scan } from '../scan.ts'
import type { Story } from '../story.ts'

interface End {
  readonly client: string
  readonly isCommitted: boolean
  readonly leaderEpoch: number | undefined
  readonly offset: number
  readonly at: number
}

interface Request extends Pick<End, 'client' | 'isCommitted'> {
  readonly earlier: readonly End[]
}

type Value = readonly [key: string, which: string, offset?: number | null, leaderEpoch?: number]

export function findOffsetRegression(scan: Scan, story: Story, found: FindingCollector): void {
  /** By partition: the highest end of each client, isolation level and leader epoch. A list never changes. */
  const highestEnds = new Map<string, readonly End[]>()
  const open = new Map<Process, Request>()
  for (const { at, operation } of scan.timeline.others) {
    if (operation.f !== 'list-offsets' || !Array.isArray(operation.value)) continue
    const [key, which, offset, leaderEpoch] = operation.value as unknown as Value
    if (which !== 'latest') continue
    const ends = highestEnds.get(key) ?? []
    if (operation.type === 'invoke') {
      const client = String(operation.node ?? operation.process)
      open.set(operation.process, { client, isCommitted: operation['isolation'] === 'read_committed', earlier: ends })
      continue
    }
    const request = open.get(operation.process)
    open.delete(operation.process)
    if (operation.type !== 'ok' || request === undefined || offset === undefined || offset === null) continue
    if (offset !== -1 && !isOffset(offset)) throw noOffset(operation.index, offset, key)
    const end: End = { client: request.client, isCommitted: request.isCommitted, leaderEpoch, offset, at }
    const alike = ends.find(other => isAlike(other, end))
    if (alike === undefined || offset > alike.offset) highestEnds.set(key, [...ends.filter(one => one !== alike), end])
    const floor = request.earlier.findLast(other => other.offset > offset && isFloorOf(end, other))
    if (floor !== undefined && !scan.mayHaveBeenDeleted(key)) report({ key, floor, end }, story, found)
  }
}

function isAlike(a: End, b: End): boolean {
  return a.client === b.client && a.isCommitted === b.isCommitted && a.leaderEpoch === b.leaderEpoch
}

function isFloorOf(end: End, earlier: End): boolean {
  if (end.isCommitted && !earlier.isCommitted) return false
  if (earlier.client === end.client) return true
  return earlier.leaderEpoch !== undefined && end.leaderEpoch !== undefined && earlier.leaderEpoch <= end.leaderEpoch
}

interface Regression {
  readonly key: string
  readonly floor: End
  readonly end: End
}

function report({ key, floor, end: { client, offset, at } }: Regression, story: Story, found: FindingCollector): void {
  const isSame = floor.client === client
  found.add('offset-regression', () => ({
    title: `The end of ${show(key)} went back from ${floor.offset} to ${offset}.`,
    evidence: { offsets: [floor.offset, offset] },
    steps: story.ordered(
      story.step(floor.at, `${story.who(floor.at)} requests the end offset of ${show(key)} and gets ${floor.offset}.`),
      ...story.faultsBetween(floor.at, at, 3),
      story.step(at, `${story.who(at)} requests it ${isSame ? 'again' : 'later'} and gets ${offset}.`),
    ),
    contradiction:
      `${show(key)} ends at offset ${floor.offset} or later, because its leader returned that offset; however, ` +
      `${isSame ? 'the same client' : 'another client'} later got ${offset}.`,
    key,
    offset,
  }))
}
