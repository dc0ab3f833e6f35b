/**
 * The settings of users' clients that a verdict depends on. A plan is generated before any of these clients exists, so
 * its time for recovery covers only the usual timeouts: longer ones are added here, while the trial runs.
 */
import { formatTime, type Micros, type Millis, msToUs } from '../../../src/base/time.ts'

/** How often each timeout may have to expire, one after another, until a client makes progress again. */
const EXPIRIES = {
  // The coordinator looks for expired transactions only from time to time.
  'transaction.timeout.ms': 2,
  'session.timeout.ms': 2,
  // A rebalance may wait for one member to join, and then for another to assign the partitions.
  'rebalance.timeout.ms': 2,
  'max.poll.interval.ms': 2,
  'delivery.timeout.ms': 1,
  'request.timeout.ms': 4,
  'default.api.timeout.ms': 1,
} as const

export type TimeoutName = keyof typeof EXPIRIES

/** Timeouts of weeks are common, and mean "never". A trial does not wait for them. */
const MAX_WAIT_US = msToUs(20 * 60_000)
const MAX_RETRY_MS = 120_000

interface StaticMember {
  readonly host: string
  isOpen(): boolean
}

export interface SharedInstanceId {
  readonly group: string
  readonly instanceId: string
  readonly hosts: ReadonlySet<string>
}

export class ClientSettings {
  /** The longest value of each timeout that is longer than usual. */
  private readonly longest = new Map<TimeoutName, { readonly ms: Millis; readonly excessMs: Millis }>()
  /** By group and instance id. */
  private readonly members = new Map<string, readonly StaticMember[]>()
  private readonly shared = new Map<string, SharedInstanceId>()

  private delayUs: Micros = 0
  private slowedUs: Micros = 0
  /** The session timeouts and rebalance timeouts with which consumers have joined their groups. */
  readonly groupTimeoutsMs = new Set<Millis>()
  /** The most bytes that a fetch has asked for from one partition. */
  fetchBytes: number | undefined = undefined

  /** The trial has added this latency to work that makes progress, so it waits for all of it. */
  isSlowedBy(us: Micros): void {
    this.slowedUs += us
  }

  /** A fault keeps a client waiting for so long, also after the faults have ended. */
  waitsFor(us: Micros): void {
    this.delayUs += us
  }

  /** @param usualMs the value that the plan's time for recovery covers */
  setsTimeout(name: TimeoutName, ms: Millis, usualMs: Millis): void {
    const excessMs = ms - usualMs
    if (excessMs > (this.longest.get(name)?.excessMs ?? 0)) this.longest.set(name, { ms, excessMs })
  }

  /** By how much recovery may take longer than the plan says. */
  get extraUs(): Micros {
    let ms = 0
    for (const [name, { excessMs }] of this.longest) ms += EXPIRIES[name] * excessMs
    return msToUs(ms)
  }

  /** How much longer than usual a producer may retry, up to Kafka's default of `delivery.timeout.ms`. */
  get extraRetryUs(): Micros {
    const excessOf = (name: TimeoutName): Millis => this.longest.get(name)?.excessMs ?? 0
    return msToUs(Math.min(excessOf('delivery.timeout.ms') + excessOf('request.timeout.ms'), MAX_RETRY_MS))
  }

  /** The part of `extraUs` that the trial waits for. */
  get waitedUs(): Micros {
    return Math.min(this.extraUs + this.delayUs, MAX_WAIT_US) + this.slowedUs
  }

  /** Why a client that is not done proves nothing; undefined: it has had all its time. */
  get whyTooEarly(): string | undefined {
    return this.extraUs > MAX_WAIT_US
      ? `${this.timeouts.join(', ')} allow more than the ${formatTime(MAX_WAIT_US)} that a trial adds for timeouts`
      : undefined
  }

  /** Those that count, such as `transaction.timeout.ms=20000`. */
  get timeouts(): readonly string[] {
    return [...this.longest].map(([name, { ms }]) => `${name}=${ms}`)
  }

  /** A consumer with a `group.instance.id` starts or joins. */
  joins(group: string, instanceId: string, member: StaticMember): void {
    const key = JSON.stringify([group, instanceId])
    const others = (this.members.get(key) ?? []).filter(other => other.host !== member.host && other.isOpen())
    this.members.set(key, [...others, member])
    if (others.length === 0) return
    const hosts = new Set([...(this.shared.get(key)?.hosts ?? []), ...others.map(({ host }) => host), member.host])
    this.shared.set(key, { group, instanceId, hosts })
  }

  /** Instance ids that consumers on several machines have used at the same time. */
  get sharedInstanceIds(): readonly SharedInstanceId[] {
    return [...this.shared.values()]
  }
}
