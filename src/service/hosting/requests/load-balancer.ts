/**
 * The simulated load balancer in front of a service. It knows which processes of a trial listen for HTTP, and gives
 * them the trial's requests in turn.
 */
import type { Env } from '../../../simulator/api/env.ts'
import { isAccepted } from './http-messages.ts'

export interface Listener {
  readonly program: string
  /** The environment of the listening process. */
  readonly env: Env
  readonly port: number
}

export const API_ROUTE = 'api'

/** All operations of an API at one program have one port, so the load balancer knows them by one route. */
export const apiRouteOf = (program: string): string => `${API_ROUTE} ${program}`

export class LoadBalancer {
  /** For each program, all ports at which it has ever listened, in the order in which it opened them. */
  readonly ports = new Map<string, Set<number>>()
  private readonly listeners = new Set<Listener>()
  /** By route, the port that has accepted it, or else the one to try next. */
  private readonly chosen = new Map<string, { readonly port: number; readonly isKnown: boolean }>()
  private readonly turns = new Map<string, number>()
  /** The requests whose port the definition does not state. */
  private readonly guesses: { readonly id: number; readonly route: string; readonly port: number }[] = []

  /** @returns a function to call when the server is closed */
  add(listener: Listener): () => void {
    const { program, port } = listener
    this.ports.set(program, (this.ports.get(program) ?? new Set<number>()).add(port))
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  up(program: string, route: string, port = this.portOf(program, route)): readonly Listener[] {
    return [...this.listeners].filter(one => one.program === program && one.port === port && one.env.isAlive)
  }

  /** Returns the instance whose turn it is, or undefined while no instance is up. */
  next(program: string, route: string, port?: number): Listener | undefined {
    const up = this.up(program, route, port)
    if (up.length === 0) return undefined
    const turn = this.turns.get(program) ?? 0
    this.turns.set(program, turn + 1)
    return up[turn % up.length]
  }

  /** Learns which port serves a route. A program may have a second server for metrics or health checks. */
  responded({ program, port }: Listener, route: string, status: number): void {
    if (this.chosen.get(route)?.isKnown === true) return
    const ports = [...this.ports.get(program)!]
    if (isAccepted(status)) this.chosen.set(route, { port, isKnown: true })
    else this.chosen.set(route, { port: ports[ports.indexOf(port) + 1] ?? ports[0]!, isKnown: false })
  }

  guessed(id: number, route: string, { port }: Listener): void {
    this.guesses.push({ id, route, port })
  }

  /** The ids of the requests that went to another port than the one that has turned out to serve their route. */
  get misdirected(): ReadonlySet<number> {
    const wrong = this.guesses.filter(({ route, port }) => {
      const chosen = this.chosen.get(route)
      return chosen?.isKnown === true && chosen.port !== port
    })
    return new Set(wrong.map(({ id }) => id))
  }

  private portOf(program: string, route: string): number | undefined {
    return this.chosen.get(route)?.port ?? this.ports.get(program)?.values().next().value
  }
}
