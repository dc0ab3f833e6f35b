/** Tests which orders of statements and sends `trial init` takes for the relay of an outbox. */
import { expect, it } from 'vitest'
import { relayedTopics } from '../../src/init/relayed-topics.ts'
import { FIRST_ID, idsIn } from '../../src/service/side-effects.ts'
import { classifyStatement } from '../../src/base/sql/classify.ts'
import { newServiceState } from '../service/records.ts'

const SQL: Readonly<Record<string, string>> = {
  store: `INSERT INTO events VALUES (${FIRST_ID})`,
  poll: 'SELECT * FROM events WHERE NOT sent',
  lookup: `SELECT * FROM events WHERE id = ${FIRST_ID}`,
  mark: 'UPDATE events SET sent = true WHERE serial = 1',
  delete: 'DELETE FROM events WHERE serial = 1',
}

it.each([
  ['store poll send mark poll', true],
  ['store poll send delete poll', true],
  ['poll store poll send mark', true],
  ['store send mark poll', false],
  ['store lookup send mark poll', false],
  ['store poll send mark', false],
  ['store poll send poll', false],
  ['poll send store mark poll', false],
  ['store poll sendWithoutId mark poll', true],
  ['store poll sendWithoutId mark poll store sendWithoutId mark poll', false],
])('%s is a relay: %s', (events, isRelay) => {
  const runState = newServiceState()
  const rows = runState.rowWrites
  const { writes } = runState.operationLog
  for (const [time, event] of events.split(' ').entries()) {
    const sql = SQL[event]
    const ids = new Set(event === 'send' ? [FIRST_ID] : [])
    if (sql === undefined) writes.push({ sink: 'topic out', ids, hasChanged: true, time })
    else {
      const statement = classifyStatement(sql, 'postgres')
      rows.ran(runState, { statement, ids: () => idsIn(sql), error: undefined, hasChanged: true }, time)
      rows.end(runState, true, time)
    }
  }
  const records = [{ id: FIRST_ID, topic: 'in', sideEffects: [] }]
  expect(relayedTopics({ runState, records })).toEqual(isRelay ? ['topic out'] : [])
})
