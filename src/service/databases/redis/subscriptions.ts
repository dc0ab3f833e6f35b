/** The subscriptions of one connection. The server keeps them in hash tables, so the host decides their order. */
import { type Command, itemsOf, type Reply, textOf, textsOf } from './resp.ts'

export const isSubscribing = (name: string): boolean => /^[ps]?(?:un)?subscribe$/.test(name)

export class Subscriptions {
  /** By the command that adds to them. */
  private readonly names = new Map<string, Set<string>>()

  get isEmpty(): boolean {
    return [...this.names.values()].every(({ size }) => size === 0)
  }

  /** An UNSUBSCRIBE from all gets the names. */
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

/** One PUBLISH may match several patterns of a connection. */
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
