/** Who is admitted at the port of a database, and the warning where the system cannot tell. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { peerOf } from '../../../../src/backend/processes/socket-peers.ts'
import { accessWarnings, admitUser } from '../../../../src/service/hosting/process/network/database-access.ts'

async function accepted(open: (port: number) => unknown, address = '127.0.0.1'): Promise<Socket> {
  const server = createServer()
  await once(server.listen(0, address), 'listening')
  open((server.address() as AddressInfo).port)
  const [socket] = (await once(server, 'connection')) as [Socket]
  server.close()
  onTestFinished(() => void socket.destroy())
  return socket
}

const hasIpv6 = networkInterfaces()['lo']?.some(({ address }) => address === '::1') === true

describe.skipIf(process.platform !== 'linux')('on Linux', () => {
  it.for([
    ['127.0.0.1', '127.0.0.1'],
    ['127.0.0.2', '127.0.0.2'],
    ['::ffff:127.0.0.1', '127.0.0.1'],
    ['::1', '::1'],
  ] as const)('the user of the trial is admitted at %s', async ([host, address], { skip }) => {
    skip(host.includes(':') && !hasIpv6)
    const socket = await accepted(port => connect(port, host), address)
    expect(admitUser(socket, new Set(), () => {})).toBe(true)
  })

  it('a client with the same port at another address is another client', async () => {
    const { localAddress, localPort, remotePort } = await accepted(port => connect(port, '127.0.0.1'))
    const userAt = (remoteAddress: string) =>
      peerOf({ localAddress, localPort, remotePort, remoteAddress } as Socket)?.user
    expect(['127.0.0.1', '127.0.0.3'].map(userAt)).toEqual([process.geteuid!(), undefined])
  })

  it.each([
    ['PING', ['unknown']],
    ['', []],
  ])('a client that has sent %j and closed is not taken for root', async (text, expected) => {
    const socket = await accepted(port =>
      execFileSync(process.execPath, ['-e', `net.connect(${port}, '127.0.0.1').end('${text}', () => process.exit())`]),
    )
    const refused: unknown[] = []
    expect(admitUser(socket, new Set(), user => refused.push(user))).toBe(false)
    await once(socket, 'close')
    expect(refused).toEqual(expected)
  })

  it.skipIf(process.getuid?.() !== 0)('another user is admitted only if the service runs as that user', async () => {
    const groups = new Set<number>()
    const refused = [] as unknown[]
    const socket = await accepted(port => {
      const script = `process.setuid(54321); net.connect(${port}, '127.0.0.1').resume()`
      groups.add(spawn(process.execPath, ['-e', script], { detached: true, stdio: 'ignore' }).pid!)
    })
    const admitted = [groups, new Set<number>()].map(own => admitUser(socket, own, user => refused.push(user)))
    expect({ admitted, refused }).toEqual({ admitted: [true, false], refused: [54_321] })
  })

  it('there is no warning', async () => {
    expect(await accessWarnings({ name: 'a', feeds: [], redis: true })).toEqual([])
  })
})

it('on macOS there is a warning if the definition has a database', async () => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin')
  onTestFinished(() => platform.mockRestore())
  expect(await accessWarnings({ name: 'a', feeds: [], redis: true })).toEqual([expect.stringContaining('Redis')])
  expect(await accessWarnings({ name: 'a', feeds: [] })).toEqual([])
})
