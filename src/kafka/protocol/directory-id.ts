/**
 * Reserved log directory ids that do not identify a directory (KIP-858, org.apache.kafka.common.DirectoryId). Kafka
 * reserves the first hundred Uuids and uses these three.
 */
import { ZERO_UUID } from './uuid.ts'

export const DirectoryId = {
  /** The assignment is older than directory ids. */
  MIGRATING: ZERO_UUID,
  /** The broker has not reported the replica's directory yet. */
  UNASSIGNED: 'AAAAAAAAAAAAAAAAAAAAAQ',
  /** An unspecified offline directory. */
  LOST: 'AAAAAAAAAAAAAAAAAAAAAg',
} as const

/**
 * Whether a replica's directory counts as online. `online`: the directories in the broker's registration
 * (DirectoryId#isOnline).
 */
export function isOnlineDirectory(directory: string, online: readonly string[]): boolean {
  if (directory === DirectoryId.MIGRATING || directory === DirectoryId.UNASSIGNED) return true
  return online.includes(directory)
}

/** The numbers from 0 to 99 in Base64: its last two characters hold the last byte. */
const RESERVED = /^A{20}[A-Y][AQgw]$/

export function isReservedDirectory(directory: string): boolean {
  return RESERVED.test(directory)
}
