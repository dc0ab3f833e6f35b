/** Tells whether the clients of `trial client` work, from what they have reported. */
import { partitionName } from '../../../../base/names/partition-name.ts'
import type { Millis } from '../../../../base/time.ts'
import { timeSpan } from '../../../../base/text/words.ts'
import { type ClientRole, PARTITIONS, TOPIC } from '../verifiable-protocol.ts'
import type { LibraryCluster } from './library-cluster.ts'

type Clients = Pick<LibraryCluster, 'reported' | 'hostsOf'>

export interface LibraryStall {
  /** Says who has not recovered. */
  readonly text: string
  readonly role: ClientRole
  /** The partition that `text` names, if any. */
  readonly key: string | undefined
  /** One partition has stalled while records passed through another, so a busy machine is not the cause. */
  readonly isProven: boolean
}

const KEYS = Array.from({ length: PARTITIONS }, (_, index) => partitionName(TOPIC, index))
/** The end of the wait in which another partition must have worked, as a share of `recoveryMs`. */
const LAST_SHARE = 0.25

/** @returns a function that lists the partitions without a new acknowledgement, and without a new delivery */
function watchPartitions(cluster: Clients): () => { readonly unwritten: string[]; readonly unread: string[] } {
  const { acknowledged, delivered } = cluster.reported
  const sends = new Map(acknowledged)
  const sizes = new Map([...delivered].map(([key, { size }]) => [key, size]))
  const hasConsumers = cluster.hostsOf('consumer').length > 0
  return () => ({
    unwritten: KEYS.filter(key => acknowledged.get(key) === sends.get(key)),
    unread: KEYS.filter(key => hasConsumers && delivered.get(key)?.size === sizes.get(key)),
  })
}

/**
 * A consumer that lags on a busy machine is not stalled, so any record that it has not had before counts.
 * @returns a function that names a client which has not worked since this call, or undefined if all have
 */
export function watchProgress(cluster: Clients): () => string | undefined {
  const partitions = watchPartitions(cluster)
  const { deliveries } = cluster.reported
  const counts = new Map(deliveries)
  return () => {
    const { unwritten, unread } = partitions()
    if (unwritten.length > 0) return `the producer has got no acknowledgement for ${unwritten[0]}`
    if (unread.length > 0) return `no consumer has got a new record of ${unread[0]}`
    const idle = cluster.hostsOf('consumer').find(host => deliveries.get(host) === counts.get(host))
    return idle && `${idle} has got no record`
  }
}

/** @returns undefined if all clients work again in time */
export async function awaitRecovery(
  cluster: Clients & Pick<LibraryCluster, 'until'>,
  recoveryMs: Millis,
  since = 'the last fault',
): Promise<LibraryStall | undefined> {
  const idle = watchProgress(cluster)
  const sinceFaults = watchPartitions(cluster)
  const hasRecovered = (): boolean => idle() === undefined
  if (await cluster.until(hasRecovered, recoveryMs * (1 - LAST_SHARE))) return undefined
  const lately = watchPartitions(cluster)
  if (await cluster.until(hasRecovered, recoveryMs * LAST_SHARE)) return undefined
  const [stalled, paused] = [sinceFaults(), lately()].map(({ unwritten, unread }) => new Set([...unwritten, ...unread]))
  return {
    text: `For ${timeSpan(recoveryMs)} after ${since}, ${idle()}.`,
    role: sinceFaults().unwritten.length > 0 ? 'producer' : 'consumer',
    key: [...stalled!][0],
    isProven: stalled!.size > 0 && paused!.size < KEYS.length,
  }
}
