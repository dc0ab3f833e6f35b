/**
 * The world that a fault gets in a run with a trace. It passes every call on to the world behind it, and reports what
 * changes to the trace together with the id of the fault. This includes changes that the fault makes later, and those
 * that undo earlier ones.
 */
import type { FaultEffect } from '../simulator/api/observations/fault-effects.ts'
import type { AdminPort, NetworkPort, WorldPort } from './ports.ts'
import { type Disturb, reportedClock, reportedDisk, reportedProcess, reportedThreads } from './reported-machine.ts'

/** The world for the fault with this id. */
export function reportedWorld(world: WorldPort, fault: number): WorldPort {
  if (world.disturb === undefined) return world
  const disturb: Disturb = (node, effect, change) => world.disturb!(node, { ...effect, fault } as FaultEffect, change)
  return {
    capabilities: world.capabilities,
    hosts: world.hosts,
    clients: world.clients,
    instances: world.instances,
    get now() {
      return world.now
    },
    get checksFiles() {
      return world.checksFiles
    },
    machine: host => world.machine(host),
    isOutside: host => world.isOutside?.(host) === true,
    rackOf: host => world.rackOf(host),
    schedule: (delay, callback) => world.schedule(delay, callback),
    startServer(host) {
      if (world.machine(host).isRunning) return
      disturb(host, { kind: 'host-disturbed', how: 'started' }, () => world.startServer(host))
    },
    shutdownServer: (host, stopped) =>
      disturb(host, { kind: 'host-disturbed', how: 'shut-down' }, () => world.shutdownServer(host, stopped)),
    reconfigure: (host, server) => world.reconfigure(host, server),
    observeDamage: (...damage) => world.observeDamage(...damage),
    observeFault: (...event) => world.observeFault(...event),
    process: host => reportedProcess(world, host, disturb),
    network: reportedNetwork(world.network, fault, disturb),
    disks: host => world.disks(host).map((disk, slot) => reportedDisk(disk, host, slot + 1, disturb)),
    clock: host => reportedClock(world.clock(host), host, disturb),
    threads: host => reportedThreads(world.threads(host), host, disturb),
    admin: reportedAdmin(world.admin, disturb),
    strays: world.strays,
    // Each operation that fails is observed where it does.
    dependencies: host => world.dependencies(host),
  }
}

function reportedAdmin(admin: AdminPort, disturb: Disturb): AdminPort {
  const request = (text: string, change: () => void): void => disturb('', { kind: 'change-requested', text }, change)
  return {
    get canChangeVoters() {
      return admin.canChangeVoters
    },
    updateMetadataVersion: level => request(`metadata.version = ${level}`, () => admin.updateMetadataVersion(level)),
    alterConfig: (topic, name, value) =>
      request(`${name} of ${topic} = ${value ?? 'default'}`, () => admin.alterConfig(topic, name, value)),
    alterClientQuota(clientId, name, value) {
      const text = `${name} of ${clientId ?? 'every client'} = ${value ?? 'unlimited'}`
      request(text, () => admin.alterClientQuota(clientId, name, value))
    },
    moveReplica(host, topic, partition, directoryId) {
      const text = `${topic}-${partition} on ${host} to log directory ${directoryId}`
      request(text, () => admin.moveReplica(host, topic, partition, directoryId))
    },
    moveLeaders(controller, moves) {
      const text = moves.map(({ topic, partition, replicas }) => `${replicas[0]} as leader of ${topic}-${partition}`)
      request(text.join(', '), () => admin.moveLeaders(controller, moves))
    },
    deleteControllerZnode: () => request('delete /controller', () => admin.deleteControllerZnode()),
    changeVoters(changes) {
      const text = changes.map(({ how, host, directoryId }) => `${how} voter ${host} (${directoryId})`).join(', ')
      request(text, () => admin.changeVoters(changes))
    },
  }
}

function reportedNetwork(network: NetworkPort, fault: number, disturb: Disturb): NetworkPort {
  const end = (from: string, to: string, how: 'reset' | 'half-open', change: () => number): number => {
    const connections = network.connectionsBetween(from, to)
    return connections === 0 ? 0 : disturb(from, { kind: 'connections-broken', from, to, how, connections }, change)
  }
  return {
    block: (from, to) => disturb(from, { kind: 'link-cut', from, to }, () => network.block(from, to, fault)),
    unblock: (from, to) => disturb(from, { kind: 'link-restored', from, to }, () => network.unblock(from, to, fault)),
    holdNext(filter) {
      const [node = ''] = filter.from.length === 1 ? filter.from : filter.to
      const release = disturb(node, { kind: 'hold-changed', isOn: true }, () => network.holdNext(filter))
      return () => disturb(node, { kind: 'hold-changed', isOn: false }, release)
    },
    slow: (from, to, extraUs) =>
      disturb(from, { kind: 'link-slowed', from, to, extraUs }, () => network.slow(from, to, extraUs)),
    connectionsBetween: (a, b) => network.connectionsBetween(a, b),
    breakConnections: (a, b, lateUs) => end(a, b, 'reset', () => network.breakConnections(a, b, lateUs)),
    loseConnections: (a, b) => end(a, b, 'half-open', () => network.loseConnections(a, b)),
  }
}
