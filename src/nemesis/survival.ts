/**
 * The survivability budget: how many brokers may fail at a time before the configured guarantees no longer hold.
 *
 * While any broker has lost data (machine crash, damaged or replaced disk), at most `maxLossy` brokers, that broker
 * included, may have stopped without a controlled shutdown. A broker counts from its crash until it has restarted, is
 * unfenced and is back in the ISR of all its partitions. A process crash counts although it loses no data: the
 * controller cannot tell the difference, removes the broker from ISR and ELR (KIP-966,
 * ReplicationControlManager#handleBrokerUncleanShutdown), and elects the last known leader when no other replica is
 * left, whether it has lost data or not.
 */
import type { ObservationOf } from '../simulator/api/observation.ts'
import type { ClusterView } from './ports.ts'

export interface SurvivalBudget {
  readonly maxLossy: number
  /** No limit: `--beyond-budget`. */
  readonly beyond: boolean
}

/** A broker that shut down uncleanly the last time, and has not rejoined every ISR. */
export interface UncleanBroker {
  /** `damaged` until the disk is replaced. The other states are the way back, in this order. */
  state: 'damaged' | 'down' | 'registered' | 'unfenced'
  /** Has the broker lost data? */
  lossy: boolean
}

export class Survival {
  private readonly view: ClusterView
  private readonly budget: SurvivalBudget
  private readonly isRunning: (host: string) => boolean
  private readonly unclean = new Map<string, UncleanBroker>()
  /** Brokers with an unclean start still to come, once for each cause. */
  private readonly doomed: string[] = []
  /** The epoch that each broker had when it was last counted. */
  private readonly formerEpochs = new Map<string, number>()
  private isLifted = false
  /** How many brokers counted at the same time at most, while one of them had lost data. */
  worst = 0
  /** ZooKeeper servers that may not start again before their disk is replaced. */
  readonly damagedServers = new Set<string>()

  constructor(view: ClusterView, budget: SurvivalBudget, isRunning: (host: string) => boolean) {
    this.view = view
    this.budget = budget
    this.isRunning = isRunning
  }

  get isBeyond(): boolean {
    return this.budget.beyond || this.isLifted
  }

  /** Lets a fault fire whatever it costs. */
  withoutLimit(inject: () => void): void {
    this.isLifted = true
    try {
      inject()
    } finally {
      this.isLifted = false
    }
  }

  /** May these hosts stop together without a controlled shutdown? `lossy`: they lose data. */
  allows(hosts: readonly string[], lossy: boolean): boolean {
    if (this.isBeyond) return true
    const brokers = hosts.filter(host => this.view.brokers.includes(host))
    if (brokers.length === 0) return true
    let isAnyLossy = lossy
    for (const [name, { state, lossy: hasLost }] of this.unclean) {
      if (state === 'unfenced' && this.view.isFullyInSync(name) && !this.doomed.includes(name))
        this.unclean.delete(name)
      else isAnyLossy ||= hasLost
    }
    if (!isAnyLossy) return true
    return this.unclean.size + brokers.filter(host => !this.unclean.has(host)).length <= this.budget.maxLossy
  }

  /** Counts a host as stopped without a controlled shutdown. Returns the entry, for `stayedUp`. */
  mark(host: string, lossy: boolean): UncleanBroker | undefined {
    if (!this.view.brokers.includes(host)) return undefined
    const before = this.unclean.get(host)
    if (before?.state === 'damaged') return undefined
    const marked: UncleanBroker = { state: 'down', lossy: lossy || before?.lossy === true }
    this.count(host, marked)
    return marked
  }

  /**
   * Counts a broker that keeps running, but will start uncleanly next time: it may rejoin every ISR meanwhile.
   * Returns the function to call when the broker is stopped for that start.
   */
  markUntilRestart(host: string): () => void {
    this.mark(host, false)
    this.doomed.push(host)
    return () => {
      this.doomed.splice(this.doomed.indexOf(host), 1)
      this.mark(host, false)
    }
  }

  /** Counts a broker with a damaged disk. Restarts do not end that, only `replaced` does. */
  damaged(host: string): void {
    if (this.view.brokers.includes(host)) this.count(host, { state: 'damaged', lossy: true })
    else this.damagedServers.add(host)
  }

  /** Counts a broker that is down and has an empty disk in place of its own. */
  replaced(host: string): void {
    this.damagedServers.delete(host)
    if (this.view.brokers.includes(host)) this.count(host, { state: 'down', lossy: true })
  }

  /**
   * For a host that was marked because a fault might stop it, but that has survived: it needs no restart to count as
   * back. Does nothing if another fault has marked the host since.
   */
  stayedUp(host: string, marked: UncleanBroker | undefined): void {
    if (marked?.state === 'down' && this.unclean.get(host) === marked) marked.state = 'unfenced'
  }

  /** Follows a broker on its way back: it registers, then the controller unfences it. */
  follow(event: ObservationOf<'broker-registered' | 'broker-unfenced'>): void {
    const host = this.view.hostOf(event.brokerId)
    const broker = host === undefined ? undefined : this.unclean.get(host)
    if (host === undefined || broker === undefined || !this.isRunning(host)) return
    // A new controller in ZooKeeper mode also reports the znode that a dead process has left.
    if (this.view.ensemble.hosts.length > 0 && event.brokerEpoch === this.formerEpochs.get(host)) return
    if (event.kind === 'broker-registered' && broker.state === 'down') broker.state = 'registered'
    if (event.kind === 'broker-unfenced' && broker.state === 'registered') broker.state = 'unfenced'
  }

  private count(host: string, broker: UncleanBroker): void {
    this.unclean.set(host, broker)
    this.formerEpochs.set(host, this.view.brokerEpochOf(host))
    const away = [...this.unclean].filter(([name, { state }]) => state !== 'unfenced' || !this.view.isFullyInSync(name))
    if (away.some(([, { lossy }]) => lossy)) this.worst = Math.max(this.worst, away.length)
  }
}
