/** What the roles of one server share. */
import { msToUs, type Micros } from '../../../../base/time.ts'
import type { ServerSpec } from '../../../../config/cluster.ts'
import type { ZooKeeperSettings } from '../../../../config/zookeeper.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { ClientService } from './client-service.ts'
import type { Database } from './database.ts'
import type { Epochs } from './epochs.ts'

export interface Peer {
  readonly env: Env
  readonly id: number
  readonly settings: ZooKeeperSettings
  /** The whole ensemble, with this server. */
  readonly servers: readonly ServerSpec[]
  readonly database: Database
  readonly epochs: Epochs
  readonly clients: ClientService
}

export const isMajority = ({ servers }: Peer, count: number): boolean => count * 2 > servers.length

export const ticksUs = ({ settings }: Peer, ticks: number): Micros => msToUs(settings.tickTimeMs * ticks)

export function observeRole(peer: Peer, role: 'looking' | 'following' | 'leading', leader: number): void {
  const { lastZxid, history, nodes } = peer.database.tree
  peer.database.isLeading = role === 'leading'
  peer.env.observe({ kind: 'zk-role', role, leader, epoch: peer.epochs.current, lastZxid })
  if (role === 'looking') return
  const mzxids: Record<string, number> = {}
  for (const [path, { stored }] of nodes) mzxids[path] = stored.mzxid
  peer.env.observe({ kind: 'zk-tree', zxid: lastZxid, mzxids, history })
}
