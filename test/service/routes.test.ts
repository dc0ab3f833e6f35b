import { expect, it } from 'vitest'
import { HostNames } from '../../src/service/definition/programs.ts'
import { localApiPorts, routeOf } from '../../src/service/hosting/routes.ts'

it('leads the usual ports of PostgreSQL to the database, and leaves other ports to the machine', () => {
  const places = { node: 'client-3', programs: new HostNames([]), brokers: ['broker-1'] }
  for (const port of [5432, 5433, 6432, 54_322])
    expect(routeOf('localhost', port, places)).toEqual({ host: 'postgres', port: 5432 })
  expect(routeOf('localhost', 3000, places)).toEqual({ host: 'client-3', port: 3000 })
})

it('takes the usual ports also at hosts that have the names of those of the trial', () => {
  const places = { node: 'client-3', programs: new HostNames([]), brokers: ['broker-1', 'broker-2'] }
  expect(routeOf('postgres', 6432, places)).toEqual({ host: 'postgres', port: 5432 })
  expect(routeOf('broker-2', 29_092, places)).toEqual({ host: 'broker-2', port: 9092 })
  expect(routeOf('client-4', 5433, places)).toEqual({ host: 'client-4', port: 5433 })
})

it('takes the local HTTP URLs of variables for APIs, except at the port of the program', () => {
  const environment = {
    PAY: 'http://user:word@localhost:8081/v1',
    MIRRORS: 'https://127.0.0.1,http://[::1]:4001',
    SELF: 'http://localhost:3000',
    PORT: '3000',
    OTHERS: 'http://localhost.example:4002 redis://localhost:4003 http://localhost:{port}',
  }
  expect([...localApiPorts(environment)]).toEqual([8081, 443, 4001])
})
