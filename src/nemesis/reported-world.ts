/**
 * The world that a fault gets in a run with a trace. It passes every call on to the world behind it, and reports what
 * changes to the trace together with the id of the fault. This includes changes that the fault makes later, and those
 * that undo earlier ones.
 */
import type { Micros } from '../base/time.ts'
import type { ServerConfig } from '../config/cluster.ts'
import type { MessageFilter } from '../env/network.ts'
import type { FaultEffect } from '../env/observations/fault-effects.ts'
import type { LeaderMove, MachinePort, NetworkPort, QuotaName, VoterChange, WorldPort } from './ports.ts'
import { type Disturb, ReportedMachine } from './reported-machine.ts'

/** The world for the fault with this id. */
export function reportedWorld(world: WorldPort, fault: number): WorldPort {
  return world.disturb === undefined ? world : new ReportedWorld(world, fault)
}

class ReportedWorld implements WorldPort {
  readonly network: NetworkPort
  private readonly world: WorldPort
  private readonly report: Disturb

  constructor(world: WorldPort, fault: number) {
    this.world = world
    this.report = (node, effect, change) => world.disturb!(node, { ...effect, fault } as FaultEffect, change)
    this.network = new ReportedNetwork(world.network, this.report, fault)
  }

  get now(): Micros {
    return this.world.now
  }

  get hosts(): readonly string[] {
    return this.world.hosts
  }

  get clients(): readonly string[] {
    return this.world.clients
  }

  get canChangeVoters(): boolean {
    return this.world.canChangeVoters
  }

  get checksFiles(): boolean {
    return this.world.checksFiles
  }

  machine(host: string): MachinePort {
    return new ReportedMachine(host, this.world.machine(host), this.report)
  }

  isOutside(host: string): boolean {
    return this.world.isOutside?.(host) === true
  }

  rackOf(host: string): string {
    return this.world.rackOf(host)
  }

  schedule(delay: Micros, callback: () => void): void {
    this.world.schedule(delay, callback)
  }

  startServer(host: string): void {
    if (this.world.machine(host).isRunning) return
    this.report(host, { kind: 'host-disturbed', how: 'started' }, () => this.world.startServer(host))
  }

  shutdownServer(host: string, stopped: () => void): void {
    this.report(host, { kind: 'host-disturbed', how: 'shut-down' }, () => this.world.shutdownServer(host, stopped))
  }

  reconfigure(host: string, server: Partial<ServerConfig>): void {
    this.world.reconfigure(host, server)
  }

  updateMetadataVersion(level: number): void {
    this.request(`metadata.version = ${level}`, () => this.world.updateMetadataVersion(level))
  }

  alterConfig(topic: string, name: string, value: string | null): void {
    const text = `${name} of ${topic} = ${value ?? 'default'}`
    this.request(text, () => this.world.alterConfig(topic, name, value))
  }

  alterClientQuota(clientId: string | null, name: QuotaName, value: number | null): void {
    const text = `${name} of ${clientId ?? 'every client'} = ${value ?? 'unlimited'}`
    this.request(text, () => this.world.alterClientQuota(clientId, name, value))
  }

  moveReplica(host: string, topic: string, partition: number, directoryId: string): void {
    const text = `${topic}-${partition} on ${host} to log directory ${directoryId}`
    this.request(text, () => this.world.moveReplica(host, topic, partition, directoryId))
  }

  moveLeaders(controller: string, moves: readonly LeaderMove[]): void {
    const text = moves.map(({ topic, partition, replicas }) => `${replicas[0]} as leader of ${topic}-${partition}`)
    this.request(text.join(', '), () => this.world.moveLeaders(controller, moves))
  }

  changeVoters(changes: readonly VoterChange[]): void {
    const text = changes.map(({ how, host, directoryId }) => `${how} voter ${host} (${directoryId})`).join(', ')
    this.request(text, () => this.world.changeVoters(changes))
  }

  observeDamage(host: string, topic: string, partition: number): void {
    this.world.observeDamage(host, topic, partition)
  }

  observeFault(...fault: Parameters<WorldPort['observeFault']>): void {
    this.world.observeFault(...fault)
  }

  private request(text: string, change: () => void): void {
    this.report('', { kind: 'change-requested', text }, change)
  }
}

class ReportedNetwork implements NetworkPort {
  private readonly network: NetworkPort
  private readonly disturb: Disturb
  private readonly fault: number

  constructor(network: NetworkPort, disturb: Disturb, fault: number) {
    this.network = network
    this.disturb = disturb
    this.fault = fault
  }

  block(from: string, to: string): void {
    this.disturb(from, { kind: 'link-cut', from, to }, () => this.network.block(from, to, this.fault))
  }

  unblock(from: string, to: string): void {
    this.disturb(from, { kind: 'link-restored', from, to }, () => this.network.unblock(from, to, this.fault))
  }

  holdNext(filter: MessageFilter): () => void {
    const [node = ''] = filter.from.length === 1 ? filter.from : filter.to
    const release = this.disturb(node, { kind: 'hold-changed', isOn: true }, () => this.network.holdNext(filter))
    return () => this.disturb(node, { kind: 'hold-changed', isOn: false }, release)
  }

  slow(from: string, to: string, extraUs: Micros): void {
    this.disturb(from, { kind: 'link-slowed', from, to, extraUs }, () => this.network.slow(from, to, extraUs))
  }

  connectionsBetween(a: string, b: string): number {
    return this.network.connectionsBetween(a, b)
  }

  breakConnections(a: string, b: string, lateUs?: Micros): number {
    return this.end(a, b, 'reset', () => this.network.breakConnections(a, b, lateUs))
  }

  loseConnections(a: string, b: string): number {
    return this.end(a, b, 'half-open', () => this.network.loseConnections(a, b))
  }

  private end(from: string, to: string, how: 'reset' | 'half-open', change: () => number): number {
    const connections = this.connectionsBetween(from, to)
    if (connections === 0) return 0
    return this.disturb(from, { kind: 'connections-broken', from, to, how, connections }, change)
  }
}
