/**
 * The log directory of a new replica (KIP-858; ClusterControlManager#defaultDir): the broker's only online directory,
 * or UNASSIGNED until the broker has chosen a directory.
 *
 * Unlike Kafka, replicas on brokers with a single configured directory stay MIGRATING, which always counts as online.
 * Such a broker stops when its directory fails.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { DirectoryId } from '../protocol/directory-id.ts'

export function defaultDirectory(image: MetadataImage, server: ServerConfig, brokerId: number): string {
  if ((server.logDirs ?? 1) === 1) return DirectoryId.MIGRATING
  const online = image.brokers.get(brokerId)?.logDirs ?? []
  return online.length === 1 ? online[0]! : DirectoryId.UNASSIGNED
}
