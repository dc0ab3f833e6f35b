/**
 * The voters of the metadata quorum (KIP-853, org.apache.kafka.raft.VoterSet). Immutable: a change creates a new set
 * that differs by at most one voter, so that any majority of the old set overlaps any majority of the new set.
 *
 * With kraft.version 0 the set is configured and has no directory ids: a server with a voter's id is that voter,
 * regardless of its disk. With version 1 a voter is identified by id *and* directory, so a server with a replaced disk
 * is a new voter.
 */
import { CONTROLLER_PORT } from '../../config/cluster.ts'
import { SUPPORTED_KRAFT_VERSIONS } from '../metadata/features.ts'
import type { Draft } from '../protocol/codec.ts'
import type { VotersRecord } from '../protocol/generated/types.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'

export interface ReplicaKey {
  readonly id: number
  /** The zero Uuid: unknown; a voter with this value matches any directory. */
  readonly directoryId: string
}

export interface Voter extends ReplicaKey {
  readonly host: string
}

export const LISTENER_NAME = 'CONTROLLER'

export class VoterSet {
  static readonly EMPTY = new VoterSet([])
  /** Sorted by id. */
  readonly voters: readonly Voter[]
  readonly ids: readonly number[]

  constructor(voters: readonly Voter[]) {
    this.voters = [...voters].sort((a, b) => a.id - b.id)
    this.ids = this.voters.map(({ id }) => id)
  }

  static fromRecord(record: VotersRecord): VoterSet {
    return new VoterSet(
      record.voters.map(({ voterId, voterDirectoryId, endpoints }) => ({
        id: voterId,
        directoryId: voterDirectoryId,
        host: endpoints[0]?.host ?? '',
      })),
    )
  }

  toRecord(): Draft<VotersRecord> {
    return {
      version: 0,
      voters: this.voters.map(({ id, directoryId, host }) => ({
        voterId: id,
        voterDirectoryId: directoryId,
        endpoints: [{ name: LISTENER_NAME, host, port: CONTROLLER_PORT }],
        kRaftVersionFeature: { ...SUPPORTED_KRAFT_VERSIONS },
      })),
    }
  }

  get size(): number {
    return this.voters.length
  }

  /** As observations name the voters. */
  get names(): string[] {
    return this.voters.map(({ id, directoryId }) => `${id}-${directoryId}`)
  }

  find(id: number): Voter | undefined {
    return this.voters.find(voter => voter.id === id)
  }

  isVoter(key: ReplicaKey): boolean {
    const voter = this.find(key.id)
    return voter !== undefined && (voter.directoryId === ZERO_UUID || voter.directoryId === key.directoryId)
  }

  /** Returns undefined when there is already a voter with this id. */
  with(voter: Voter): VoterSet | undefined {
    return this.find(voter.id) === undefined ? new VoterSet([...this.voters, voter]) : undefined
  }

  /** Returns undefined when there is no voter with exactly this id and directory. */
  without(key: ReplicaKey): VoterSet | undefined {
    const voter = this.find(key.id)
    return voter === undefined || voter.directoryId !== key.directoryId
      ? undefined
      : new VoterSet(this.voters.filter(({ id }) => id !== key.id))
  }
}
