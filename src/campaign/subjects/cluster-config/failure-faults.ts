/** Turns a failure into the faults of a plan. Its times follow from the timeouts of the cluster. */
import { type Micros, msToUs, US_PER_MS, US_PER_SECOND } from '../../../base/time.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../../config/client.ts'
import type { DescribedCluster, DescribedServer } from '../../../config/described-cluster.ts'
import type { Period, TopicSpec } from '../../../config/workload.ts'
import { zookeeperSettings } from '../../../config/zookeeper.ts'
import type { Fault, FaultAction } from '../../../nemesis/fault.ts'
import type { ClusterFailure } from './failures.ts'
import { brokersIn, isVoter, serverConfigOf } from './topic-classes.ts'

const seconds = (count: number): Micros => count * US_PER_SECOND

/** By then every partition has acknowledged a write. */
const BEGIN_US = seconds(8)
/** Followers lag this long before a broker fails: enough for a few acknowledgements, too short to leave the ISR. */
const LAG_US = 400 * US_PER_MS
/** A controlled shutdown has moved the leaders by then. */
const SHUTDOWN_US = seconds(3)
/** A broker that returns is in sync again after this time. */
const RETURN_US = seconds(20)
/** Longer than Kafka's default of `delivery.timeout.ms`, after which a send fails. */
const SHORTEST_FAILURE_US = seconds(150)
export const LONGEST_FAILURE_US = seconds(1_800)

/** A cluster that survives a failure has failed over well before its end. */
export interface FailureTimes {
  /** How long a process stays down. Clients and servers notice that at once, and the controller after a session. */
  readonly downUs: Micros
  /** How long it may take until a leader removes a silent follower from the ISR. It has no upper limit. */
  readonly lagUs: Micros
  /** How long a failure lasts that others notice only by their timeouts. */
  readonly lastsUs: Micros
}

export function timesOf(cluster: DescribedCluster): FailureTimes {
  const server = serverConfigOf(cluster)
  const { requestTimeoutMs } = { ...DEFAULT_PRODUCER_CONFIG, ...cluster.producer }
  const sessionMs =
    cluster.metadata === 'kraft' ? server.brokerSessionTimeoutMs : zookeeperSettings(server).sessionTimeoutMs
  const limited = (ms: number): Micros => Math.min(LONGEST_FAILURE_US, msToUs(Math.ceil(ms)))
  // A new controller gives each broker a whole session again.
  const downUs = limited(Math.max(45_000, 2 * sessionMs + 30_000))
  const lagUs = msToUs(Math.ceil(1.5 * server.replicaLagTimeMaxMs))
  const failoverMs = Math.max(2 * sessionMs, 1.5 * server.replicaLagTimeMaxMs) + 3 * requestTimeoutMs
  return { downUs, lagUs, lastsUs: Math.max(SHORTEST_FAILURE_US, limited(failoverMs + 15_000)) }
}

export class FailureFaults {
  readonly faults: Fault[] = []
  /** The moments at which servers fail. Probes write often around them, so that a record was just acknowledged. */
  readonly bursts: Period[] = []
  private readonly servers: readonly DescribedServer[]
  private readonly times: FailureTimes

  /** @param servers those that the plan has */
  constructor(
    { kind, failing }: ClusterFailure,
    servers: readonly DescribedServer[],
    times: FailureTimes,
    topics: readonly TopicSpec[],
  ) {
    this.servers = servers
    this.times = times
    const hit = failing.flat().filter(server => servers.includes(server))
    const [first, second] = hit as [DescribedServer, DescribedServer]
    const target = { host: first.host }
    const durationUs = times.lastsUs
    const racks = [...new Set(servers.map(({ rack, host }) => rack ?? host))]
    const atWorstTime = (action: FaultAction): void => this.fail(BEGIN_US, hit, action)
    const cutPower = (together: FaultAction): void => {
      if (!hit.some(({ isEphemeral }) => isEphemeral)) return atWorstTime(together)
      // The disk may be memory, or the pod may start on another machine.
      const [one, ...others] = hit.map(({ host, isEphemeral }): FaultAction => {
        return { kind: 'crash', machine: true, target: { host }, ...(isEphemeral && { emptiesDisk: true }), durationUs }
      })
      atWorstTime(one!)
      for (const action of others) this.add(BEGIN_US, action)
    }
    const inject: Record<ClusterFailure['kind'], () => void> = {
      'rolling-restart': () => this.restartInTurn(),
      'broker-killed': () => atWorstTime({ kind: 'crash', machine: false, target, durationUs: times.downUs }),
      'broker-power': () => cutPower({ kind: 'crash', machine: true, target, durationUs }),
      'broker-cut-off': () => atWorstTime({ kind: 'partition', shape: 'one', direction: 'both', target, durationUs }),
      'broker-disk': () => atWorstTime(diskLoss(first, times.downUs)),
      'rack-power': () =>
        cutPower({ kind: 'outage', scope: 'rack', pick: racks.indexOf(first.rack!), machine: true, durationUs }),
      'link-cut': () => atWorstTime({ kind: 'partition', shape: 'rack', direction: 'both', target, durationUs }),
      'maintenance-disk': () => this.loseDiskInMaintenance(first, second),
      'maintenance-crash': () => this.crashInMaintenance(first),
      'lag-disk': () => this.loseDiskAfterLag(first, topics),
      'all-power': () => cutPower({ kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs }),
    }
    inject[kind]()
  }

