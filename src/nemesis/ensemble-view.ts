/** Follows the roles of ZooKeeper's servers and the sessions of brokers from observations. Empty with KRaft. */
import type { Observation } from '../simulator/api/observation.ts'
import { epochOf } from '../kafka/protocol/zookeeper/transactions.ts'
import type { EnsembleView } from './ports.ts'

export class ObservedEnsemble implements EnsembleView {
  readonly hosts: readonly string[]
  leader: string | undefined = undefined
  private epoch = -1
  /** The servers that lead or follow, each with the epoch of its leader. */
  private readonly serving = new Map<string, number>()
  /** By server: the zxid up to which its disk has the writes. */
  private readonly logged = new Map<string, number>()
  /** By client. */
  private readonly servers = new Map<string, string>()
  /** By session id. */
  private readonly clients = new Map<number, string>()

  constructor(hosts: readonly string[]) {
    this.hosts = hosts
  }

  observe(event: Observation, node: string): void {
    if (event.kind === 'zk-logged') this.logged.set(node, event.zxid)
    else if (event.kind === 'zk-state-loaded') {
      // A server stores a snapshot before it serves. What it recovers may have been in the page cache only.
      this.logged.set(node, Math.min(event.lastZxid, event.source === 'SNAP' ? Infinity : this.loggedBy(node)))
    } else if (event.kind === 'zk-session-state') {
      this.clients.set(event.sessionId, node)
      if (event.state === 'connected') this.servers.set(node, event.server)
      else this.servers.delete(node)
    } else if (event.kind === 'process-stopped' || (event.kind === 'zk-role' && event.role === 'looking')) {
      this.serving.delete(node)
      this.servers.delete(node)
      if (node === this.leader) this.leader = undefined
    } else if (event.kind === 'zk-role') {
      this.serving.set(node, event.epoch)
      if (event.role === 'leading' && event.epoch >= this.epoch) [this.leader, this.epoch] = [node, event.epoch]
    }
  }

  isServing(host: string): boolean {
    return this.leader !== undefined && this.serving.get(host) === this.epoch
  }

  isRedundant(host: string): boolean {
    const own = this.loggedBy(host)
    return this.hosts.length > 1 && this.hosts.every(other => this.isServing(other) && this.loggedBy(other) >= own)
  }

  isReplaceable(host: string): boolean {
    const own = this.loggedBy(host)
    const others = this.hosts.filter(other => other !== host)
    const isSettled = !this.isServing(host) && epochOf(own) < this.epoch
    return others.every(other => this.isServing(other) && (isSettled || this.loggedBy(other) >= own))
  }

  serverOf(client: string): string | undefined {
    return this.servers.get(client)
  }

  clientOf(sessionId: number): string | undefined {
    return this.clients.get(sessionId)
  }

  private loggedBy(host: string): number {
    return this.logged.get(host) ?? 0
  }
}
