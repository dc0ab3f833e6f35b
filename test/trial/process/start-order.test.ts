/** Tests when the further instances of a program may start, while its first instance may be migrating a database. */

import { expect, it } from 'vitest'
import { msToUs } from '../../../src/base/time.ts'
import { LiveCluster } from '../../../src/trial/process/live-cluster.ts'
import { type FirstInstance, mayMigrate, StartOrder } from '../../../src/trial/process/start-order.ts'
import { Masks } from '../../../src/service/hosting/secrets/masks.ts'

/** Returns the time at which the further instances start, if the first one sends a statement every 100 ms. */
function releasedAtMs(first: Partial<FirstInstance>, statementAt: (ms: number) => string | undefined): number {
  const order = new StartOrder(ms => ms)
  for (let ms = 0; ; ms += 100) {
    const statement = statementAt(ms)
    if (statement !== undefined) order.noteStatement(Buffer.from(statement), msToUs(ms))
    if (order.update({ isReady: false, lastActivityAt: 0, exitCount: 0, ...first }, msToUs(ms))) return ms
  }
}

const migration = (ms: number): string => (ms <= 2_000 ? `create table t${'x'.repeat(ms / 100 + 3)}` : `select ${ms}`)

it('further instances wait for a migration, but not for the polling after it', () => {
  expect(releasedAtMs({ isReady: true }, migration)).toBe(2_600)
  expect(releasedAtMs({}, migration)).toBe(7_100)
})

it('further instances start at once if the first one is ready without a statement, or cannot start', () => {
  expect([releasedAtMs({ isReady: true }, () => undefined), releasedAtMs({ exitCount: 2 }, migration)]).toEqual([0, 0])
})

it('the first instance starts at once, and the second when the first one reads its topics', () => {
  const first = { program: undefined, ready: undefined, ports: [], startsAfter: undefined as string | undefined }
  const readiness = new Map([
    ['a', first],
    ['b', { ...first, startsAfter: 'a' }],
  ])
  const cluster = new LiveCluster(readiness, new Masks([]))
  expect([cluster.mayStart('a'), cluster.mayStart('b')]).toEqual([true, false])
  cluster.instances.get('a')!.isReading = true
  expect(cluster.mayStart('b')).toBe(true)
})

it.each([
  ['./schema.sql', 'select created_at from bills for update', false],
  ['./schema.sql', 'Q\0\0\0Aalter table bills add column cents int', true],
  ['./schema.sql', 'INSERT INTO stock VALUES (1)', true],
  [[], 'select 1', true],
])('a service with the migrations %j that sends %j at its start may migrate: %s', (migrations, statement, expected) => {
  const order = new StartOrder(ms => ms)
  order.noteStatement(Buffer.from(statement), 0, statement.startsWith('INSERT'))
  order.update({ isReady: true, lastActivityAt: 0, exitCount: 0 }, msToUs(1_000))
  expect(mayMigrate({ name: 'a', postgres: { migrations } } as never, order.isReadOnly)).toBe(expected)
})
