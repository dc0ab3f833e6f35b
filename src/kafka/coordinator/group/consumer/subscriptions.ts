/**
 * Counts how many members of a group subscribe to each topic name and each pattern (Kafka:
 * ModernGroup#subscribedTopicNames, ConsumerGroup#subscribedRegularExpressions). The group's subscriptions are thus
 * known without a loop over all members.
 */
import type { ConsumerMember } from './consumer-member.ts'

type Subscriber = Pick<ConsumerMember, 'subscribedTopicNames' | 'subscribedTopicRegex'>

export interface Subscribed {
  readonly names: readonly string[]
  readonly patterns: ReadonlySet<string>
}

export class Subscriptions {
  private readonly names = new Map<string, number>()
  private readonly patterns = new Map<string, number>()

  get patternCount(): number {
    return this.patterns.size
  }

  add(member: Subscriber): void {
    this.count(member, 1)
  }

  remove(member: Subscriber): void {
    this.count(member, -1)
  }

  /** The current subscriptions, as they would be without the member `gone` and with the member `come`. */
  with(change: { readonly gone?: Subscriber | undefined; readonly come?: Subscriber } = {}): Subscribed {
    const { gone, come } = change
    return {
      names: present(this.names, gone?.subscribedTopicNames ?? [], come?.subscribedTopicNames ?? []),
      patterns: new Set(present(this.patterns, patternOf(gone), patternOf(come))),
    }
  }

  private count({ subscribedTopicNames, subscribedTopicRegex }: Subscriber, by: number): void {
    for (const name of subscribedTopicNames) add(this.names, name, by)
    if (subscribedTopicRegex !== '') add(this.patterns, subscribedTopicRegex, by)
  }
}

function patternOf(member: Subscriber | undefined): readonly string[] {
  return member === undefined || member.subscribedTopicRegex === '' ? [] : [member.subscribedTopicRegex]
}

function present(counts: ReadonlyMap<string, number>, gone: readonly string[], come: readonly string[]): string[] {
  const left = [...counts]
    .filter(([key, count]) => count > 1 || !gone.includes(key) || come.includes(key))
    .map(([key]) => key)
  return [...left, ...come.filter(key => !counts.has(key))]
}

function add(counts: Map<string, number>, key: string, by: number): void {
  const count = (counts.get(key) ?? 0) + by
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}
