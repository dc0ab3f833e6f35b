/**
 * Recognises a group that commits the offset of the last record that it has processed, instead of the next one. One
 * such commit proves nothing: a correct consumer also commits offset 3 when it has fetched record 3 and not processed
 * it yet. But sooner or later it commits the offset after all that it has fetched, and this group never does.
 */

interface Commits {
  hasCaughtUp: boolean
  /** By partition, the offsets that it has asked to commit. */
  readonly asked: Map<string, Set<number>>
  /** Number of those that were the offset of the last fetched record. */
  atLastRecord: number
  /** It has committed the very offset at which it had begun to read. */
  hasStoodStill: boolean
}

export interface GroupOneShort {
  readonly group: string
  /** By partition, the offsets that it has asked to commit. */
  readonly asked: ReadonlyMap<string, ReadonlySet<number>>
  /** False: a consumer that commits every few records may have ended like this by coincidence. */
  readonly isHabit: boolean
}

/** Returns the group that has committed this offset. */
export const groupAt = (groups: readonly GroupOneShort[], partition: string, offset: number) =>
  groups.find(({ asked }) => asked.get(partition)?.has(offset))

export class OwnOffsetCommits {
  /** By partition, the largest offset that was fetched. */
  private readonly last = new Map<string, number>()
  /** As `partition/offset`, where reading began, or began again. */
  private readonly beginnings = new Set<string>()
  private readonly groups = new Map<string, Commits>()

  fetched(partition: string, firstOffset: number, lastOffset: number): void {
    if (firstOffset <= (this.last.get(partition) ?? Infinity)) this.beginnings.add(`${partition}/${firstOffset}`)
    this.last.set(partition, Math.max(lastOffset, this.last.get(partition) ?? -1))
  }

  /** The group asks to commit. */
  commits(group: string, partition: string, offset: number): void {
    const last = this.last.get(partition)
    if (last === undefined) return
    let commits = this.groups.get(group)
    if (commits === undefined)
      this.groups.set(
        group,
        (commits = { hasCaughtUp: false, asked: new Map(), atLastRecord: 0, hasStoodStill: false }),
      )
    const asked = commits.asked.get(partition) ?? new Set()
    if (offset > last) commits.hasCaughtUp = true
    if (offset === last && !asked.has(offset)) commits.atLastRecord++
    if (this.beginnings.has(`${partition}/${offset}`)) commits.hasStoodStill = true
    commits.asked.set(partition, asked.add(offset))
  }

  /** The groups that have never caught up, and have come to rest one record short. */
  get groupsOneShort(): readonly GroupOneShort[] {
    return [...this.groups].flatMap(([group, { hasCaughtUp, asked, hasStoodStill, atLastRecord }]) =>
      !hasCaughtUp && [...asked].every(([name, offsets]) => offsets.has(this.last.get(name)!))
        ? { group, asked, isHabit: hasStoodStill || atLastRecord >= asked.size + 2 }
        : [],
    )
  }
}
