/**
 * Limits the rate of new connections to a server (KIP-612; Kafka: ConnectionQuotas, and the acceptor of SocketServer).
 *
 *   exceeded limit                                     | effect on a new connection
 *   ---------------------------------------------------|-------------------------------------------------------
 *   the server's max.connection.creation.rate          | it waits (one window at most), and so do later connections
 *   connection_creation_rate of the client's address   | it is not read, closed after the throttle time, not counted
 *
 * Clients reconnect after such a close. Addresses are host names.
 */
import { msToUs } from '../../base/time.ts'
import type { Millis } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { connectionRateOf } from '../metadata/client-quota-image.ts'
import type { ClientQuotasImage } from '../metadata/client-quota-image.ts'
import type { Acceptor, ArrivingConnection } from '../rpc/rpc-server.ts'
import { quotaWindows, Rate } from './rate.ts'
import type { RateWindows } from './rate.ts'

export class ConnectionQuotas implements Acceptor {
  private readonly env: Env
  private readonly quotas: () => ClientQuotasImage
  private readonly windows: RateWindows
  private readonly server: ServerConfig
  private readonly serverRate: Rate
  private readonly rates = new Map<string, Rate>()
  private readonly arrivals: ArrivingConnection[] = []
  private isBlocked = false

  constructor(env: Env, server: ServerConfig, quotas: () => ClientQuotasImage) {
    this.env = env
    this.quotas = quotas
    this.windows = quotaWindows(server)
    this.server = server
    this.serverRate = new Rate(this.windows)
  }

  private get serverLimit(): number | undefined {
    return this.server.maxConnectionCreationRate
  }

  arrived(connection: ArrivingConnection): void {
    this.arrivals.push(connection)
    this.acceptAll()
  }

  private acceptAll(): void {
    while (!this.isBlocked && this.arrivals.length > 0) {
      const connection = this.arrivals.shift()!
      const waitMs = this.serverLimit === undefined ? 0 : this.record(this.serverRate, this.serverLimit)
      if (waitMs === 0) {
        this.accept(connection)
        continue
      }
      this.env.observe({ kind: 'mark', name: 'connections-held-back' })
      this.isBlocked = true
      this.env.timer(msToUs(waitMs), () => {
        this.isBlocked = false
        this.accept(connection)
        this.acceptAll()
      })
    }
  }

  private accept(connection: ArrivingConnection): void {
    const { peer } = connection
    const limit = connectionRateOf(this.quotas(), peer)
    if (limit === undefined) return connection.accept()
    let rate = this.rates.get(peer)
    if (rate === undefined) this.rates.set(peer, (rate = new Rate(this.windows)))
    const throttleTimeMs = this.record(rate, limit)
    if (throttleTimeMs === 0) return connection.accept()
    this.env.observe({ kind: 'mark', name: 'connection-throttled' })
    const now = this.env.wallClock()
    // The server will close the connection, so it does not count.
    rate.record(-1, now)
    if (this.serverLimit !== undefined) this.serverRate.record(-1, now)
    this.env.timer(msToUs(throttleTimeMs), () => connection.close())
  }

  /** Counts a connection. Returns how long to wait until the rate is within the limit. */
  private record(rate: Rate, limit: number): Millis {
    const now = this.env.wallClock()
    rate.record(1, now)
    return Math.min(this.windows.windowMs, rate.throttleTimeMs(limit, now))
  }
}
