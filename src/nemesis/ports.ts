/**
 * The ports of the nemesis: `WorldPort` is what it may do to processes, the network, disks, clocks and the
 * configuration, `ClusterView` what it may know of the cluster. The nemesis never imports the simulator or a broker.
 */
import type { Micros, Millis } from '../base/time.ts'
import type { ServerConfig } from '../config/cluster.ts'
import type { InjectedErrors } from '../simulator/api/injected-errors.ts'
import type { MessageFilter } from '../simulator/api/network.ts'
import type { FaultEffect } from '../simulator/api/observations/fault-effects.ts'

/**
 * What a client can be limited in: bytes a second, percent of a request thread, partitions created or deleted a
 * second.
 */
export const QUOTA_NAMES = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
] as const
export type QuotaName = (typeof QUOTA_NAMES)[number]

export interface NetworkPort {
  /** `fault`: its id, for the trace. */
  block(from: string, to: string, fault?: number): void
  unblock(from: string, to: string, fault?: number): void
  /** Holds up the next such message, and what follows on its connection, until the returned function is called. */
  holdNext(filter: MessageFilter): () => void
  slow(from: string, to: string, extraUs: Micros): void
  /** Number of live connections between two hosts. */
  connectionsBetween(a: string, b: string): number
  /**
   * Resets the live connections between two hosts, and returns their number. Messages on their way still arrive,
   * delayed by `lateUs`. Without `lateUs`, they may be late, and one message and all that follow it may be lost.
   */
  breakConnections(a: string, b: string, lateUs?: Micros): number
  /** From now on the live connections deliver nothing, and neither end notices. Returns their number. */
  loseConnections(a: string, b: string): number
}

export interface DiskPort {
  /** Identity of the medium: a replacement disk has another id. */
  readonly id: string
  /** Writes that need room fail with ENOSPC. */
  setFull(on: boolean): void
  /** Every fsync fails with EIO and makes nothing durable. */
  setFailingSync(on: boolean): void
  /** Every operation on the disk fails with EIO. */
  setFailing(on: boolean): void
  /** Asks `fails` before each write to an index during an append, until the returned function is called. */
  failWrites(fails: (path: string) => boolean): () => void
  /** Adds to the time of every fsync; 0 to clear. */
  slowSync(extraUs: Micros): void
  /** Paths of all files, sorted. */
  files(): readonly string[]
  /** A copy of the stored bytes, even if the file is unreadable. */
  read(path: string): Uint8Array
  /** Changes stored bytes, unnoticed by the process that wrote them. */
  damage(path: string, position: number, bytes: Uint8Array): void
  /** From now on reading this file fails with EIO. */
  spoil(path: string): void
}

interface ProcessState {
  readonly isRunning: boolean
  readonly isPaused: boolean
}

export interface ProcessPort extends ProcessState {
  crashProcess(): void
  crashMachine(): void
  pause(): void
  resume(): void
  /** Replaces the disk with index `only` by an empty one; without it, all disks. */
  replaceDisk(only?: number): void
}

export interface ThreadsPort {
  /** Holds the next thread at a pause point; with `eachUs` every thread, for that long. Returns how to end that. */
  stall(point: string, eachUs: Micros | undefined): () => void
  /** Calls back whenever a thread reaches a pause point, in time to stall it. Replaces an earlier callback. */
  watch(point: string, reached: () => void): void
}

export interface ClockPort {
  /** By how much the wall clock is ahead of true time now. */
  readonly aheadMs: Millis
  readonly driftPpm: number
  step(ms: Millis): void
  setDriftPpm(ppm: number): void
}

export interface VoterChange {
  readonly how: 'add' | 'remove'
  readonly host: string
  /** Id of the directory with the controller's metadata log, which identifies the voter together with its node id. */
  readonly directoryId: string
}

export interface LeaderMove {
  readonly topic: string
  readonly partition: number
  /** The hosts of all replicas, the new leader first. */
  readonly replicas: readonly string[]
}

/** Requests of an administrator. */
export interface AdminPort {
  /** Raises metadata.version. */
  updateMetadataVersion(level: number): void
  /** Configures a topic, in the order of the calls; null: the default again. */
  alterConfig(topic: string, name: string, value: string | null): void
  /** Limits a client, or every client without a limit of its own (null); a value of null lifts the limit. */
  alterClientQuota(clientId: string | null, name: QuotaName, value: number | null): void
  /** Moves a replica of a host to its log directory with this id. The request is sent once, whatever its result. */
  moveReplica(host: string, topic: string, partition: number, directoryId: string): void
  /** Asks this controller to reorder replicas and elect the preferred leaders, once, whatever the result. */
  moveLeaders(controller: string, moves: readonly LeaderMove[]): void
  /** Deletes /controller in ZooKeeper, once, whatever the result. */
  deleteControllerZnode(): void
  /** Can voters be changed (KIP-853), and is no change under way? */
  readonly canChangeVoters: boolean
  /** Changes the voters of the metadata quorum, in order. */
  changeVoters(changes: readonly VoterChange[]): void
}

/** A client that can copy the requests of all others. */
export interface StrayPort {
  /** Asks `broker` for the topic, and then sends bad requests of these APIs, until the returned function is called. */
  sendBadRequests(apiKeys: readonly number[], broker: string, topic: string): () => void
}

