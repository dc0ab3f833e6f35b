/**
 * `meta.properties`: the node id and cluster id of a disk (Kafka: MetaProperties, version 1). Written on an empty disk,
 * as `kafka-storage.sh format` does before the first start.
 */
import { invariant } from '../../base/assert.ts'
import type { Task } from '../../base/task.ts'
import type { Disk } from '../../simulator/api/disk.ts'
import { META_PROPERTIES } from '../storage/file-names.ts'

export interface MetaProperties {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: string
}

const TEMPORARY_PATH = `${META_PROPERTIES}.tmp`

/**
 * Checks the file, or writes it on an empty disk. Throws InvariantError for a disk of another node or cluster.
 */
export function* ensureMetaProperties(disk: Disk, own: MetaProperties): Task<void> {
  const found = readMetaProperties(disk)
  if (found !== undefined) {
    invariant(
      found.clusterId === own.clusterId && found.nodeId === own.nodeId,
      `the disk belongs to node ${found.nodeId} of cluster ${found.clusterId}`,
    )
    return
  }
  const text = `cluster.id=${own.clusterId}\ndirectory.id=${own.directoryId}\nnode.id=${own.nodeId}\nversion=1\n`
  disk.remove(TEMPORARY_PATH)
  const file = disk.open(TEMPORARY_PATH)
  file.append(new TextEncoder().encode(text))
  yield* file.fsync()
  disk.rename(TEMPORARY_PATH, META_PROPERTIES)
  yield* disk.syncDirectory('')
}

/** Reads the file; undefined when the disk is not formatted, or the node crashed while formatting it. */
export function readMetaProperties(disk: Disk): MetaProperties | undefined {
  if (!disk.exists(META_PROPERTIES)) return undefined
  const file = disk.open(META_PROPERTIES)
  const entries = new Map<string, string>()
  for (const line of new TextDecoder().decode(file.read(0, file.size)).split('\n')) {
    const equals = line.indexOf('=')
    if (equals > 0) entries.set(line.slice(0, equals), line.slice(equals + 1))
  }
  const clusterId = entries.get('cluster.id')
  const nodeId = entries.get('node.id')
  const directoryId = entries.get('directory.id')
  if (clusterId === undefined || nodeId === undefined || directoryId === undefined) return undefined
  return { clusterId, nodeId: Number(nodeId), directoryId }
}
