/** Finds the records and requests that a text concerns by the UUIDs that a service has made for them. */

const UUIDS = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi

/** Knows with which ids each UUID has been seen. One that goes with several, such as a customer's, stands for none. */
export class GeneratedIds<Id = number> {
  private readonly owners = new Map<string, Set<Id>>()

  learn(text: string, ids: readonly Id[]): void {
    for (const uuid of text.match(UUIDS) ?? [])
      this.owners.set(uuid, new Set([...(this.owners.get(uuid) ?? []), ...ids]))
  }

  idsIn(text: string): readonly Id[] {
    const owners = (text.match(UUIDS) ?? []).map(uuid => [...(this.owners.get(uuid) ?? [])])
    return [...new Set(owners.flatMap(ids => (ids.length === 1 ? ids : [])))]
  }

  uuidsOf(id: Id): readonly string[] {
    return [...this.owners].flatMap(([uuid, ids]) => (ids.size === 1 && ids.has(id) ? uuid : []))
  }

  /** For messages in the order of time. @returns their own ids, or else those that their UUIDs stand for */
  follow(text: string, own: readonly Id[]): readonly Id[] {
    const ids = own.length > 0 ? own : this.idsIn(text)
    // A message for several records does not show which UUID is whose.
    if (ids.length === 1) this.learn(text, ids)
    return ids
  }
}
