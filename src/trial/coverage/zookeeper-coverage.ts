/** The marks of ZooKeeper mode. They count from the election of the first controller on: the start is no coverage. */
import type { Observation } from '../../simulator/api/observation.ts'

/** Marks that every campaign in this mode prints, whether reached or not. */
export const ZOOKEEPER_MARKS = [
  'controller-failover',
  'session-expired',
  'broker-bounced',
  'ensemble-election',
  'zab-diff',
  'zab-trunc',
  'zab-snap',
  'write-repeated',
] as const

export class ZooKeeperCoverage {
  private hasController = false

  /** The mark that the event reaches. */
  follow(event: Observation): string | undefined {
    if (!this.hasController) {
      this.hasController = event.kind === 'controller-active'
      return undefined
    }
    switch (event.kind) {
      case 'controller-active':
        return 'controller-failover'
      case 'zk-session-expired':
        return 'session-expired'
      case 'broker-bounced':
        return 'broker-bounced'
      case 'zk-role':
        return event.role === 'leading' ? 'ensemble-election' : undefined
      case 'zk-sync':
        // A follower that lacks nothing gets an empty DIFF.
        return event.followerZxid === event.leaderZxid ? undefined : `zab-${event.mode.toLowerCase()}`
      case 'zk-write-repeated':
        return 'write-repeated'
      case 'control-request-refused':
        return 'control-request-refused'
      case 'zk-registration-refused':
        return 'registration-refused'
      default:
        return undefined
    }
  }
}
