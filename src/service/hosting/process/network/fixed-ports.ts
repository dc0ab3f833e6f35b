/**
 * Listens on ports that are hard-coded in a service, such as `localhost:9092`, when the service is not isolated. All
 * instances share these ports, so this file also finds out which process has opened a connection.
 */
import { readdirSync, readlinkSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { processesOf } from '../../../../backend/processes/process-table.ts'
import { peerOf } from '../../../../backend/processes/socket-peers.ts'

/** These error codes mean that the machine has no IPv6. */
const NO_ADDRESS = ['EADDRNOTAVAIL', 'EAFNOSUPPORT']

/** Only Linux tells which process has the other end of a connection. */
export const knowsCallers = (): boolean => process.platform === 'linux'

export class FixedPorts {
  private readonly servers: Server[] = []

  /** Listens at these addresses and at `::1`. @returns the code of the error if it cannot */
  async open(
    port: number,
    addresses: readonly string[],
    accept: (socket: Socket) => void,
  ): Promise<string | undefined> {
    for (const address of [...addresses, '::1']) {
      const server = createServer({ noDelay: true }, accept)
      const error = await new Promise<NodeJS.ErrnoException | void>(resolve =>
        server.on('error', resolve).listen(port, address, resolve),
      )
      if (error === undefined) this.servers.push(server)
      else if (address !== '::1' || !NO_ADDRESS.includes(error.code ?? '')) return error.code ?? error.message
    }
    return undefined
  }

  close(): void {
    for (const server of this.servers.splice(0)) server.close()
  }

  /** Finds the candidate whose process groups hold the other end of the connection. */
  static ownerOf<T extends { readonly groups: ReadonlySet<number> }>(
    socket: Socket,
    candidates: readonly T[],
  ): T | undefined {
    const inode = peerOf(socket)?.inode
    const has = (pid: number): boolean =>
      (attempt(() => readdirSync(`/proc/${pid}/fd`)) ?? []).some(
        fd => attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === `socket:[${inode}]`,
      )
    return candidates.find(({ groups }) => processesOf(groups).some(has))
  }
}

/** Ignores errors, because a process or its files may vanish while /proc is being read. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
