/**
 * Fault sequences for the controller in ZooKeeper mode. Requests to or from it arrive late, or it fails while brokers
 * start and stop.
 */
import type { Trigger, TriggerEvent } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { ACTIVE_CONTROLLER, replica } from '../fault-chain.ts'
import { NEW_CONTROLLER, OTHER_END, REGISTERING, STATE_CHANGING, type ZooKeeperChain } from './zookeeper-chain.ts'

const sent = (apiKey: ApiKey): TriggerEvent => ({ kind: 'request-sent', apiKey })

/**
 * The connection of a control request breaks, and the controller sends it again. The first copy arrives when leader
 * or ISR have changed once more.
 */
export function lateControlRequest(chain: ZooKeeperChain): void {
  const apiKey = chain.oneOf([ApiKey.LeaderAndIsr, ApiKey.UpdateMetadata, ApiKey.StopReplica, ApiKey.StopReplica])
  // Only a follower that shuts down, or has lost its session, is told to stop its replica.
  if (apiKey === ApiKey.StopReplica || chain.isDrawn(30)) chain.bounce(chain.start, chain.follower())
  else chain.moveLeader(chain.start, chain.follower())
  const when = { ...chain.next(sent(apiKey)), nth: apiKey === ApiKey.StopReplica ? 1 : chain.oneOf([1, 2, 3, 5]) }
  chain.add(when, { kind: 'break', target: OTHER_END, lateUs: chain.sessions(0.6, 1.5) })
  if (chain.isDrawn(70)) chain.moveLeader(chain.later(chain.sessions(0.2, 0.4)), chain.follower())
}

/** A broker gets no control requests while it restarts, and then those that were meant for its previous incarnation. */
export function heldControlRequests(chain: ZooKeeperChain): void {
  const broker = chain.anyBroker()
  const apiKeys = chain.oneOf([[ApiKey.StopReplica], [ApiKey.LeaderAndIsr], [ApiKey.UpdateMetadata]])
  const held = { isSender: false, peers: 'controllers', apiKeys: [...apiKeys], isResponse: false } as const
  const id = chain.add(chain.start, { kind: 'hold-message', target: broker, ...held, durationUs: chain.sessions(1.5) })
  chain.bounce(chain.atOnce(), chain.oneOf([broker, broker, chain.anyBroker()]))
  if (chain.isDrawn(70)) chain.end(id, REGISTERING, { after: chain.duration(0, 100) })
}

/**
 * The proposal to add a follower to the ISR is held up while that follower loses its disk. It arrives when the
 * controller knows that the follower is gone, or that it is back.
 */
export function lateAlterPartition(chain: ZooKeeperChain): void {
  const { focus, leader } = chain
  const outside = replica('out-of-isr', focus)
  chain.bounce(chain.start, chain.follower())
  const expanding = chain.next({ kind: 'isr-proposed', change: 'expand', ...focus })
  const durationUs = chain.sessions(3)
  const held = chain.add(expanding, { kind: 'clog', from: leader, to: ACTIVE_CONTROLLER, durationUs })
  const starved = chain.add(chain.atOnce(), { kind: 'clog', from: outside, to: leader, durationUs })
  const isBack = chain.isDrawn(50)
  const downUs = isBack ? chain.duration(1, 10) : chain.sessions(1.5, 1.8)
  chain.add(chain.atOnce(), { kind: 'replace-disk', target: outside, durationUs: downUs })
  chain.end(held, { kind: isBack ? 'broker-unfenced' : 'broker-fenced' }, { after: chain.duration(0, 20) })
  chain.electExposed(focus)
  chain.end(starved, { kind: 'became-leader', ...focus })
}

/** The proposal to add a follower to the ISR arrives when that follower has shut down again. */
export function alterPartitionAfterShutdown(chain: ZooKeeperChain): void {
  const { focus, leader } = chain
  const request = { isSender: true, peers: 'controllers', apiKeys: [ApiKey.AlterPartition], isResponse: false } as const
  chain.bounce(chain.start, chain.follower())
  const expanding = chain.next({ kind: 'isr-proposed', change: 'expand', ...focus })
  const held = chain.add(expanding, { kind: 'hold-message', target: leader, ...request, durationUs: chain.sessions(1) })
  chain.add(chain.atOnce(), {
    kind: 'restart',
    target: replica('out-of-isr', focus),
    durationUs: chain.sessions(0.5, 2),
  })
  chain.end(held, { kind: 'broker-fenced' }, { after: chain.duration(0, 20) })
}

