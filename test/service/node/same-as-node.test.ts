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
}

const PROGRAM = `
const { once } = require('node:events')
const sleep = ms => new Promise(done => setTimeout(done, ms))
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
