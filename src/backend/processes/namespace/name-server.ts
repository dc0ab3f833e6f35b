/** The DNS server of a namespace. Each name gets an address of its own, so a connection shows which name it is for. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import dns from 'dns-packet'

const NXDOMAIN = 3
const TTL_SECONDS = 5
/** 198.18.0.x is kept for the namespace itself. */
const FIRST_NUMBER = 256
const NUMBERS = 2 ** 16 - FIRST_NUMBER

export class NameServer {
  /** The names that have been looked up since the agent last cleared this set. */
  readonly asked = new Set<string>()
  /** The host name of the namespace. Programs listen at its address, so that must be a local one. */
  ownName: string | undefined = undefined
  private readonly addresses = new Map<string, string>()
  private readonly names = new Map<string, string>()

  async listen(): Promise<void> {
    const socket = createSocket('udp4', (query, { port, address }) => {
      try {
        socket.send(this.responseTo(query), port, address, () => {})
      } catch {
        // Like any DNS server, it ignores a malformed query.
      }
    })
    await once(socket.bind(53, '127.0.0.1'), 'listening')
  }

  nameOf(address: string): string | undefined {
    return this.names.get(address)
  }

  private responseTo(query: Buffer): Buffer {
    const { id, questions = [] } = dns.decode(query)
    // Such a name never exists (RFC 6761).
    const exists = !questions.some(({ name }) => /\.invalid$/i.test(name))
    const answers = questions
      .filter(({ type }) => exists && type === 'A')
      .map(({ name }) => ({ type: 'A', name, ttl: TTL_SECONDS, data: this.addressOf(name.toLowerCase()) }) as const)
    const flags = dns.AUTHORITATIVE_ANSWER | dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE
    return dns.encode({ type: 'response', id, flags: exists ? flags : flags | NXDOMAIN, questions, answers })
  }

  private addressOf(name: string): string {
    if (name === this.ownName) return '127.0.0.1'
    this.asked.add(name)
    const number = FIRST_NUMBER + (this.addresses.size % NUMBERS)
    const address = this.addresses.get(name) ?? `198.18.${number >> 8}.${number & 255}`
    this.addresses.set(name, address)
    this.names.set(address, name)
    return address
  }
}
