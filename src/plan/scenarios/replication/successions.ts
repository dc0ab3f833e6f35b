/**
 * Elects several leaders of a partition or of the metadata quorum in quick succession, so that some replicas miss a
 * leader or its records. The replicas are then in different epochs, and only leader epochs can tell them where their
 * logs diverge. All this happens before any replica drops out of the ISR, so each of them can be elected.
 */
import { US_PER_MS } from '../../../base/time.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import type { TriggerEvent } from '../../../nemesis/fault.ts'
import { ACTIVE_CONTROLLER, type FaultChain, QUORUM_LED, replica, SUBJECT } from '../fault-chain.ts'
import type { RoleChange } from '../cluster/role-change.ts'

/** How long records are written to the partition, which is about as long as the elections take. */
const BUSY_US = 320 * US_PER_MS

/**
 * Gives a partition three successive leaders, of which the third is either the first again or the third replica. One
 * replica gets no metadata meanwhile, so it never learns of the second leader.
 * @param writers two clients that take turns writing during the elections, or none
 */
export function leaderSuccession(chain: FaultChain, focus: Focus, writers: readonly string[]): RoleChange {
  const [writer, otherWriter] = writers
  const { replicaLagTimeMaxMs, replicaFetchBackoffMs } = chain.bounds.server
  const at = chain.duration(100, 160)
  const pick = chain.oneOf([0, 1])
  const first = replica('leader', focus)
  const second = replica('isr-follower', focus, pick)
  const third = replica('isr-follower', focus, 1 - pick)
  const leads: TriggerEvent = { kind: 'became-leader', ...focus }
  const elected: TriggerEvent = { kind: 'leader-elected', ...focus }
  const uninformed = chain.oneOf([first, third])
  const returns = chain.isDrawn(80)

  const deaf = chain.clog({ at }, ACTIVE_CONTROLLER, uninformed)
  // The second leader lacks the last records of the first. Their producer cannot reach it to retry them, so other
  // records take their offsets.
  const lacks = chain.isDrawn(75) ? [chain.clog({ at }, first, second)] : []
  const astray = writer !== undefined && lacks.length > 0 ? [chain.clog({ at }, { host: writer }, second)] : []
  const copied = chain.next({ kind: 'log-append', asLeader: false, ...focus }, { within: replicaLagTimeMaxMs * 200 })
  // The fetch in which the third replica reports these records arrives two epochs late.
  const late = uninformed === first && chain.isDrawn(60) ? [chain.clog(copied, third, first)] : []
  chain.moveLeader(copied, second)
  for (const id of lacks) chain.end(id, leads)

  const stayed = chain.next(leads, { after: chain.duration(30, 30 + 2 * replicaFetchBackoffMs) })
  // A producer would keep waiting at the stale leader. Closing its connection makes it find the new one.
  if (uninformed === first && otherWriter !== undefined && chain.isDrawn(70))
    chain.add(chain.next(leads), { kind: 'break', target: { host: otherWriter } })
  chain.moveLeader(stayed, replica(returns ? 'former-leader' : 'third-replica', focus))
  const isElectedUninformed = (uninformed === first) === returns
  if (isElectedUninformed) chain.end(deaf, elected, { after: chain.duration(5, 30) })
  else chain.end(deaf, leads, { after: chain.duration(0, 3 * replicaFetchBackoffMs) })
  for (const id of [...late, ...astray]) chain.end(id, leads, { after: chain.duration(0, 2 * replicaFetchBackoffMs) })

  chain.electExposed(focus)
  const busy = { focus, fromUs: at + US_PER_MS, forUs: BUSY_US }
  return { word: 'a quick succession of leaders', takesMs: 250 + 5 * replicaFetchBackoffMs, busy }
}

/**
 * Two controllers lead the quorum in turn. Each is isolated before the third voter has its records, and the other
 * returns at that moment. The last is isolated at its first commit, which must survive (figure 8 of the Raft paper).
 */
export function controllerSuccession(chain: FaultChain): RoleChange {
  const written: TriggerEvent = { kind: 'raft-append', asLeader: true }
  const committed: TriggerEvent = { kind: 'raft-high-watermark', asLeader: true }
  const turns = chain.oneOf([1, 1, 2])
  let cut = chain.cutVoter({ on: written, nth: 1, after: 0 }, SUBJECT)
  for (const on of [...Array<TriggerEvent>(turns).fill(QUORUM_LED), committed]) {
    chain.end(cut, on)
    cut = chain.cutVoter(chain.next(on), SUBJECT)
  }
  chain.end(cut, committed, { after: chain.duration(0, 200) })
  const { quorumFetchTimeoutMs, quorumElectionTimeoutMs, metadataMaxIdleIntervalMs } = chain.bounds.server
  const takesMs = metadataMaxIdleIntervalMs + (turns + 2) * (quorumFetchTimeoutMs + quorumElectionTimeoutMs)
  // Only a short fetch response gives a voter the records of an old epoch without those of the new one.
  return { word: 'a quick succession of controllers', takesMs, buggify: ['short-fetch'] }
}
