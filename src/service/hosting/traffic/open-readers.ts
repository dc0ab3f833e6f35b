/**
 * Tells whether a process still has a consumer of a topic. One that has paused stays in its group, or keeps the
 * connections on which it has fetched if it has no group.
 */
interface Membership {
  /** A static member closes this connection without leaving. */
  readonly connection: object
  readonly topics: ReadonlySet<string>
}

export class OpenReaders {
  private readonly groups = new Map<string, Membership>()
  private readonly everAssigned = new Set<string>()
  /** The topics that each open connection has fetched. */
  private readonly fetched = new Map<object, Set<string>>()

  isAssigned(connection: object, group: string, topics: readonly string[]): void {
    this.groups.set(group, { connection, topics: new Set([...(this.groups.get(group)?.topics ?? []), ...topics]) })
    for (const topic of topics) this.everAssigned.add(topic)
  }

  fetches(connection: object, topic: string): void {
    this.fetched.set(connection, (this.fetched.get(connection) ?? new Set<string>()).add(topic))
  }

  leaves(group: string): void {
    this.groups.delete(group)
  }

  closes(connection: object): void {
    this.fetched.delete(connection)
    for (const [group, membership] of this.groups) if (membership.connection === connection) this.leaves(group)
  }

  has(topic: string): boolean {
    return this.everAssigned.has(topic)
      ? [...this.groups.values()].some(({ topics }) => topics.has(topic))
      : [...this.fetched.values()].some(topics => topics.has(topic))
  }
}
