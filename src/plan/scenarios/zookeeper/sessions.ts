/** Fault sequences in which a broker loses its ZooKeeper session or connection at a critical time. */
import { zookeeperSettings } from '../../../config/zookeeper.ts'
import { msToUs } from '../../../base/time.ts'
import type { Target, Trigger, TriggerEvent } from '../../../nemesis/fault.ts'
import { ACTIVE_CONTROLLER, SUBJECT } from '../fault-chain.ts'
import { createSideTopic } from './topic-changes.ts'
import {
  ENSEMBLE_LED,
  NEW_CONTROLLER,
  OTHER_END,
  proposed,
  REGISTERING,
  SESSION_EXPIRED,
  STATE_CHANGING,
  type ZooKeeperChain,
} from './zookeeper-chain.ts'

/** A broker is cut off from ZooKeeper, or paused, until its session has expired. It still acts in its old roles. */
export function lostSession(chain: ZooKeeperChain): void {
  const target = chain.oneOf([ACTIVE_CONTROLLER, chain.leader, chain.leader, chain.follower()])
  const durationUs = chain.sessions(3)
  const away = chain.isDrawn(30)
    ? chain.add(chain.start, { kind: 'pause', target, durationUs })
    : chain.cutFromZooKeeper(chain.start, target, durationUs, chain.oneOf(['both', 'both', 'out']))
  chain.end(away, SESSION_EXPIRED, { after: chain.sessions(0, 1) })
}

/** A controller has been replaced without knowing it, and its ZooKeeper write for an ISR change arrives late. */
export function zombieController(chain: ZooKeeperChain): void {
  const late = chain.cutFromZooKeeper(chain.changeIsr(chain.start), ACTIVE_CONTROLLER, chain.sessions(0.6))
  chain.deleteControllerZnode(chain.atOnce())
  chain.end(late, NEW_CONTROLLER, { after: chain.duration(0, 60) })
}

/** Leaders get new epochs from the next controller, and still send their changes of the ISR to the deposed one. */
export function requestToDeposedController(chain: ZooKeeperChain): void {
  const keepsSession = chain.isDrawn(20)
  const away = chain.cutFromZooKeeper(chain.start, ACTIVE_CONTROLLER, chain.sessions(keepsSession ? 0.6 : 3))
  chain.buggify.push('cached-controller')
  if (keepsSession) chain.deleteControllerZnode(chain.atOnce())
  // After the failover a controller without a session has left the ISR, so it is not the follower that restarts.
  chain.bounce(chain.next({ kind: 'controller-ready' }, { after: chain.duration(20, 80) }), chain.follower())
  chain.end(away, { kind: 'isr-proposed', change: 'expand' }, { after: chain.sessions(0.1, 0.5) })
}

/** The controller is cut off from ZooKeeper between the end of a broker's session and its next registration. */
export function unseenBounce(chain: ZooKeeperChain): void {
  const target = chain.oneOf([chain.leader, chain.follower()])
  if (chain.isDrawn(50)) chain.bounce(chain.start, target)
  else chain.crash(chain.start, target, chain.duration(1, 10))
  const deaf = chain.cutFromZooKeeper(
    chain.next(proposed('delete', '/brokers/ids/')),
    ACTIVE_CONTROLLER,
    chain.sessions(0.6),
  )
  // With a new connection the controller learns of the change only when it sets its watches again.
  if (chain.isDrawn(30)) chain.add(chain.atOnce(), { kind: 'break', target: ACTIVE_CONTROLLER, peers: 'zookeeper' })
  chain.end(deaf, REGISTERING, { after: chain.duration(25, 60) })
}

/** A broker registers in a new session, and the controller learns the new broker epoch before the broker does. */
export function slowRegistration(chain: ZooKeeperChain): void {
  const target = chain.anyBroker()
  const point = 'broker-registration' as const
  chain.end(chain.cutFromZooKeeper(chain.start, target, chain.sessions(3)), SESSION_EXPIRED)
  const stalled = chain.add(chain.atOnce(), { kind: 'stall', target, point, durationUs: chain.sessions(3) })
  chain.end(stalled, { kind: 'thread-stalled', point }, { after: chain.duration(20, 300) })
}

