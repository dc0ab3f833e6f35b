/** The buggify site `corrupt-fetch`. TCP's checksum misses some damage, which is why each batch has its own CRC. */
import type { Env } from '../../simulator/api/env.ts'
import { isForced } from '../../simulator/api/force.ts'
import type { FetchResponsePartitionData } from '../protocol/generated/types.ts'

/** If the site acts, flips a bit of the last batch. It changes a copy, because the leader's log may share the bytes. */
export function asReceived(env: Env, topic: string, data: FetchResponsePartitionData): FetchResponsePartitionData {
  if (data.records === null || data.records.length === 0 || !isForced(env, 'corrupt-fetch', topic)) return data
  const records = Uint8Array.from(data.records)
  records[records.length - 1]! ^= 1
  return { ...data, records }
}
