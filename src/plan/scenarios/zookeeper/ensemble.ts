/** Fault sequences in which ZooKeeper servers fail during Zab's broadcast or synchronization, or lose their disks. */
import type { Target, Trigger, TriggerEvent } from '../../../nemesis/fault.ts'
import { SUBJECT } from '../fault-chain.ts'
import { ENSEMBLE_LEADER, ENSEMBLE_LED, OTHER_END, type ZooKeeperChain } from './zookeeper-chain.ts'

const STRUCK: Target = { role: 'struck', pick: 0 }

/** Restarts a broker, which causes a dozen or more ZooKeeper writes. Returns a trigger at one of them. */
function amidWrites(chain: ZooKeeperChain, on: TriggerEvent): Trigger {
  chain.bounce(chain.start, chain.anyBroker())
  return { ...chain.next(on), nth: chain.oneOf([1, 1, 2, 3, 5]) }
}

/** Only the leader logs a write. It rejoins after the others have elected a new leader, and later restarts. */
export function leaderLogsAlone(chain: ZooKeeperChain): void {
  // After a snapshot, a restart would not read that part of the log.
  if (chain.isDrawn(80)) chain.counts = { commitLogCount: 500, snapCount: 1_000 }
  const alone = chain.cutFromEnsemble(amidWrites(chain, { kind: 'zk-proposed' }), SUBJECT, chain.sessions(2))
  chain.end(alone, ENSEMBLE_LED, { after: chain.oneOf([0, 0, chain.sessions(0, 0.5)]) })
  chain.crash(chain.next(ENSEMBLE_LED, { after: chain.sessions(0.6, 1) }), STRUCK, chain.duration(5, 50))
}

/** The leader, a majority or all servers stop when a write is on its way, or has just been committed. */
export function crashAmidBroadcast(chain: ZooKeeperChain): void {
  const on = chain.oneOf<TriggerEvent>([{ kind: 'zk-proposed' }, { kind: 'zk-logged' }, { kind: 'zk-committed' }])
  const when = amidWrites(chain, on)
  if (chain.isDrawn(50)) {
    chain.crash(when, ENSEMBLE_LEADER, chain.sessions(0.02, 0.6), true)
    // The next leader is lost, too, before or after its first write.
    if (chain.isDrawn(40))
      chain.crash(chain.next(chain.oneOf([ENSEMBLE_LED, on])), SUBJECT, chain.sessions(0.02, 0.6), true)
    return
  }
  for (const server of chain.ensemble().slice(chain.oneOf([0, 0, 1])))
    chain.crash(when, server, chain.sessions(0.02, 0.5), true)
}

/** Keeps a minority down while a broker restarts. Returns the ids of those faults, and a trigger after the writes. */
function leaveBehind(chain: ZooKeeperChain, laggards: readonly Target[]): readonly [readonly number[], Trigger] {
  const down = laggards.map(server => chain.crash(chain.start, server, chain.sessions(2)))
  chain.bounce(chain.later(chain.sessions(0.2)), chain.anyBroker())
  return [down, chain.next({ kind: 'broker-unfenced' }, { after: chain.duration(0, 150), within: chain.sessions(1) })]
}

/**
 * A follower rejoins far behind, and its leader dies before sending NEWLEADER. The follower restarts after it has
 * logged the first write of the next leader.
 */
export function interruptedSync(chain: ZooKeeperChain): void {
  // With these limits, the follower is far enough behind to need a SNAP sync.
  if (chain.isDrawn(70)) chain.counts = { commitLogCount: 2, snapCount: 10 }
  const [laggard] = chain.ensemble()
  const [[down], written] = leaveBehind(chain, [laggard!])
  const point = 'zk-sync-sent'
  const stalled = chain.add(written, { kind: 'stall', target: ENSEMBLE_LEADER, point, durationUs: chain.sessions(1) })
  chain.end(down!, { kind: 'fault' }, { within: 1 })
  chain.crash(
    chain.next({ kind: 'thread-stalled', point }, { after: chain.duration(3, 10) }),
    SUBJECT,
    chain.sessions(0.1, 0.8),
  )
  chain.end(stalled, { kind: 'fault' }, { within: 1 })
  chain.bounce(chain.next({ kind: 'zk-role', role: 'following', ...laggard }), chain.anyBroker())
  const logged = chain.next({ kind: 'zk-logged', ...laggard }, { after: chain.duration(0, 20) })
  chain.crash(logged, laggard!, chain.duration(5, 50))
}

/**
 * Followers that were left behind are needed for a majority. They and their leader stop as soon as they have the new
 * epoch, and they return together with the servers that have only the old one.
 */
export function crashAfterNewEpoch(chain: ZooKeeperChain): void {
  const servers = chain.ensemble()
  const half = Math.floor(servers.length / 2)
  const laggards = servers.slice(0, half)
  const [down, written] = leaveBehind(chain, laggards)
  const absent = servers.slice(half, 2 * half).map(server => chain.crash(written, server, chain.sessions(2)))
  for (const id of down) chain.end(id, { kind: 'fault' }, { within: 1 })
  const acked = { ...chain.next({ kind: 'zk-new-leader-acked' }), nth: half }
  for (const server of laggards) chain.crash(acked, server, chain.duration(5, 20), true)
  chain.crash(acked, servers.at(-1)!, chain.sessions(0.4, 0.8))
  for (const id of absent) chain.end(id, { kind: 'fault' }, { within: 1 })
}

/** A server returns with an empty disk, and gets a snapshot. Its leader may die meanwhile. */
export function emptyDisk(chain: ZooKeeperChain): void {
  const target = chain.oneOf<Target>([ENSEMBLE_LEADER, { role: 'ensemble-follower', pick: chain.oneOf([0, 1]) }])
  chain.add(chain.start, { kind: 'replace-disk', target, durationUs: chain.sessions(0.02, 1) })
  const syncing = chain.next({ kind: 'zk-sync', mode: 'SNAP' }, { after: chain.duration(0, 10) })
  if (chain.isDrawn(50)) chain.crash(syncing, chain.oneOf([SUBJECT, OTHER_END]), chain.sessions(0.02, 0.6), true)
}
