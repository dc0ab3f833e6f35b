/** What a process reaches from its network namespace. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, ListenOptions } from 'node:net'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { RefusedConnection } from '../../../../src/plan/sweep/sweep.ts'
import type { ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { requireNamespaces } from './decoys.ts'
import { type Session, withSession } from './session.ts'

afterAll(removeFolders)

const WAIT = { timeout: 60_000, interval: 10 }
/** `get` prints the status of a call, and `send` the response to some bytes, or else the code of the error. */
const PRELUDE = `
  const get = url => fetch(url).then(got => got.status, error => error.cause.code).then(console.log)
  const send = (address, bytes) => new Promise(done => {
    net.connect(address).on('data', got => done(got + '')).on('error', error => done(error.code)).write(bytes)
  }).then(console.log)`
const node = (code: string): string[] => [process.execPath, '-e', `${PRELUDE};(async () => { ${code} })()`]

/** Starts the other programs, each of which prints one line when it is ready, and then runs the code to its end. */
async function run(code: string, more: Partial<ServiceDefinition> = {}) {
  const outcome = { lines: [] as string[], urls: [] as string[], refused: [] as readonly RefusedConnection[] }
  const use = async ({ hosts: [main, ...others], lines, calls, start }: Session): Promise<void> => {
    others.forEach(start)
    await vi.waitUntil(() => lines.length >= others.length, WAIT)
    start(main!)
    await vi.waitUntil(() => lines.some(line => line.startsWith('ended')), WAIT)
    Object.assign(outcome, { lines: lines.slice(others.length, -1), urls: calls.map(({ url }) => url) })
  }
  const definition = { command: node(`${code}; process.exit()`), instances: 1, isolate: true, ...more }
  await withSession(definition, use, { closed: ({ refused }) => void (outcome.refused = refused) })
  return outcome
}

async function realServer(address: ListenOptions = { host: '127.0.0.1', port: 0 }) {
  const connected = vi.fn()
  const server = createServer((_, response) => response.writeHead(418).end()).on('connection', connected)
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(address), 'listening')
  return { connected, port: (server.address() as AddressInfo).port }
}

describe.skipIf(process.platform !== 'linux')('an isolated process', LONG, () => {
  beforeAll(requireNamespaces)

  it('reaches the trial at any name and port, also at a port on which it listens itself', async () => {
    const urls = ['http://pay.test:8080/a', 'https://bank.test/b', 'http://alerts.test:9093/c']
    const outcome = await run(`http.createServer((_, response) => response.end()).listen(8080)
      for (const url of ${JSON.stringify(urls)}) await get(url)
      await get('http://localhost:8080')
      // kafkajs sets a negative timeout, of which newer versions of Node warn.
      process.removeAllListeners('warning')
      const admin = new (require('kafkajs').Kafka)({ brokers: ['bus.test:7777'] }).admin()
      console.log((await admin.listTopics()).includes('orders'))`)
    expect(outcome).toEqual({ lines: ['201', '201', '201', '200', 'true'], urls, refused: [] })
  })

  it(
    'reaches no port and no Unix socket of this machine, and its refused connections are reported',
    GUARD,
    async () => {
      const path = join(emptyFolder(), 'a server')
      const tcp = await realServer()
      const unix = await realServer({ path })
      const { lines, refused } = await run(`await get('http://127.0.0.1:${tcp.port}')
      await send(${JSON.stringify(path)}, 'GET / HTTP/1.0\\r\\n\\r\\n')
      await send({ host: 'queue.test', port: 5673 }, 'AMQP\\0\\0\\x09\\x01')`)
      expect(lines).toEqual(['ECONNREFUSED', 'ECONNREFUSED', 'ECONNRESET'])
      expect([tcp.connected.mock.calls, unix.connected.mock.calls]).toEqual([[], []])
      expect(refused).toEqual([
        { host: 'queue.test', port: 5673 },
        { host: 'localhost', port: tcp.port },
      ])
    },
  )

  it(
    'reaches a server of `passThrough` directly, by variable and by proxy, but under no other name',
    GUARD,
    async () => {
      const { port } = await realServer()
      const url = `http://localhost:${port}/`
      const { lines, urls } = await run(
        `await get('${url}'); await get(process.env.REAL); await get('http://other.test:${port}/')
      await send(new URL(process.env.HTTP_PROXY).port, 'GET ${url} HTTP/1.1\\r\\nhost: localhost\\r\\n\\r\\n')`,
        { isolate: { passThrough: [`127.0.0.1:${port}`] }, env: { REAL: url } },
      )
      expect(lines.slice(0, 4)).toEqual(['418', '418', '201', expect.stringContaining(' 418 ')])
      expect(urls).toEqual([`http://other.test:${port}/`])
    },
  )

  it('reaches the instances of another program in turn, which all listen on one port', async () => {
    const command = node(`net.createServer(socket => socket.end('{instance}')).listen(80, () => console.log('up'))`)
    const ask = `await send({ host: 'prices', port: 80 }, '');`
    const { lines } = await run(ask.repeat(2), { services: { prices: { command } } })
    expect(lines).toEqual(['1', '2'])
  })

  it('has a host name of its own, which leads to itself', async () => {
    const command = node(`net.createServer(socket => socket.end(os.hostname())).listen(80, () => console.log('up'))`)
    const before = hostname()
    const { lines, refused } = await run(
      `console.log(os.hostname(), process.env.HOSTNAME)
      await events.once(net.createServer(socket => socket.end('own')).listen(81, os.hostname()), 'listening')
      await send({ host: os.hostname(), port: 81 }, '')
      for (const host of ['prices', 'prices', 'client-3']) await send({ host, port: 80 }, '')`,
      { services: { prices: { command } } },
    )
    expect(lines).toEqual(['client-1 client-1', 'own', 'client-2', 'client-3', 'client-3'])
    expect([refused, hostname()]).toEqual([[], before])
  })

  it('reaches its own HTTP server at a usual port of Kafka, and is told to use no proxy for localhost', async () => {
    const outcome = await run(`http.createServer((_, response) => response.end()).listen(9093)
      await get('http://localhost:9093')
      console.log(process.env.NO_PROXY.split(',').includes('localhost'))`)
    expect(outcome).toEqual({ lines: ['200', 'true'], urls: [], refused: [] })
  })

  it('keeps its user, its folder and its variables', async () => {
    const { lines } = await run(`console.log(process.getuid(), process.cwd(), process.env['a.b'])`, {
      env: { 'a.b': 'c' },
    })
    expect(lines).toEqual([`${process.getuid!()} ${import.meta.dirname} c`])
  })

  it('is an error of the config if its program does not exist', () =>
    withSession({ command: ['no-such-program'], instances: 1, isolate: true }, async ({ start, hosts, errors }) => {
      start(hosts[0]!)
      await vi.waitFor(() => expect(errors).toMatchObject([{ code: 'config' }]), WAIT)
    }))
})
