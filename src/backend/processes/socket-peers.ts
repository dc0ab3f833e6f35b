/** Finds out who has the other end of a TCP connection on this machine, from the socket tables of Linux. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket, SocketAddress } from 'node:net'
import { endianness } from 'node:os'
import { socketTable } from './listening-sockets.ts'

interface Peer {
  readonly user: number
  readonly inode: string
}

type Ends = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>

/** Each table is tried three times, because a read is not atomic and may skip a row if other sockets close. */
const READS = ['tcp', 'tcp6', 'tcp', 'tcp6', 'tcp', 'tcp6']

/** @returns undefined if the peer has closed its socket, or the system does not list it */
export function peerOf({ localAddress, localPort, remoteAddress, remotePort }: Ends): Peer | undefined {
  if (remotePort === undefined) return undefined
  for (const table of READS)
    for (const line of socketTable(table)) {
      const [, from = '', to = '', , , , , user, , inode] = line.trim().split(/ +/)
      // The ports alone do not identify it: another user may have the same port at another address of loopback.
      if (!isEnd(from, remoteAddress, remotePort) || !isEnd(to, localAddress, localPort)) continue
      // A closed socket has no inode, and may be listed as root's whoever has opened it.
      return inode === '0' ? undefined : { user: Number(user), inode: inode! }
    }
  return undefined
}

/** @param listed such as `0100007F:1538`, where each 32-bit word of the address is in host byte order */
function isEnd(listed: string, address: string | undefined, port: number | undefined): boolean {
  if (Number.parseInt(listed.slice(-4), 16) !== port) return false
  const bytes = Buffer.from(listed.slice(0, -5), 'hex')
  if (endianness() === 'LE') bytes.swap32()
  if (bytes.length === 4) return bytes.join('.') === address
  const groups = bytes.toString('hex').match(/.{4}/g)!.join(':')
  // The JVM reaches IPv4 addresses through sockets for IPv6.
  return [address, `::ffff:${address}`].includes(new SocketAddress({ address: groups, family: 'ipv6' }).address)
}

let isListed: Promise<boolean> | undefined

/** Whether `peerOf` works here. It is tested with a connection, as an emulated Linux may leave the tables empty. */
export const knowsPeers = async (): Promise<boolean> => process.platform === 'linux' && (isListed ??= listsOwnSocket())

async function listsOwnSocket(): Promise<boolean> {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address, port } = server.address() as AddressInfo
  const client = connect(port, address)
  server.on('connection', socket =>
    socket
      .on('error', () => {})
      .unref()
      .resume(),
  )
  try {
    await once(client, 'connect')
    // The ends are taken from the client, since another user may have connected first.
    const ends = { localAddress: address, localPort: port, remoteAddress: address, remotePort: client.localPort }
    return peerOf(ends)?.user === process.geteuid!()
  } finally {
    client.destroy()
    server.close()
  }
}
