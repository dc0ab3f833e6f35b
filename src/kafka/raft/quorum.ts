/**
 * The state shared by all parts of a raft participant (QuorumState): epoch, role, log, durable election state, the
 * queue of events, which are handled one at a time, and the client for requests to other nodes.
 *
 * Contains the transitions to follower and unattached, because any request or response with a newer leader or epoch can
 * cause them.
 */
import { invariant } from '../../base/assert.ts'
import { unit } from '../../base/random.ts'
import { Signal, type Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { CONTROLLER_PORT, type ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { RpcClient, type RpcResult } from '../rpc/rpc-client.ts'
import { CommitListeners } from './commit-listeners.ts'
import { METADATA_DIRECTORY } from './metadata-directory.ts'
import { MetadataLog } from './metadata-log.ts'
import { QuorumStateStore } from './quorum-state-store.ts'
import { isLost, type RaftRoleState } from './roles.ts'
import { type ReplicaKey, type Voter, VoterSet } from './voter-set.ts'

export const TOPIC_NAME = '__cluster_metadata'

export interface VoterNode {
  readonly id: number
  readonly host: string
}

export interface RaftOptions {
  readonly nodeId: number
  readonly directoryId: string
  readonly clusterId: string
  /**
   * All servers that may be voters. If the log records the voters, this list is only needed to find a first voter to
   * fetch from, for hosts that the log does not contain, and for this server's own current host.
   */
  readonly voters: readonly VoterNode[]
  /** False for a server without the controller role, which never votes. */
  readonly isVoter: boolean
  readonly config: ServerConfig
}

interface Event {
  readonly run: () => Task<void> | undefined
  /** See Env#cause. */
  readonly cause: number
}

export class Quorum {
  readonly env: Env
  readonly options: RaftOptions
  readonly store: QuorumStateStore
  readonly listeners = new CommitListeners(this)
  /** Hosts that leaders have named as theirs, by id. */
  readonly announcedHosts = new Map<number, string>()
  log!: MetadataLog
  role!: RaftRoleState
  epoch = 0
  /** Called at each change of role, before the new role is durable. */
  onRoleChange: (wasLeader: boolean) => void = () => undefined
  /** Called when the leader has advanced the high watermark. */
  onCommit: () => void = () => undefined
  private readonly rpc: RpcClient
  private readonly events: Event[] = []
  private readonly wake = new Signal()
  private elections = 0

  constructor(env: Env, options: RaftOptions) {
    this.env = env
    this.options = options
    this.store = new QuorumStateStore(env, METADATA_DIRECTORY)
    const { config } = options
    this.rpc = new RpcClient(env, {
      clientId: `raft-client-${options.nodeId}`,
      requestTimeoutMs: config.quorumRequestTimeoutMs,
      connectionSetupTimeoutMs: config.socketConnectionSetupTimeoutMs,
      maxInFlight: 10,
      reconnectBackoffMs: config.quorumRetryBackoffMs,
      reconnectBackoffMaxMs: config.quorumRetryBackoffMs,
    })
  }

  /** With `kraft.version` 1 the log records the voters; with 0 they come from the configuration (KIP-853). */
  openLog(): void {
    const configured =
      this.options.config.quorumKraftVersion === 1
        ? VoterSet.EMPTY
        : new VoterSet(this.options.voters.map(node => ({ ...node, directoryId: ZERO_UUID })))
    this.log = new MetadataLog(this.env, this.options.config, configured)
  }

  // ---- voters ----

  /** This server's id and directory. */
  get self(): ReplicaKey {
    return { id: this.options.nodeId, directoryId: this.options.directoryId }
  }

  /** The latest recorded voters; the record need not be committed. */
  get voters(): VoterSet {
    return this.log.voters.current
  }

  get isVoter(): boolean {
    return this.options.isVoter && this.voters.isVoter(this.self)
  }

  get otherVoters(): readonly Voter[] {
    const { voters } = this.voters
    return voters.filter(({ id }) => id !== this.options.nodeId)
  }

  /** Host of a node of the quorum, even if it is no longer a voter. */
  hostOf(id: number): string | undefined {
    return (
      this.voters.find(id)?.host ??
      this.options.voters.find(voter => voter.id === id)?.host ??
      this.announcedHosts.get(id)
    )
  }

  /**
   * True if a request that is addressed to this voter id and directory is meant for this server. An id below 0 matches
   * every server, and the zero Uuid every directory.
   */
  isForMe(voterId: number, directoryId: string): boolean {
    if (voterId < 0) return true
    return voterId === this.options.nodeId && (directoryId === ZERO_UUID || directoryId === this.options.directoryId)
  }

  // ---- events, one at a time ----

  enqueue(event: () => Task<void> | undefined | void): void {
    this.events.push({ run: event as () => Task<void> | undefined, cause: this.env.cause })
    this.wake.notifyAll()
  }

  /** Waits until an event is queued, then handles all queued events. */
  *handleEvents(): Task<void> {
    while (this.events.length === 0) yield* this.wake.wait()
    while (this.events.length > 0) {
      yield* this.env.pause('raft-event')
      const event = this.events.shift()!
      this.env.cause = event.cause
      const task = event.run()
      if (task !== undefined) yield* task
    }
  }

  // ---- times ----

  get fetchTimeoutUs(): Micros {
    return msToUs(this.options.config.quorumFetchTimeoutMs)
  }

  /** As LeaderState#CHECK_QUORUM_TIMEOUT_FACTOR. */
  get checkQuorumUs(): Micros {
    return Math.floor(this.fetchTimeoutUs * 1.5)
  }

  /**
   * From one to two election timeouts at random, so that candidates do not split the votes again and again. With
   * `--defect KAFKA-18345` always two.
   */
  electionTimeoutUs(): Micros {
    return this.randomTimeoutUs(this.env.draw('election-timeout', this.epoch, this.elections++))
  }

  /** The election timeout that begins with this node's vote, of which an epoch has one. */
  timeoutAfterVoteUs(): Micros {
    return this.randomTimeoutUs(this.env.draw('timeout-after-vote', this.epoch, 0))
  }

  private randomTimeoutUs(draw: number): Micros {
    const base = msToUs(this.options.config.quorumElectionTimeoutMs)
    const jitter = unit(draw)
    return base + (this.env.defects.has('KAFKA-18345') ? base : Math.floor(base * jitter))
  }

  // ---- leader and vote ----

  /** The leader of the current epoch; -1 unless this node leads or follows. */
  get leaderId(): number {
    // A channel to the controller may ask before the quorum state has been read.
    if (this.role === undefined) return -1
    switch (this.role.kind) {
      case 'leader':
        return this.options.nodeId
      case 'follower':
        return this.role.leaderId
      default:
        return -1
    }
  }

  get votedFor(): ReplicaKey | undefined {
    const { role } = this
    switch (role.kind) {
      case 'unattached':
      case 'follower':
      case 'prospective':
        return role.votedFor
      case 'candidate':
      case 'leader':
        return { id: this.options.nodeId, directoryId: this.options.directoryId }
      case 'resigned':
        return undefined
    }
  }

  // ---- transitions ----

  /** Changes the role in memory at once, then makes it durable and notifies the listeners. */
  *enter(epoch: number, role: RaftRoleState): Task<void> {
    const wasLeader = this.role !== undefined && this.role.kind === 'leader'
    if (this.role !== undefined && this.role.kind === 'follower') this.role.fetchingSnapshot?.abandon()
    this.epoch = epoch
    this.role = role
    this.onRoleChange(wasLeader)
    const votedFor = role.kind === 'resigned' ? undefined : this.votedFor
    this.env.observe({
      kind: 'raft-role',
      role: role.kind,
      epoch,
      leaderId: this.leaderId,
      votedFor: votedFor?.id ?? -1,
      isVoter: this.isVoter,
      ...(this.log.voters.hasRecord && { voters: this.voters.names }),
    })
    // A resigned leader is stored as the leader of its epoch: after a restart it must resign again, not lead or follow.
    const leaderId =
      role.kind === 'resigned'
        ? this.options.nodeId
        : role.kind === 'unattached' || role.kind === 'prospective'
          ? role.leaderId
          : this.leaderId
    yield* this.store.write({
      epoch,
      leaderId,
      votedId: votedFor?.id ?? -1,
      votedDirectoryId: votedFor?.directoryId ?? ZERO_UUID,
    })
    this.listeners.tell()
  }

  /** `leaderId`: -1 when unknown. `votedFor`: the vote that this node has already given in `epoch`. */
  *becomeUnattached(epoch: number, leaderId: number, votedFor: ReplicaKey | undefined): Task<void> {
    const restarted = this.env.now() + this.electionTimeoutUs()
    const deadline = this.runningElectionDeadline() ?? restarted
    yield* this.enter(epoch, { kind: 'unattached', votedFor, leaderId, deadline })
  }

  /**
   * The election timeout that goes on when this voter becomes unattached (QuorumState#transitionToUnattached). If every
   * new epoch restarted it, a candidate that cannot win could keep the others from ever starting an election.
   */
  private runningElectionDeadline(): Micros | undefined {
    const { role } = this
    if (role === undefined || !this.isVoter || role.kind === 'leader' || role.kind === 'follower') return undefined
    return role.kind === 'prospective' && isLost(role, this.voters.size) ? undefined : role.deadline
  }

  /** `votedFor`: the vote that this node has already given in `epoch`. */
  *becomeFollower(epoch: number, leaderId: number, votedFor: ReplicaKey | undefined): Task<void> {
    invariant(leaderId !== this.options.nodeId, `node ${leaderId} cannot follow itself`)
    yield* this.enter(epoch, {
      kind: 'follower',
      leaderId,
      votedFor,
      hasFetched: false,
      deadline: this.env.now() + this.fetchTimeoutUs,
    })
  }

  /**
   * Follows a newer leader or epoch that another node has reported. If that leader is this node, which has lost its
   * stored state, the node does not lead but only joins the epoch.
   */
  *learn(epoch: number, leaderId: number): Task<void> {
    if (leaderId === this.options.nodeId) {
      if (epoch > this.epoch) yield* this.becomeUnattached(epoch, -1, undefined)
      return
    }
    if (epoch > this.epoch) {
      if (leaderId >= 0) yield* this.becomeFollower(epoch, leaderId, undefined)
      else yield* this.becomeUnattached(epoch, -1, undefined)
    } else if (epoch === this.epoch && leaderId >= 0 && this.seeksLeader()) {
      yield* this.becomeFollower(epoch, leaderId, this.votedFor)
    }
  }

  /**
   * True if this node follows a leader that another node reports for the current epoch.
   *
   * A prospective node that knows the leader of its epoch has lost contact with that leader. Every voter that grants
   * the pre-vote reports the same leader again; this must not end the election (KafkaRaftClient#maybeTransition).
   */
  private seeksLeader(): boolean {
    const { role } = this
    return role.kind === 'unattached' || role.kind === 'candidate' || (role.kind === 'prospective' && role.leaderId < 0)
  }

  /**
   * Advances the high watermark and passes the newly committed records to the listeners. `asLeader`: this node leads,
   * so the commit may complete a change of voters.
   */
  raiseHighWatermark(offset: number, asLeader: boolean): void {
    if (offset <= this.log.highWatermark) return
    this.log.updateHighWatermark(offset)
    this.env.observe({ kind: 'raft-high-watermark', offset, epoch: this.epoch, asLeader })
    this.listeners.tell()
    if (asLeader) this.onCommit()
  }

  // ---- requests to other nodes ----

  /** Sends a request. `settled` handles the response or the failure as an event of the queue. */
  ask<K extends ApiKey>(
    host: string,
    apiKey: K,
    body: Draft<RequestOf<K>>,
    settled: (result: RpcResult<ResponseOf<K>>) => Task<void> | undefined | void,
  ): void {
    const response = this.rpc.send(host, CONTROLLER_PORT, apiKey, body)
    response.onSettled(() => this.enqueue(() => settled(response.result())))
  }

  /** Queues `again` as an event after the retry backoff. */
  later(again: () => void): void {
    this.env.timer(msToUs(this.options.config.quorumRetryBackoffMs), () =>
      this.enqueue(() => {
        again()
        return undefined
      }),
    )
  }
}
