/** Finds the voters that do not follow the leader of the quorum. Kafka lists a voter whether it runs or not. */
import { listed } from '../../base/text/words.ts'
import { DEFAULT_SERVER_CONFIG } from '../../config/cluster.ts'
import type { ClusterSnapshot, VoterLag } from './snapshot-file.ts'

export const FETCH_TIMEOUT = 'controller.quorum.fetch.timeout.ms'

export interface VoterProgress {
  readonly id: number
  readonly isLeader: boolean
  /** LastCaughtUpTimestamp, or null if the leader reports none. */
  readonly caughtUpMs: number | null
}

/** The leader reports its current time for itself, so the clock of this machine does not matter. */
export function lagsOf(voters: readonly VoterProgress[]): VoterLag[] | null {
  const nowMs = voters.find(({ isLeader }) => isLeader)?.caughtUpMs ?? null
  if (nowMs === null) return null
  return voters.map(({ id, caughtUpMs }) => ({ id, ms: caughtUpMs === null ? null : Math.max(0, nowMs - caughtUpMs) }))
}

/**
 * @param timeout replaces the brokers' fetch timeout
 * @returns a clause that names the lagging voters, or undefined if the snapshot shows none
 */
export function describeLaggingVoters({ voterLags, brokers }: ClusterSnapshot, timeout?: string): string | undefined {
  const ofBrokers = brokers.map(({ settings }) => settings?.[FETCH_TIMEOUT]).find(Boolean)
  const timeoutMs = Number(timeout ?? ofBrokers ?? DEFAULT_SERVER_CONFIG.quorumFetchTimeoutMs)
  const lagging = (voterLags ?? []).filter(({ ms }) => ms === null || ms > timeoutMs)
  if (lagging.length === 0) return undefined
  const names = lagging.flatMap(({ id }) => (id === null ? [] : `voter ${id}`))
  const who = names.length === 0 ? 'a voter' : listed(names)
  return `${who} had not caught up with the quorum's leader within the fetch timeout of ${timeoutMs} ms`
}
