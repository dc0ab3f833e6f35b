/** Tests how `trial init` finds routes, their bodies, and the program that replies to a service. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import type { LearnedService } from '../../src/init/learn-service.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { findResponders } from '../../src/init/requests/responders.ts'
import { Routers } from '../../src/init/requests/routers.ts'
import { findServices } from '../../src/init/project/survey.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { removeFolders, sharedProcess } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, installed, observed, program } from './projects.ts'

afterAll(removeFolders)
const trial = sharedProcess()

it('learns the route, port and body of a plain server, and tells the story of its lost request', LONG, async () => {
  const source = readFileSync(new URL('../service/programs/tickets.cjs', import.meta.url), 'utf8')
  const main = source
    .replace(/const pool = .*|async function consume[^]*?\n}|if \(BOOKINGS\).*/g, '')
    .replace("MODE ?? 'awaited'", "'hasty'")
  const cwd = installed({ 'main.js': main })
  expect((await trial(cwd, 'init')).code).toBe(0)
  expect(configIn(cwd)).toMatch(/requests: \[ ?{ path: '\/tickets', port: 8080, body: id => \({ ticketId: .*, seat: /)
  expect(configIn(cwd)).not.toContain('feeds:')
  const { code, stdout } = await trial(
    cwd,
    'run',
    '--seed',
    'a',
    '--seeds',
    '8',
    '--jobs',
    '1',
    '--no-shrink',
    '-x',
    '1',
  )
  const line = main.split('\n').findIndex(text => text.includes('writeHead(202)')) + 1
  expect(stdout).toMatch(new RegExp(`> \\d+\\. \\S+ gets request \\d+.* responds with 202.*main.js:${line}`))
  expect(stdout).toContain('response-before-write')
  expect(code).toBe(1)
})

it("joins the paths of Express's nested routers", () => {
  const routers = new Routers()
  const pay = { route: { methods: { post: true } } }
  const orders = { handle: { stack: [pay] } }
  routers.layers.set(pay, '/:id/pay').set(orders, '/orders/')
  routers.layers.set({ handle: { stack: [orders] } }, ['/v1', '/v2'])
  expect(routers.routes).toEqual(['/v1', '/v2'].map(start => ({ method: 'POST', path: `${start}/orders/:id/pay` })))
})

it.each([
  ['4', (stack: object[]) => ({ set() {}, lazyrouter() {}, _router: { stack } })],
  ['5', (stack: object[]) => ({ set() {}, router: { stack } })],
])('finds the routes of an application that is mounted in another of Express %s', (_, application) => {
  const routers = new Routers()
  const refund = { route: { methods: { post: true } } }
  const mount = { handle() {} }
  routers.layers.set(refund, '/refunds').set(mount, '/admin')
  routers.apps.set(mount, application([refund]))
  expect(routers.routes).toEqual([{ method: 'POST', path: '/admin/refunds' }])
})

it('joins the prefixes of koa-mount', () => {
  const routers = new Routers()
  const mount = routers.followKoaMount(() => () => {})
  const router = { stack: [{ methods: ['POST'], path: '/refunds' }] }
  routers.koa.add(router)
  mount('/v1', { middleware: [mount('/admin', { router })] })
  expect(routers.routes).toEqual([{ method: 'POST', path: '/v1/admin/refunds' }])
})

it("asks a consumer's router for routes that the source does not spell out", LONG, async () => {
  const cwd = installed({
    'node_modules/find-my-way/index.js': `function Router() { this.routes = new Map() }
      Router.prototype.on = function on (method, path, handler) {
        this.routes.set(method + path, handler)
      }
      module.exports = () => new Router()`,
    'main.js': `const router = require('find-my-way')()
      const print = id => fetch('http://labels.example/', { method: 'PUT', body: String(id) })
      router.on('post'.toUpperCase(), ['', 'api', 'labels'].join('/'), body => print(body.labelId))
      require('node:http').createServer(async (request, response) => {
        await router.routes.get(request.method + request.url)(JSON.parse(await require('node:stream/consumers').text(request)))
        response.end()
      }).listen(3000);${program({ handler: 'await print(record.parcelId)' })}`,
  })
  const { stdout } = await trial(cwd, 'init')
  expect(configIn(cwd), stdout).toContain("path: '/api/labels'")
})

it('finds the program that replies on a topic', () => {
  const nest = (decorator: string, body = ''): string =>
    `import '@nestjs/microservices'; Transport.KAFKA; class A { @${decorator} take() { ${body} } }`
  const programs = findServices(
    projectOf({
      'package.json': '{}',
      'apps/carts/main.ts': nest("EventPattern('carts')"),
      'apps/audit/main.ts': nest("MessagePattern('audit')", "log('price')"),
      'apps/prices/main.ts': nest("MessagePattern('price')"),
    }),
  )
  const topics = { ...noRequestedTopics(), reads: new Set(['carts', 'price.reply']) }
  const known = { service: programs.find(({ name }) => name === 'carts'), observed: observed({ topics }) }
  expect(findResponders(known as LearnedService, programs).map(({ name }) => name)).toEqual(['prices'])
})

const ROOMS = `
  const { z } = require('zod')
  const db = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })
  const Event = z.discriminatedUnion('type', [z.object({ type: z.literal('Paid'), eventId: z.uuid() })])
  function decode(record) {
    try { return Event.parse(record) } catch { return undefined }
  }
  require('node:http').createServer(async (request, response) => {
    const { bookingId } = JSON.parse(await require('node:stream/consumers').text(request))
    if (request.method !== 'POST') response.statusCode = 405
    else if (request.url === '/refunds') response.statusCode = 401
    else if (request.url === '/search') await db.query('SELECT 1')
    else if (request.url !== '/bookings') response.statusCode = 404
    else if (!bookingId) response.statusCode = 400
    else await db.query('INSERT INTO bookings VALUES ($1) ON CONFLICT DO NOTHING', [bookingId])
    response.end()
  }).listen(3000)`

it('takes a route beside a consumer with a zod schema, and names the route that it leaves out', LONG, async () => {
  const handler = `const event = decode(record)
    if (event) await db.query('INSERT INTO payments VALUES ($1) ON CONFLICT DO NOTHING', [event.eventId])`
  const cwd = installed({
    'main.js': `${ROOMS};${program({ handler })}`,
    'schema.sql': 'CREATE TABLE bookings (id text PRIMARY KEY); CREATE TABLE payments (id text PRIMARY KEY);',
  })
  symlinkSync(fileURLToPath(new URL('../../node_modules/zod', import.meta.url)), join(cwd, 'node_modules/zod'))
  const { code, stdout } = await trial(cwd, 'init')
  expect(configIn(cwd), stdout).toMatch(/feeds: .*type: 'Paid', eventId: uuidOf.*requests: .*'\/bookings'/)
  expect(stdout.match(/left out +POST \S+/g)).toEqual([expect.stringContaining('/refunds')])
  expect([code, stdout.includes('/search')]).toEqual([2, false])
})
