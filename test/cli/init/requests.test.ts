/** Tests how `trial init` finds routes, their bodies, and the program that replies to a service. */
import { readFileSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import type { LearnedService } from '../../../src/cli/init/learn-service.ts'
import { projectOf } from '../../../src/cli/init/project.ts'
import { findResponders } from '../../../src/cli/init/requests/responders.ts'
import { Routers } from '../../../src/cli/init/requests/routers.ts'
import { findServices } from '../../../src/cli/init/survey.ts'
import { noRequestedTopics } from '../../../src/service/traffic/requested-topics.ts'
import { removeFolders, sharedProcess } from '../run-cli.ts'
import { LONG } from '../../long.ts'
import { configIn, installed, observed } from './projects.ts'

afterAll(removeFolders)
const trial = sharedProcess()

it('learns the route, port and body of a plain server, and tells the story of its lost request', LONG, async () => {
  const source = readFileSync(new URL('../../service/programs/tickets.cjs', import.meta.url), 'utf8')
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
  expect(stdout).toMatch(new RegExp(`gets request (\\d+)[^]*request \\1 with 202.*main.js:${line}[^]*after the 202`))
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
