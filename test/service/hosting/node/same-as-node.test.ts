/** Small programs write the same lines in Node itself and in the simulation. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { folder, trial } from './programs.ts'

/** Each program calls `see` with what it finds out. It ends when its promise does. */
const CASES: Readonly<Record<string, string>> = {
  'timers that are cleared by their numbers': `
    const timers = ['a', 'b', 'c'].map(name => setTimeout(() => see(name), 10))
    clearTimeout(timers.map(Number)[1])
    await sleep(30)`,
  'refresh after the timer was cleared, and after it has fired': `
    const [cleared, fired] = ['cleared', 'fired'].map(name => setTimeout(() => see(name), 5))
    clearTimeout(cleared)
    await sleep(20)
    cleared.refresh(); fired.refresh()
    await sleep(20)`,
  'a timeout of a socket that receives': `
    const net = require('net')
    const server = net.createServer(async socket => {
      for (let i = 0; i < 4; i++) { await sleep(100); socket.write('x') }
      socket.end()
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const socket = net.connect(server.address().port, '127.0.0.1').resume()
    socket.setTimeout(300, () => see('timeout'))
    await once(socket, 'close')
    server.close()
    see('closed')`,
  'a loop that waits for the next milliseconds': `
    const { performance } = require('perf_hooks')
    const clocks = { date: Date.now, performance: () => performance.now(), hrtime: () => Number(process.hrtime.bigint()) / 1e6 }
    for (const [name, now] of Object.entries(clocks)) {
      const start = now()
      while (now() < start + 20);
      see(name)
    }
    const before = Date.now()
    await sleep(5)
    see(Date.now() >= before)`,
  'instances of subclasses': `
    const net = require('net')
    for (const [Class, ...given] of [[Date], [Event, 'x'], [net.Socket], [net.Server]]) {
      class Own extends Class {}
      const [one, own] = [new Class(...given), new Own(...given)]
      see(one instanceof Class, own instanceof Class, own instanceof Own, one instanceof Own)
    }`,
  'promisified functions with several values': `
    const { promisify } = require('util')
    const { lookup, lookupService } = require('dns')
    see(Object.keys(await promisify(require('crypto').generateKeyPair)('ed25519', {})))
    see(JSON.stringify(await promisify(lookup)('127.0.0.1')), JSON.stringify(await promisify(lookup)('127.0.0.1', { all: true })))
    see(Object.keys(await promisify(lookupService)('127.0.0.1', 80)))`,
  'classes that inherit in the old style': `
    const [util, zlib, http] = ['util', 'zlib', 'http'].map(name => require(name))
    function Inflate(options) { zlib.Inflate.call(this, options); this.own = 'own' }
    util.inherits(Inflate, zlib.Inflate)
    const inflate = new Inflate({ chunkSize: 64 })
    inflate.on('data', function (piece) { see(piece.length, this === inflate, this.own) })
    inflate.end(zlib.deflateSync(Buffer.alloc(100)))
    await once(inflate, 'end')
    const broken = new Inflate()
    broken.end('no data')
    await once(broken, 'error').then(([error]) => see(error.code))
    function Agent() { http.Agent.call(this, { maxSockets: 3 }) }
    util.inherits(Agent, http.Agent)
    see(new Agent().maxSockets, new Agent() instanceof http.Agent, http.Agent({ maxSockets: 4 }).maxSockets)`,
  'a signal by its number': `
    process.once('SIGTERM', signal => see(signal))
    process.kill(process.pid, 15)
    await sleep(20)`,
  'fetch with a dispatcher that is undefined': `
    const server = require('http').createServer((_, response) => response.end('hello')).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const response = await fetch('http://127.0.0.1:' + server.address().port, { dispatcher: undefined })
    see(await response.text())
    server.close()`,
  'a short timer after a chain': `
    for (let i = 0; i < 15; i++) await sleep(1)
    setTimeout(see, 1, 'short'); setTimeout(see, 20, 'long')
    await sleep(30)`,
  'this of timers, their disposal, and a missing callback': `
    setInterval(function () { see('once'); clearInterval(this) }, 2)
    setImmediate(function () { see(this.hasRef !== undefined) })[Symbol.dispose]()
    setTimeout(see, 1, 'disposed')[Symbol.dispose]()
    try { setTimeout(undefined) } catch ({ code, message }) { see(code, message) }
    await sleep(20)`,
  'the iterator of an interval, and aborted sleeps': `
    const timers = require('timers/promises'), control = new AbortController(), { signal } = control
    const sleeping = timers.setTimeout(9000, 0, { signal }).catch(error => see(error.code, error.cause))
    const ticks = timers.setInterval(5, 'tick', { signal })
    await ticks.next(); await sleep(50)
    see(await Promise.race([ticks.next().then(({ value }) => value), timers.setImmediate('late')]))
    control.abort('why')
    await sleeping
    try { for await (const _ of ticks); } catch (error) { see(error.name, error.cause) }`,
  'a peer that closes during fetch': `
    for (const sent of ['', 'HTTP/1.1 200 OK\\r\\ncontent-length: 9\\r\\n\\r\\nab']) {
      const [server, port] = await listening(require('net').createServer(c => c.once('data', () => c.end(sent))))
      await fetch('http://127.0.0.1:' + port).then(response => response.text())
        .catch(({ message, cause }) => see(message, cause.name, cause.code, cause.message))
      server.close()
    }`,
  'a reset': `
    const net = require('net')
    const [server, port] = await listening(net.createServer(c => c.once('data', () => c.resetAndDestroy())))
    const socket = net.connect(port, '127.0.0.1').on('error', ({ code }) => see(code)).resume()
    socket.write('a')
    await new Promise(done => socket.on('close', done))
    server.close()`,
  'back pressure': `
    const net = require('net')
    const [server, port] = await listening(net.createServer())
    const socket = net.connect(port, '127.0.0.1'), [peer] = await once(server, 'connection')
    let bytes = 0
    socket.end(Buffer.alloc(32e6), () => see('written'))
    await sleep(100)
    see('reads')
    await Promise.all([once(peer.on('data', ({ length }) => bytes += length), 'end'), once(socket.resume(), 'close')])
    see(bytes)
    server.close()`,
  'timeouts for headers and for requests': `
    const body = 'POST / HTTP/1.1\\r\\nhost: a\\r\\ncontent-length: 9\\r\\n\\r\\nab'
    for (const [sent, requestTimeout] of [['GET / HT', 60000], [body, 80]]) {
      const options = { headersTimeout: 40, requestTimeout, connectionsCheckingInterval: 10 }
      const [server, port] = await listening(require('http').createServer(options, () => {}))
      const socket = require('net').connect(port, '127.0.0.1')
      socket.write(sent)
      see(String(await once(socket, 'data')).slice(0, 12))
      socket.destroy()
      server.close()
    }`,
  'a rejection with a text, and one that is handled late': `
    Promise.reject('text')
    const [error, origin] = await once(process, 'uncaughtException')
    see(error.code, error.message, origin)
    const late = Promise.reject(1)
    await once(process, 'unhandledRejection')
    setTimeout(() => late.catch(() => {}), 1)
    see((await once(process, 'rejectionHandled'))[0] === late)
    try { process.exitCode = 'x' } catch ({ code }) { see(code) }`,
}

const PROGRAM = `
const { once } = require('node:events')
const sleep = ms => new Promise(done => setTimeout(done, ms))
const listening = async server => (await once(server.listen(0, '127.0.0.1'), 'listening'), [server, server.address().port])
const run = async (name, code) => {
  const seen = []
  await code((...all) => seen.push(...all.map(String))).catch(error => seen.push(String(error)))
  console.log(name + ': ' + seen.join(', '))
}
;(async () => {
${Object.entries(CASES)
  .map(([name, code]) => `  await run(${JSON.stringify(name)}, async see => {${code}\n  })`)
  .join('\n')}
})()
`

it('does as Node does', async () => {
  const file = join(folder, 'same-as-node.cjs')
  writeFileSync(file, PROGRAM)
  const real = await promisify(execFile)(process.execPath, [file], { timeout: 20_000 })
  const { lines, run } = trial({ alone: PROGRAM })
  await run()
  expect(lines['alone']).toEqual(real.stdout.trimEnd().split('\n'))
  expect(lines['alone']).toHaveLength(Object.keys(CASES).length)
})
