import { expect, it } from 'vitest'
import { HostNames } from '../../../workloads/services/programs.ts'
import { routeOf } from '../../../workloads/services/routes.ts'

it('leads the usual ports of PostgreSQL to the database, and leaves other ports to the machine', () => {
  const places = { node: 'client-3', programs: new HostNames([]), brokers: ['broker-1'] }
  for (const port of [5432, 5433, 6432, 54_322])
    expect(routeOf('localhost', port, places)).toEqual({ host: 'postgres', port: 5432 })
  expect(routeOf('localhost', 3000, places)).toEqual({ host: 'client-3', port: 3000 })
})
