/**
 * Tracks the Pub/Sub subscriptions of one Redis connection. The server keeps them in hash tables, whose order differs
 * between runs, so the harness decides the order of their messages.
 */
import { type Command, itemsOf, type Reply, textOf, textsOf } from './resp.ts'

export const isSubscribing = (name: string): boolean => /^[ps]?(?:un)?subscribe$/.test(name)

export class Subscriptions {
  /** The channels or patterns, keyed by the command that subscribed to them. */
  private readonly names = new Map<string, Set<string>>()

  get isEmpty(): boolean {
    return [...this.names.values()].every(({ size }) => size === 0)
  }

  /** Adds the names to an UNSUBSCRIBE without arguments, so that its replies come in a fixed order. */
  explicit(command: Command): Command {
    const name = command[0]!.toLowerCase()
    const all = command.length === 1 && name.includes('unsub') ? this.names.get(name.replace('un', '')) : undefined
    return [...command, ...(all ?? [])]
  }

  note(message: Reply): void {
    const [kind = '', name = ''] = textsOf(message)
    if (!isSubscribing(kind)) return
    if (kind.includes('unsub')) this.names.get(kind.replace('un', ''))?.delete(name)
    else this.names.set(kind, (this.names.get(kind) ?? new Set<string>()).add(name))
  }
}

/** Sorts by pattern the messages that one PUBLISH produces when it matches several patterns of a connection. */
export function inPatternOrder(messages: readonly Reply[]): readonly Reply[] {
  const runs: { readonly published: string; readonly own: Map<string, Reply> }[] = []
  for (const [at, message] of messages.entries()) {
    const [kind, pattern = '', ...rest] = textsOf(message)
    const published = kind === 'pmessage' ? JSON.stringify(rest) : String(at)
    if (runs.at(-1)?.published !== published || runs.at(-1)!.own.has(pattern)) runs.push({ published, own: new Map() })
    runs.at(-1)!.own.set(pattern, message)
  }
  const patternOf = (message: Reply): string => textOf(itemsOf(message)[1])
  return runs.flatMap(({ own }) => [...own.values()].sort((a, b) => (patternOf(a) < patternOf(b) ? -1 : 1)))
}
