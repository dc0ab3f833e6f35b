/** The same program runs over real sockets on loopback, which this test opens itself, and in the simulation. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { folder, trial } from './programs.ts'

const CASES: Readonly<Record<string, readonly [options: string, server: string, client: string]>> = {
  'the client ends': ['{}', 'socket => {}', 'socket => socket.end("hello")'],
  'the client ends later': [
    '{}',
    'socket => socket.write("hello")',
    'socket => socket.once("data", () => socket.end("bye"))',
  ],
  'the server ends': ['{}', 'socket => socket.end("hello")', 'socket => {}'],
  'the server destroys': ['{}', 'socket => socket.destroy()', 'socket => {}'],
  'the client destroys': [
    '{}',
    'socket => {}',
    'socket => socket.on("connect", () => setTimeout(() => socket.destroy(), 50))',
  ],
  'half open, answered after the end': [
    '{ allowHalfOpen: true }',
    'socket => socket.on("end", () => setTimeout(() => socket.end("answer"), 50))',
    'socket => socket.end("question")',
  ],
  'a write after the end of the other side': [
    '{}',
    'socket => socket.end()',
    'socket => socket.on("end", () => socket.write("too late"))',
  ],
  'an error of its own': [
    '{}',
    'socket => {}',
    'socket => socket.on("connect", () => setTimeout(() => socket.destroy(new Error("own")), 50))',
  ],
  'paused until after the end': [
    '{}',
    'socket => socket.end("hello")',
    'socket => { socket.pause(); setTimeout(() => socket.resume(), 100) }',
  ],
  'a timeout': ['{}', 'socket => {}', 'socket => { socket.setTimeout(50); socket.on("timeout", () => socket.end()) }'],
  'end without a write, twice': ['{}', 'socket => {}', 'socket => { socket.end(); socket.end() }'],
}

/** Logs the events of both ends, case by case. */
const PROGRAM = `
const net = require('node:net')
const EVENTS = ['connect', 'ready', 'data', 'end', 'finish', 'timeout', 'error', 'close']
const run = (name, options, serve, use) => new Promise(done => {
  const log = { client: [], server: [] }
  const note = (side, socket) => {
    for (const event of EVENTS)
      socket.on(event, value => log[side].push(value === undefined ? event : event + ' ' + (value.code ?? value)))
    return socket
  }
  const server = net.createServer(options, socket => serve(note('server', socket)))
  const finish = () => {
    console.log(name + ': client ' + log.client.join(', ') + '; server ' + log.server.join(', '))
    done()
  }
  // Which end closes first depends on the machine.
  server.on('close', () => setTimeout(finish, 50))
  server.listen(0, '127.0.0.1', () => {
    const socket = note('client', net.connect({ ...options, port: server.address().port, host: '127.0.0.1' }))
    use(socket)
    socket.on('close', () => server.close())
  })
})
;(async () => {
${Object.entries(CASES)
  .map(([name, given]) => `  await run(${JSON.stringify(name)}, ${given.join(', ')})`)
  .join('\n')}
})()
`

it('gives sockets the events of Node, in its order', async () => {
  const file = join(folder, 'sockets.cjs')
  writeFileSync(file, PROGRAM)
  const real = await promisify(execFile)(process.execPath, [file], { timeout: 20_000 })
  const { lines, run, end } = trial({ alone: PROGRAM })
  await run()
  expect(lines['alone']).toEqual(real.stdout.trimEnd().split('\n'))
  expect(lines['alone']).toHaveLength(Object.keys(CASES).length)
  expect(end('alone')).toBe('exit code 0')
})

it('refuses a port that is in use, and frees it when its server closes', async () => {
  const { lines, run } = trial({
    alone: `
const net = require('net')
const first = net.createServer().listen(80, () => {
  const second = net.createServer().on('error', error => {
    print(error.code, error.syscall, error.port)
    first.close(() => second.listen(80, () => { print('free'); second.close() }))
  })
  second.listen(80)
})`,
  })
  await run()
  expect(lines['alone']).toEqual(['EADDRINUSE listen 80', 'free'])
})

it('sends the bytes that a buffer held when they were written', async () => {
  const program = (host: string) => `
const bytes = Buffer.from('first')
const socket = require('net').connect(80, '${host}', () => { socket.write(bytes); bytes.fill('x') })
socket.on('error', () => {}); setTimeout(() => socket.destroy(), 1000)`
  const server = `require('net').createServer(socket => socket.on('data', data => { print(String(data)); process.exit() })).listen(80)`
  const { lines, run } = trial({ server, client: program('server') })
  await run()
  expect(lines['server']).toEqual(['first'])
})