  get endUs(): Micros {
    const ends = this.faults.map(({ when, action }) =>
      'at' in when && 'durationUs' in action ? when.at + action.durationUs : 0,
    )
    return Math.max(...ends)
  }

  private add(at: Micros, action: FaultAction): void {
    this.faults.push({ id: this.faults.length, when: { at }, action })
  }

  /** The followers of the failing brokers lack their latest records. */
  private fail(at: Micros, failing: readonly DescribedServer[], action: FaultAction): void {
    const hasFollowers = brokersIn({ servers: this.servers }).length > 1
    for (const broker of hasFollowers ? brokersIn({ servers: failing }) : [])
      this.add(at - LAG_US, lag(broker, LAG_US + SHUTDOWN_US))
    this.bursts.push({ at: at - 2 * LAG_US, forUs: 3 * LAG_US })
    this.add(at, action)
  }

  private restartInTurn(): void {
    let at = BEGIN_US
    for (const server of this.servers) {
      // Only the absence of a broker can stop writes, so the other servers return sooner.
      const isBroker = server.roles.includes('broker')
      const downUs = isBroker ? this.times.downUs : seconds(2)
      this.fail(at, [server], shutdown(server, downUs))
      at += downUs + (isBroker ? RETURN_US : seconds(10))
    }
  }

  /** The broker with the empty disk returns first, so that it may become the leader. */
  private loseDiskInMaintenance(maintained: DescribedServer, failing: DescribedServer): void {
    const { downUs } = this.times
    this.add(BEGIN_US, shutdown(maintained, RETURN_US + downUs + RETURN_US))
    this.fail(BEGIN_US + RETURN_US, [failing], diskLoss(failing, downUs))
  }

  /** The broker returns without the latest records. Of the others, those that the quorum needs follow first. */
  private crashInMaintenance(maintained: DescribedServer): void {
    const { servers, times } = this
    const at = BEGIN_US + RETURN_US
    const crashing = brokersIn({ servers }).filter(broker => broker !== maintained)
    const voters = servers.filter(isVoter)
    const missing = Math.floor(voters.length / 2) + 1 - voters.filter(voter => !crashing.includes(voter)).length
    const early = crashing.filter(isVoter).slice(0, Math.max(0, missing))
    this.add(BEGIN_US, shutdown(maintained, RETURN_US + seconds(1)))
    for (const broker of crashing) {
      const durationUs = early.includes(broker) ? RETURN_US : RETURN_US + times.downUs
      this.add(at, { kind: 'crash', machine: false, target: { host: broker.host }, durationUs })
    }
  }

  /**
   * An unclean election chooses the first live replica of a list. That follower leaves the ISR before the others, so
   * that it lacks records which were acknowledged without it.
   */
  private loseDiskAfterLag(broker: DescribedServer, topics: readonly TopicSpec[]): void {
    const stepUs = this.times.lagUs + seconds(10)
    const lists = topics.flatMap(({ replicas = [] }) => replicas).filter(ids => ids[0] === broker.nodeId)
    const early = this.servers
      .filter(({ nodeId }) => lists.some(ids => ids[1] === nodeId))
      .sort((a, b) => a.nodeId - b.nodeId)
    const lossUs = BEGIN_US + (early.length + 1) * stepUs
    // A held response that arrived before the election would bring the follower the records that it lacks.
    for (const [step, follower] of early.entries()) {
      const at = BEGIN_US + step * stepUs
      this.add(at, lag(broker, lossUs + this.times.downUs - at, follower))
    }
    this.add(lossUs - stepUs, lag(broker, stepUs + SHUTDOWN_US))
    this.add(lossUs, diskLoss(broker, this.times.downUs))
  }
}

/** @param only undefined: all followers lag */
function lag({ host }: DescribedServer, durationUs: Micros, only?: DescribedServer): FaultAction {
  return {
    kind: 'stall-replication',
    target: { host },
    onlyFetches: true,
    ...(only && { follower: only.host }),
    durationUs,
  }
}

function shutdown({ host, isEphemeral }: DescribedServer, durationUs: Micros): FaultAction {
  return { kind: 'restart', target: { host }, ...(isEphemeral && { emptiesDisk: true }), durationUs }
}

function diskLoss(server: DescribedServer, durationUs: Micros): FaultAction {
  return {
    kind: 'replace-disk',
    target: { host: server.host },
    ...(isVoter(server) && { evenOfVoter: true }),
    durationUs,
  }
}
