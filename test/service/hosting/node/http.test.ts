import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, it } from 'vitest'
import { output, trial } from './programs.ts'

const SERVER = `
const http = require('node:http')
const server = http.createServer((request, response) => {
  let body = ''
  request.on('data', piece => (body += piece))
  request.on('end', () => {
    print(request.method, request.url, body, request.headers.host)
    response.setHeader('x-from', 'server')
    response.end(JSON.stringify({ body, now: Date.now() }))
  })
})
server.listen(8080, () => print('listening', server.address().port))
`

it('lets services call each other by host name, with the clocks of the simulation', async () => {
  const { lines, run } = trial({
    server: SERVER,
    client: `
const http = require('http')
const request = http.request({ host: 'server', port: 8080, path: '/health', method: 'POST' }, response => {
  print(response.statusCode, response.headers['x-from'], response.headers.date)
  response.on('data', piece => print(String(piece))).on('end', () => print('end'))
})
setTimeout(() => request.end('hello'), 1000)
`,
  })
  await run()
  expect(lines['server']).toEqual(['listening 8080', 'POST /health hello server:8080'])
  expect(lines['client']).toEqual([
    '200 server Tue, 14 Nov 2023 22:13:21 GMT',
    expect.stringMatching(/^\{"body":"hello","now":17000000010\d\d\}$/),
    'end',
  ])
})

it('offers fetch between services', async () => {
  const { lines, run } = trial({
    server: SERVER,
    client: `
setTimeout(async () => {
  const response = await fetch('http://server:8080/a?b=c', { method: 'POST', body: 'hello' })
  print(response.status, response.headers.get('x-from'), (await response.json()).body)
  await fetch('http://nowhere:81/').catch(error => print(error.message, error.cause.code))
}, 100)
`,
  })
  await run()
  expect(lines['server']).toContain('POST /a?b=c hello server:8080')
  expect(lines['client']).toEqual(['200 server hello', 'fetch failed ECONNREFUSED'])
})

it('answers calls to the world outside, and keeps them', async () => {
  const { lines, calls, run } = trial(
    {
      client: `
const https = require('https')
setTimeout(async () => {
  print(await (await fetch('https://api.example.com/charges', { method: 'POST', body: '{"id":7}' })).json())
  https.get('https://api.example.com/charges?id=7', response => print(response.statusCode, response.socket.authorized))
}, 100)
`,
    },
    { answer: ({ method }) => (method === 'GET' ? { status: 404 } : {}) },
  )
  await run()
  expect(lines['client']).toEqual(['{}', '404 true'])
  expect(calls).toMatchObject([
    { url: 'https://api.example.com/charges', method: 'POST', body: '{"id":7}', host: 'client', incarnation: 0 },
    { url: 'https://api.example.com/charges?id=7', method: 'GET', body: '' },
  ])
  expect(calls[0]!.time).toBeGreaterThan(100_000)
})

it('names protocols that the world outside does not speak', async () => {
  const lines = await output(`
require('net').connect(6379, 'cache').on('error', error => print(error.message))`)
  expect(lines[0]).toContain('No program of the trial speaks Redis at cache:6379.')
  expect(lines[1]).toMatch(/^connect ECONNREFUSED 10\.\d+\.\d+\.\d+:6379$/)
})

it('never reaches a real socket, even when a program finds the classes of Node', async () => {
  let connections = 0
  const server = createServer(() => connections++).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const lines = await output(`
const { Socket } = require('net')
const real = Object.getPrototypeOf(Object.getPrototypeOf(Object.getPrototypeOf(Socket.prototype))).constructor
require('http').createServer((_, response) => response.end()).listen(80, async function () {
  await fetch('http://localhost')
  print(Object.getOwnPropertySymbols(globalThis).map(String))
  new real().on('error', error => print(error.message)).connect(${port}, '127.0.0.1')
  require('http').get({ host: 'localhost', lookup: undefined }, response => {
    print(response.statusCode)
    this.close()
  })
})`)
  server.close()
  expect(lines).toEqual(['["Symbol(Symbol.toStringTag)"]', 'the simulation offers no real sockets', '200'])
  expect(connections).toBe(0)
})

it('sends forms and blobs, the same in each run', async () => {
  const bodies = []
  for (let i = 0; i < 2; i++) {
    const { lines, calls, run } = trial({
      alone: `
(async () => {
  const form = new FormData()
  form.append('file', new File(['content'], 'x.txt'))
  print((await fetch('http://api.example.com', { method: 'POST', body: form })).status)
  print(await new Response(new Blob(['hello ', 'world'])).text())
  const { readable, writable } = new CompressionStream('gzip')
  new Response('hello').body.pipeTo(writable)
  print(String(require('zlib').gunzipSync(await new Response(readable).arrayBuffer())))
})()`,
    })
    await run()
    expect(lines['alone']).toEqual(['200', 'hello world', 'hello'])
    expect(calls[0]!.body).toContain('filename="x.txt"')
    bodies.push(calls[0]!.body)
  }
  expect(bodies[1]).toBe(bodies[0])
})

it('closes idle connections in the order in which they came', async () => {
  const lines = await output(`
const http = require('http')
const closed = []
let count = 0
const server = http.createServer((request, response) => response.end())
server.on('connection', socket => { const number = count++; socket.on('close', () => closed.push(number)) })
server.listen(80, async () => {
  const agent = new http.Agent({ keepAlive: true })
  const get = () => new Promise(done => http.get({ port: 80, agent }, response => response.resume().on('end', done)))
  await Promise.all(Array.from({ length: 20 }, get))
  setTimeout(() => { server.close(); setTimeout(() => print(closed.join(' ')), 100) }, 100)
})`)
  expect(lines).toEqual([Array.from({ length: 20 }, (_, number) => number).join(' ')])
})