/** The orchestrator of a user's service. */
export interface InstancesPort {
  /** A spare machine runs no instance, and nothing starts one there. */
  isSpare(host: string): boolean
  setSpare(host: string, isSpare: boolean): void
  /** Has the program of this host another machine that is not spare? */
  hasPeer(host: string): boolean
  /** Does an instance run there that has not got SIGTERM? */
  canTerminate(host: string): boolean
  /** Sends SIGTERM, and SIGKILL after the grace period. Calls back when the process has ended. */
  terminate(host: string, ended: () => void): void
  /** Treats the machines of all instances as spare until `resume`. @returns these machines */
  suspend(): readonly string[]
  resume(): void
}

/** The ports through which faults act, by the capability that a backend must have for them. */
interface Ports {
  process(host: string): ProcessPort
  readonly network: NetworkPort
  /** A broker has a log directory on each. */
  disks(host: string): readonly DiskPort[]
  clock(host: string): ClockPort
  threads(host: string): ThreadsPort
  readonly admin: AdminPort
  dependencies(host: string): Pick<InjectedErrors, 'inject'>
  readonly strays: StrayPort
}

export const CAPABILITIES = [
  'process',
  'network',
  'disks',
  'clock',
  'threads',
  'admin',
  'dependencies',
  'strays',
] as const
export type Capability = (typeof CAPABILITIES)[number]

/** The world with the ports of these capabilities, and no others. */
export type WorldPort<C extends Capability = Capability> = CommonPort & Pick<Ports, C>

/** What every backend has. */
interface CommonPort {
  readonly capabilities: readonly Capability[]
  /** Virtual time. */
  readonly now: Micros
  readonly hosts: readonly string[]
  readonly clients: readonly string[]
  machine(host: string): ProcessState
  /** Does the host stand for a client outside the simulation? Its process cannot be stopped. Absent: no host does. */
  isOutside?(host: string): boolean
  /** Absent until clients have started. */
  readonly instances?: InstancesPort | undefined
  /** The rack of a server. A server without a rack counts as a rack of its own. */
  rackOf(host: string): string
  schedule(delay: Micros, callback: () => void): void
  /** Starts the server or client of a host (again). No-op when it runs. */
  startServer(host: string): void
  /** Begins a controlled shutdown; calls back when the process has stopped. */
  shutdownServer(host: string, stopped: () => void): void
  /** Settings that a server starts with from now on, over those of the plan. */
  reconfigure(host: string, server: Partial<ServerConfig>): void
  /** Do file systems have checksums of their own? Then damaged files cannot be read. */
  readonly checksFiles: boolean
  /** Reports that a log of this host is damaged where no CRC covers it. Without a topic: a file of ZooKeeper. */
  observeDamage(host: string, topic?: string, partition?: number): void
  /**
   * Reports that a fault begins or ends. `text` is for readers, `recorded` for the history; both are empty at the
   * end.
   */
  observeFault(phase: 'start' | 'stop', id: number, kind: string, text: string, recorded: string): void
  /** Records what a fault changes, and then changes it. Only in runs with a trace. */
  disturb?<T>(node: string, effect: FaultEffect, change: () => T): T
}

/** The ZooKeeper ensemble as its observations show it. */
export interface EnsembleView {
  /** Empty with KRaft. */
  readonly hosts: readonly string[]
  readonly leader: string | undefined
  /** Is it the leader, or does it follow that leader? */
  isServing(host: string): boolean
  /**
   * Do all others serve, and have they logged all that this server has? It may then forget what it has acknowledged.
   */
  isRedundant(host: string): boolean
  /** The same for a server that may be unable to start: what it has logged in an earlier epoch is settled. */
  isReplaceable(host: string): boolean
  /** The server to which the session of a broker is connected. */
  serverOf(client: string): string | undefined
  clientOf(sessionId: number): string | undefined
}

/** The cluster as its observations show it, like a dashboard for an operator. */
export interface ClusterView {
  readonly brokers: readonly string[]
  /** Empty in ZooKeeper mode, where `activeController` is a broker. */
  readonly controllers: readonly string[]
  readonly ensemble: EnsembleView
  /** Current voters of the metadata quorum. A controller may have been removed from it (KIP-853). */
  readonly voters: ReadonlySet<string>
  readonly activeController: string | undefined
  /** The last two hosts that have led the metadata quorum, the latest first. */
  readonly quorumLeaders: readonly string[]
  hostOf(brokerId: number): string | undefined
  isUnfenced(host: string): boolean
  /**
   * True if the running process has certainly registered. After a quick restart, the unfenced registration may still
   * belong to the former process.
   */
  knowsBrokerEpoch(host: string): boolean
  /** That of its last registration; -1: none. */
  brokerEpochOf(host: string): number
  leaderOf(topic: string, partition: number): string | undefined
  /** The broker that led the partition before another broker took over. */
  formerLeaderOf(topic: string, partition: number): string | undefined
  isrOf(topic: string, partition: number): readonly string[]
  elrOf(topic: string, partition: number): readonly string[]
  /**
   * Has this ISR member joined while it was fenced or shutting down? Kafka forbids that, except for members of the ELR,
   * which do not count here.
   */
  hasJoinedInactive(host: string, topic: string, partition: number): boolean
  replicasOf(topic: string, partition: number): readonly string[]
  newestIsrMember(topic: string, partition: number): string | undefined
  /** The replica that the leader proposes for the ISR; if there is none, the newest member. */
  newcomerOf(topic: string, partition: number): string | undefined
  partitions(): readonly { readonly topic: string; readonly partition: number }[]
  /** Is this broker unfenced and in the ISR of every partition that it has a replica of? */
  isFullyInSync(host: string): boolean
}