/** Provokes a ZooKeeper write, and returns a trigger that fires when the ensemble's leader proposes it. */
function anyWrite(chain: ZooKeeperChain, hasAdmins: boolean): Trigger {
  const first = (on: TriggerEvent): Trigger => ({ on, nth: 1, after: 0 })
  const writes = ['isr', 'isr', 'isr', 'election', 'registration', 'new-session', 'new-session', 'any'] as const
  switch (chain.oneOf([...writes, ...(hasAdmins ? (['topic', 'topic', 'partition', 'partition'] as const) : [])])) {
    case 'isr':
      chain.mark(chain.changeIsr(chain.start))
      return chain.next(STATE_CHANGING)
    case 'election':
      chain.failOver(chain.start)
      return chain.next(proposed('setData', '/controller_epoch'))
    case 'registration':
      chain.bounce(chain.start, chain.anyBroker())
      return chain.next(REGISTERING)
    case 'new-session':
      chain.end(chain.cutFromZooKeeper(chain.start, chain.anyBroker(), chain.sessions(3)), SESSION_EXPIRED)
      return chain.next(REGISTERING)
    case 'topic':
      return first(proposed('create', `/brokers/topics/${createSideTopic(chain).name}`))
    case 'partition':
      return first(proposed('create', `/${createSideTopic(chain).name}/partitions/0/state`))
    case 'any':
      chain.bounce(chain.start, chain.anyBroker())
      return { ...chain.next({ kind: 'zk-proposed' }), nth: chain.oneOf([1, 2, 3, 5, 8]) }
  }
}

/** A write succeeds, and its response is late, or lost with its connection: the client then repeats the write. */
export function lostResponse(chain: ZooKeeperChain, hasAdmins: boolean): void {
  const written = anyWrite(chain, hasAdmins)
  if (chain.isDrawn(30)) chain.cutFromZooKeeper(written, OTHER_END, chain.sessions(0.1, 0.5), 'in')
  // Without `peers`, this also closes the connection on which a leader waits for the controller's response.
  else chain.add(written, { kind: 'break', target: OTHER_END, ...(chain.isDrawn(75) ? { peers: 'zookeeper' } : {}) })
  // An ISR change that stays pending only does harm once the leader needs to make another.
  if (chain.isDrawn(50)) chain.shrinkIsr(chain.later(chain.sessions(0.3, 0.6)))
}

/**
 * The ZooKeeper leader tells a broker that its session has expired, but fails to commit the expiration. Under the next
 * leader, the session and its ephemeral znode still exist. In some plans, the broker never learned that its
 * registration in that session had succeeded.
 */
export function uncommittedExpiry(chain: ZooKeeperChain): void {
  const broker = chain.anyBroker()
  let when: Trigger = chain.start
  if (chain.isDrawn(50)) {
    chain.end(chain.cutFromZooKeeper(when, broker, chain.sessions(3)), SESSION_EXPIRED)
    when = chain.next(REGISTERING)
  }
  const cut = chain.cutFromZooKeeper(when, broker, chain.sessions(3))
  // No follower gets the proposal. The leader steps down only after `syncLimit` ticks.
  const alone = chain.cutFromEnsemble(chain.next(SESSION_EXPIRED), SUBJECT, chain.sessions(2))
  chain.end(cut, { kind: 'fault' }, { within: 1 })
  hurryReconnect(chain, broker)
  chain.end(alone, ENSEMBLE_LED, { after: chain.duration(0, 10) })
}

/** Breaks the broker's ZooKeeper connections so that it soon tries the leader, which alone knows of the expiration. */
function hurryReconnect(chain: ZooKeeperChain, broker: Target): void {
  const { maxReconnectDelayMs } = zookeeperSettings(chain.bounds.server)
  for (let attempt = 0; attempt < 2; attempt++)
    chain.add(chain.later(msToUs(2 * maxReconnectDelayMs + 15)), { kind: 'break', target: broker, peers: 'zookeeper' })
}
