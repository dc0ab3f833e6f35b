/** Tests which records count for a request although they lack its id. */
import { expect, it } from 'vitest'
import { withGeneratedIds } from '../../../../src/service/hosting/requests/generated-ids.ts'
import { idsIn } from '../../../../src/service/side-effects.ts'

const uuid = (digit: string): string => `${digit.repeat(8)}-aaaa-4aaa-8aaa-aaaaaaaaaaaa`
const FIRST = uuid('b')
const SECOND = uuid('c')
const TENANT = uuid('d')

it('follows a UUID of one request, but no shared one, and not into a topic that has ids', () => {
  const traces = [
    { sink: 'table orders', text: `1000001 ${FIRST} ${TENANT}` },
    { sink: 'table orders', text: `1000002 ${SECOND} ${TENANT}` },
    { sink: 'topic created', text: `${SECOND} ${TENANT}` },
    { sink: 'topic tenants', text: TENANT },
    { sink: 'topic events', text: `1000001 ${FIRST}` },
    { sink: 'topic events', text: FIRST },
  ]
  const found = withGeneratedIds(traces, new Set([1_000_001, 1_000_002])).slice(2)
  expect(found.map(({ text }) => [...idsIn(text)])).toEqual([[1_000_002], [], [1_000_001], []])
})
