/**
 * Tracks the ports at which the programs of a simulated service listen, and the addresses that only ever refuse them. A
 * service may swallow that error, and would then seem to reject its input.
 */
import type { RefusedAddress } from '../record/service-record.ts'
import { plainName } from './registry/addresses.ts'
import type { Address } from './runtime.ts'

export class ServiceConnections {
  /** For each port, the first program that has listened there. */
  readonly listeners = new Map<number, string>()
  /** An entry becomes null once a connection to its address has been accepted. */
  private readonly attempts = new Map<string, (Address & { readonly program: string }) | null>()

  listens(program: string, port: number): void {
    if (!this.listeners.has(port)) this.listeners.set(port, program)
  }

  connected(program: string, { host: name, port }: Address, isRefused: boolean): void {
    const host = plainName(name)
    const key = `${program} ${host}:${port}`
    if (this.attempts.get(key) !== null) this.attempts.set(key, isRefused ? { program, host, port } : null)
  }

  get refused(): readonly RefusedAddress[] {
    return [...this.attempts.values()]
      .filter(one => one !== null)
      .map(({ program, host, port }) => ({ program, host, port, listener: this.listeners.get(port) }))
  }
}