/** The response to an AlterPartition request that the controller has accepted is lost, and then a follower lags. */
export function repeatedAlterPartition(chain: ZooKeeperChain): void {
  chain.mark(chain.changeIsr(chain.start))
  chain.add(chain.next(STATE_CHANGING), { kind: 'break', target: ACTIVE_CONTROLLER, peers: 'brokers' })
  chain.shrinkIsr(chain.later(chain.sessions(0.2, 0.5)))
}

/** The controller fails while a broker shuts down, starts or dies. Its successor has to finish the work. */
export function failoverAmidBrokerChange(chain: ZooKeeperChain): void {
  const broker = chain.oneOf([chain.leader, chain.follower()])
  const change = chain.oneOf(['shutdown', 'start', 'death', 'death'])
  if (change === 'death') {
    chain.crash(chain.start, broker, chain.sessions(2, 3))
    return void chain.crash(chain.later(chain.sessions(0, 0.3)), ACTIVE_CONTROLLER, chain.sessions(0.1, 2))
  }
  chain.bounce(chain.start, broker)
  const when: Trigger = chain.next(
    change === 'start' ? REGISTERING : chain.oneOf([sent(ApiKey.ControlledShutdown), STATE_CHANGING]),
  )
  chain.failOver(when)
}

/** A broker starts while the controller is stalled, so its first control request comes from the next controller. */
export function startBeforeFailover(chain: ZooKeeperChain): void {
  chain.add(chain.start, { kind: 'restart', target: chain.anyBroker(), durationUs: chain.sessions(0.6) })
  const stall = { target: ACTIVE_CONTROLLER, point: 'controller-event', durationUs: chain.sessions(2) } as const
  const stalled = chain.add(chain.later(chain.sessions(0.5)), { kind: 'stall', ...stall })
  chain.deleteControllerZnode(chain.next(REGISTERING))
  chain.end(stalled, NEW_CONTROLLER, { after: chain.duration(0, 100) })
}

/** The thread of the controller stalls amid a change while a broker restarts, and may lose its role meanwhile. */
export function stalledController(chain: ZooKeeperChain): void {
  const point = chain.oneOf(['controller-event', 'controller-write', 'controller-write', 'controller-written'])
  if (chain.isDrawn(50)) chain.bounce(chain.start, chain.anyBroker())
  else chain.moveLeader(chain.start, chain.follower())
  const stalled = chain.add(chain.atOnce(), {
    kind: 'stall',
    target: ACTIVE_CONTROLLER,
    point,
    durationUs: chain.sessions(0.5, 2),
  })
  const when = chain.next({ kind: 'thread-stalled', point })
  if (chain.isDrawn(25)) return void chain.cutFromZooKeeper(when, ACTIVE_CONTROLLER, chain.sessions(1.2, 1.6))
  chain.deleteControllerZnode(when)
  chain.end(stalled, NEW_CONTROLLER, { after: chain.duration(0, 100) })
}

/** The leader crashes or loses power while it is the last member of the ISR, and then restarts. */
export function lastMemberDies(chain: ZooKeeperChain): void {
  const { focus, leader } = chain
  const written: TriggerEvent = { kind: 'high-watermark', asLeader: true, ...focus }
  chain.mark(chain.start)
  const alone = { shape: 'brokers-only', direction: 'both', target: leader, durationUs: chain.sessions(3) } as const
  const when = chain.next(written, { within: chain.sessions(1) })
  if (chain.isDrawn(30)) chain.add(when, { kind: 'partition', ...alone })
  else
    for (const pick of [0, 1])
      chain.add(when, {
        kind: 'restart',
        target: replica('isr-follower', focus, pick),
        durationUs: chain.sessions(1, 2),
      })
  chain.crash(chain.later(chain.sessions(0.3, 1.5)), leader, chain.sessions(0.1, 1.5), true)
}
