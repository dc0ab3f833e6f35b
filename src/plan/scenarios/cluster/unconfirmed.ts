/**
 * Work goes on while earlier work waits for its confirmation: a producer writes without hearing of its earlier batches,
 * or a leader commits records while the controller has not answered its change of the ISR.
 */
import { msToUs, US_PER_MS } from '../../../base/time.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import type { TriggerEvent } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { type FaultChain, replica } from '../fault-chain.ts'
import type { RoleChange } from './role-change.ts'

/**
 * The leader's responses to `writer` are held up while it sends several batches. Then the connection ends, so the
 * producer has to repeat batches that are in the log: at the same leader, at its next process, or at its successor.
 */
export function lostAcknowledgements(chain: FaultChain, focus: Focus, writer: string): RoleChange {
  const at = chain.duration(100, 160)
  const forUs = chain.duration(40, 120)
  const [leader, producer] = [replica('leader', focus), { host: writer }]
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
 * A follower stops fetching until the leader proposes to remove it from the ISR. That proposal is held up, or the
 * response to the next one, which adds the follower again. So only the controller has the follower in the ISR for
 * certain. The follower copies nothing meanwhile, and is elected at the next commit, or after some time without one.
 */
export function unconfirmedIsrChange(chain: FaultChain, focus: Focus): RoleChange {
  const { maxOutageUs: durationUs, server } = chain.bounds
  const lagMs = server.replicaLagTimeMaxMs
  const [leader, follower] = [replica('leader', focus), replica('isr-follower', focus, chain.oneOf([0, 1]))]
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
  // The leader looks for lagging followers twice in replica.lag.time.max.ms.
  const takesMs = Math.round(50 + 2 * lagMs)
  return { word: 'an unconfirmed change of the ISR', takesMs, busy: { focus, fromUs: 0, forUs: msToUs(takesMs) } }
}
