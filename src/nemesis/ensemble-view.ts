/** Follows the roles of ZooKeeper's servers and the sessions of brokers from observations. Empty with KRaft. */
import type { Observation } from '../env/observation.ts'
import type { EnsembleView } from './ports.ts'

export class ObservedEnsemble implements EnsembleView {
  readonly hosts: readonly string[]
  leader: string | undefined = undefined
  private epoch = -1
  /** The servers that lead or follow, each with the epoch of its leader. */
  private readonly serving = new Map<string, number>()
  /** By client. */
  private readonly servers = new Map<string, string>()
  /** By session id. */
  private readonly clients = new Map<number, string>()

  constructor(hosts: readonly string[]) {
    this.hosts = hosts
  }

  observe(event: Observation, node: string): void {
    if (event.kind === 'zk-session-state') {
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

  serverOf(client: string): string | undefined {
    return this.servers.get(client)
  }

  clientOf(sessionId: number): string | undefined {
    return this.clients.get(sessionId)
  }
}
