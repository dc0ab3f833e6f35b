/**
 * Detects ZOOKEEPER-4785. Followers store an epoch before their log in most synchronizations, so that counts only if
 * the follower then stopped without these writes on its disk, and the ensemble has lost one of them. Also detects
 * damage of a server's files that no checksum covers.
 */
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { describeWrite, type ObservedWrite, WriteHistory } from '../../invariants/zookeeper/write-history.ts'
import { onDamage } from '../dependence.ts'
import { harm, LOSS_OF_ZNODES } from '../harms.ts'
import { type Detection, type Detectors, END_OF_RUN } from '../detector.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'
import { ENSEMBLE, znodeKey } from '../subjects.ts'

interface UnloggedDiff {
  readonly node: string
  /** Of its last write. */
  readonly zxid: number
  readonly time: number
}

/** Who is registered, who is the controller and which producer ids are taken concerns every partition. */
const OF_WHOLE_CLUSTER = /^\/(controller|brokers\/ids\/|latest_producer_id_block)/
const OF_TOPIC = /^\/(?:brokers\/topics|config\/topics|admin\/delete_topics)\/([^/]+)/

export function ensembleMechanisms(registrations: PartitionRegistrations): Detectors {
  const history = new WriteHistory()
  /** By running follower. */
  const unlogged = new Map<string, UnloggedDiff>()
  /** By server: the last write that it is known to have stored. */
  const stored = new Map<string, number>()
  const dropped: (UnloggedDiff & { readonly storedZxid: number })[] = []
  const follow = (event: Observation, node: string, time: number): Detection | undefined => {
    history.observe(event, node, time)
    const [first] = history.lost
    // The loss of a write that the follower had on its disk has another cause.
    const diff = first && dropped.find(({ zxid, storedZxid }) => storedZxid < first.zxid && first.zxid <= zxid)
    if (first === undefined || diff === undefined) return undefined
    return {
      issue: 'ZOOKEEPER-4785',
      until: END_OF_RUN,
      keys: subjectsOf(history.lost, registrations),
      since: diff.time,
      node: diff.node,
      text: `stored a new epoch before the writes that it had acknowledged, and stopped: ${describeWrite(first)} is lost`,
    }
  }
  return {
    'zk-proposed': follow,
    'zk-committed': follow,
    'zk-role': follow,
    'zk-epoch-before-log': ({ zxid }, node, time) => void unlogged.set(node, { node, zxid, time }),
    'zk-damaged-beyond-checksum': ({ host }) => ({
      issue: 'served-beyond-crc',
      keys: [znodeKey(ENSEMBLE), ...registrations.keys()],
      alsoCauses: [harm(onDamage, ['divergent-znodes']), ...LOSS_OF_ZNODES],
      node: host,
      text: 'has a log or snapshot with damage that no checksum covers: it may start without some of its writes',
    }),
    // A snapshot of the leader is not on the disk yet.
    'zk-state-loaded': ({ source, lastZxid }, node) => void stored.set(node, source === 'SNAP' ? 0 : lastZxid),
    'zk-logged': ({ zxid }, node) => {
      stored.set(node, zxid)
      if (zxid >= (unlogged.get(node)?.zxid ?? Infinity)) unlogged.delete(node)
    },
    'process-stopped': (_event, node) => {
      const diff = unlogged.get(node)
      if (diff !== undefined) dropped.push({ ...diff, storedZxid: stored.get(node) ?? 0 })
      unlogged.delete(node)
    },
  }
}

function subjectsOf(lost: readonly ObservedWrite[], registrations: PartitionRegistrations): ReadonlySet<string> {
  const paths = lost.flatMap(({ changes }) => changes.map(({ path }) => path))
  const partitions = paths.some(path => OF_WHOLE_CLUSTER.test(path))
    ? registrations.keys()
    : paths.flatMap(path => registrations.keysOfTopic(OF_TOPIC.exec(path)?.[1] ?? ''))
  return new Set([...[ENSEMBLE, ...paths].map(znodeKey), ...partitions])
}
