/**
 * A controller without brokers, for the APIs that only controllers serve. Conversations imitate the brokers and the
 * other voters themselves. They change what all of them would share, so they take turns.
 */
import { CONTROLLER, SERVER, type Setup } from '../cluster.ts'

const DAY_MS = 86_400_000

export const LONE_CONTROLLER: Setup = {
  metadata: 'kraft',
  servers: [{ nodeId: CONTROLLER, host: 'controller', roles: ['controller'], rack: null }],
  restarted: CONTROLLER,
  server: {
    ...SERVER,
    // Only requests write to the metadata log, so that its offsets can be compared.
    metadataMaxIdleIntervalMs: 0,
    brokerSessionTimeoutMs: DAY_MS,
    uncleanLeaderElectionIntervalMs: DAY_MS,
    // The only voter leads again soon after a request has deposed it.
    quorumElectionTimeoutMs: 5,
    quorumFetchTimeoutMs: 10,
    metadataLogMaxRecordBytesBetweenSnapshots: 16_384,
    // With a single directory the simulated controller would assign replicas to none.
    logDirs: 2,
  },
}
