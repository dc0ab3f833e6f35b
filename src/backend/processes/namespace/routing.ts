/**
 * Sets up the routes and nftables rules of a namespace. Its only interface is loopback, so no packet can leave it.
 * Every IPv4 address is local there, and connections to any port of another host are redirected to one listener.
 */
import { writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { runTool } from './run-tool.ts'

/** 198.18.0.0/15 is reserved for tests (RFC 2544). Without such an address, AI_ADDRCONFIG would resolve no name. */
export const OWN_ADDRESS = '198.18.0.1'
export const CATCH_ALL_PORT = 1
/** Connections from this address are the agent's own, and are not redirected. */
export const AGENT_ADDRESS = '127.0.0.3'

const KERNEL_SETTINGS = {
  // As in a container, a service may listen on port 80.
  ip_unprivileged_port_start: '0',
  // A server on a port that the kernel has chosen must not get one of the redirected ports.
  ip_local_port_range: '40000 49000',
}

export function addRoutes(ip: string): void {
  const commands = [
    'link set lo up',
    `address add ${OWN_ADDRESS}/32 dev lo`,
    `route add local default dev lo src ${OWN_ADDRESS}`,
  ]
  runTool(ip, ['-batch', '-'], commands.join('\n'))
  try {
    for (const [name, value] of Object.entries(KERNEL_SETTINGS)) writeFileSync(`/proc/sys/net/ipv4/${name}`, value)
  } catch {
    // Containers mount /proc/sys read-only. Isolation does not depend on these settings.
  }
}

/**
 * Node cannot read SO_ORIGINAL_DST, so the rules keep the original destination in the addresses of the connection: its
 * address becomes the source, and its port becomes the last two bytes of a destination in 198.19.0.0/16.
 */
const TO_CATCH_ALL = `dnat to @th,0,32 & 0xffff | 0xc6130000 : ${CATCH_ALL_PORT}`

export function addRules(nft: string, redirectedPorts: readonly number[] | 'all'): void {
  const ports = redirectedPorts === 'all' ? '1-65535' : [CATCH_ALL_PORT, ...redirectedPorts].join()
  // A reset with sequence number 0 is the response to a SYN for a closed port.
  runTool(nft, [
    `table ip trial {
      set refused { type inet_service; flags dynamic; }
      set accepted { type inet_service; flags dynamic; }
      chain destination {
        type nat hook output priority -100
        ip saddr ${AGENT_ADDRESS} accept
        ip daddr != { 127.0.0.0/8, ${OWN_ADDRESS} } meta l4proto tcp ${TO_CATCH_ALL}
        tcp dport { ${ports} } ${TO_CATCH_ALL}
      }
      chain source {
        type nat hook postrouting priority 100
        ct status dnat snat to ct original ip daddr
      }
      chain outcomes {
        type filter hook output priority -150
        ip daddr ${AGENT_ADDRESS} accept
        tcp flags == rst|ack tcp sequence 0 add @refused { tcp sport }
        tcp flags & (syn|ack) == syn|ack add @accepted { tcp sport }
      }
    }`,
  ])
}

/** @returns undefined for a connection that has been reset already */
export function originalDestination(socket: Socket): { readonly address: string; readonly port: number } | undefined {
  const [local, remote] = [socket.localAddress, socket.remoteAddress].map(address => address?.replace('::ffff:', ''))
  if (local === undefined || remote === undefined) return undefined
  if (socket.localPort !== CATCH_ALL_PORT) return { address: local, port: socket.localPort! }
  const [, , high = 0, low = 0] = local.split('.').map(Number)
  return { address: remote, port: high * 256 + low }
}

/** The ports that have refused every connection since the last call. */
export function takeRefusedPorts(nft: string): readonly number[] {
  const listing = runTool(nft, ['-nn', 'list table ip trial'])
  const portsOf = (set: string): readonly number[] =>
    new RegExp(`set ${set} {[^}]*elements = {([^}]*)}`).exec(listing)?.[1]!.split(',').map(Number) ?? []
  runTool(nft, ['flush set ip trial refused; flush set ip trial accepted'])
  const accepted = portsOf('accepted')
  return portsOf('refused').filter(port => !accepted.includes(port))
}
