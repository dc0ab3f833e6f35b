/** The gate between a library's process and the simulated cluster. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { LibraryCluster } from '../../../../src/campaign/subjects/client/live/library-cluster.ts'
import { programsOf } from '../../../../src/campaign/subjects/client/live/library-plan.ts'

/** Length, API key 8, version 2 and the correlation id. All other fields are empty or zero. */
const OFFSET_COMMIT = Uint8Array.of(0, 0, 0, 30, 0, 8, 0, 2, 0, 0, 0, 1, ...new Uint8Array(22))

it('holds a commit until the lines that were printed before it have been read', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const output = connect({ port: (server.address() as AddressInfo).port, host: '127.0.0.1', noDelay: true })
  const [[reader]] = (await Promise.all([once(server, 'connection'), once(output, 'connect')])) as [[Socket], unknown]
  onTestFinished(() => {
    for (const socket of [output, reader]) socket.destroy()
    server.close()
  })
  const lines: string[] = []
  reader.on('data', chunk => lines.push(String(chunk)))
  // Like a request, this line arrives in the phase of the event loop that reads sockets.
  output.write('started')
  await once(reader, 'data')

  const cluster = new LibraryCluster(programsOf({ consumer: ['consumer'] }))
  output.write('record')
  await cluster.gate({ host: 'consumer-1', protocol: 'kafka', peer: 'broker-1' }, () => {}).request(OFFSET_COMMIT)
  expect([...cluster.points.keys()]).toEqual(['before OffsetCommit'])
  expect(lines).toEqual(['started', 'record'])
})
