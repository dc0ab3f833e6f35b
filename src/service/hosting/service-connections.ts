/**
 * Tracks the ports at which the programs of a simulated service listen, and the addresses that only ever refuse them. A
 * service may swallow that error, and would then seem to reject its input.
 */
import type { RefusedAddress } from '../record/service-record.ts'
import { plainName } from './registry/addresses.ts'
import type { Address } from './runtime.ts'

export class ServiceConnections {
  /** For each port, the first program that has listened there. */
  private readonly listeners = new Map<number, string>()
  private readonly stubbed = new Set<number>()
  /** An entry becomes null once a connection to its address has been accepted. */
  private readonly attempts = new Map<string, (Address & { readonly program: string }) | null>()

  /** Lets a stub respond at this port of `localhost`, unless it would take the place of a program under test. */
  stubs(port: number): boolean {
    if (this.listeners.has(port)) return false
    this.stubbed.add(port)
    return true
  }

  /** @returns why the run proves nothing, if a stub has accepted a call that would really have been refused */
  listens(program: string, port: number): string | undefined {
    if (!this.listeners.has(port)) this.listeners.set(port, program)
    return this.stubbed.has(port)
      ? `the trial responded at localhost:${port} as an outside host, before ${program} listened at that port. ` +
          `If ${program} calls itself, add \`PORT: '${port}'\` to its \`env\`. Other programs must call ${program}:${port}`
      : undefined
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
