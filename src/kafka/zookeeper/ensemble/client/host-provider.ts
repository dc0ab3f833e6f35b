/** The order in which a client tries the servers, and its pauses between them (StaticHostProvider). */
import { below } from '../../../../base/random.ts'
import { msToUs, type Micros } from '../../../../base/time.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { SessionOptions } from '../session.ts'

export class HostProvider {
  private readonly env: Env
  private readonly hosts: readonly string[]
  private readonly maxDelayUs: Micros
  private attempts = 0
  /** The attempt that succeeded last. */
  private connectedAt = 0

  constructor(env: Env, { servers, maxReconnectDelayMs }: SessionOptions) {
    this.env = env
    this.maxDelayUs = msToUs(maxReconnectDelayMs)
    const now = env.now()
    const rank = (host: string): number => env.draw('zk-server-order', host, now)
    this.hosts = [...servers].sort((a, b) => rank(a) - rank(b))
  }

  /** The first attempt needs no pause. After a whole round in vain there is a longer one. */
  next(): { readonly host: string; readonly delayUs: Micros } {
    const { env, hosts, maxDelayUs } = this
    const attempt = this.attempts++
    const host = hosts[attempt % hosts.length]!
    if (attempt === 0) return { host, delayUs: 0 }
    const isRoundOver = (attempt - this.connectedAt) % hosts.length === 0
    const drawn = below(env.draw('zk-reconnect', env.incarnation, attempt), maxDelayUs + 1)
    return { host, delayUs: drawn + (isRoundOver ? maxDelayUs : 0) }
  }

  onConnected(): void {
    this.connectedAt = this.attempts - 1
  }
}
