/**
 * Fault sequences that withhold an acknowledgement while work continues. A producer keeps writing without responses to
 * its earlier batches, or a leader commits records while its AlterPartition request is pending.
 */
import { msToUs, US_PER_MS } from '../../../base/time.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import type { TriggerEvent } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { type FaultChain, replica } from '../fault-chain.ts'
import type { RoleChange } from './role-change.ts'

/**
 * Holds the leader's responses to `writer` while it sends several batches, and then closes the connection. The producer
 * must retry batches that are already in the log, at the same leader, the restarted leader or a new one.
 */
export function lostAcknowledgements(chain: FaultChain, focus: Focus, writer: string): RoleChange {
  const at = chain.duration(100, 160)
  const forUs = chain.duration(40, 120)
  const leader = replica('leader', focus)
  const producer = { host: writer }
  const held = chain.clog({ at }, leader, producer)
  const late = chain.next({ kind: 'fault' }, { after: Math.floor(forUs * chain.oneOf([0.4, 0.7, 1])) })
  const sequel = chain.oneOf(['retry', 'retry', 'successor', 'restart'])
  if (sequel === 'successor') chain.moveLeader(late, replica('isr-follower', focus, chain.oneOf([0, 1])))
  if (sequel === 'restart') chain.bounce(late, leader)
  chain.add(sequel === 'retry' ? late : chain.atOnce(), { kind: 'break', target: producer })
  chain.end(held, { kind: 'fault' }, { within: US_PER_MS })
  return { word: 'lost acknowledgements', takesMs: 300, busy: { focus, fromUs: at + US_PER_MS, forUs } }
}

/**
 * Stops a follower's fetches until the leader proposes to remove it from the ISR. Either that AlterPartition request is
 * held, or the response to the next one, which adds the follower again. In both cases the controller has the follower
 * in the ISR, and the leader cannot be sure. The follower replicates nothing meanwhile, and is elected when the high
 * watermark next advances, or after a timeout.
 */
export function unconfirmedIsrChange(chain: FaultChain, focus: Focus): RoleChange {
  const { maxOutageUs: durationUs, server } = chain.bounds
  const lagMs = server.replicaLagTimeMaxMs
  const leader = replica('leader', focus)
  const follower = replica('isr-follower', focus, chain.oneOf([0, 1]))
  const proposed = (change: string): TriggerEvent => ({ kind: 'isr-proposed', change, ...focus })
  const rejoins = chain.isDrawn(25)
  const elected = rejoins ? replica('newcomer', focus) : follower
  let starved = chain.add({ at: chain.duration(10, 40) }, { kind: 'clog', from: follower, to: leader, durationUs })
  if (rejoins) {
    chain.end(starved, proposed('shrink'), { after: chain.duration(10, 30) })
    starved = chain.clog(chain.next(proposed('expand')), elected, leader)
  }
  const held = chain.add(rejoins ? chain.atOnce() : chain.next(proposed('shrink')), {
    kind: 'hold-message',
    target: leader,
    isSender: !rejoins,
    peers: 'controllers',
    apiKeys: [ApiKey.AlterPartition],
    isResponse: rejoins,
    durationUs,
  })
  const committed: TriggerEvent = { kind: 'high-watermark', asLeader: true, ...focus }
  chain.moveLeader(chain.next(committed, { after: chain.duration(2, 20), within: msToUs(lagMs) }), elected)
  for (const id of [starved, held]) chain.end(id, { kind: 'became-leader', ...focus }, { within: msToUs(lagMs) })
  // The leader checks for lagging followers every half of replica.lag.time.max.ms.
  const takesMs = Math.round(50 + 2 * lagMs)
  return { word: 'an unconfirmed change of the ISR', takesMs, busy: { focus, fromUs: 0, forUs: msToUs(takesMs) } }
}
