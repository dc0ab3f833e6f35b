/** The mistake of `examples/billing` is named also where no kill follows its commit at once. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { decodeToken } from '../../../src/stored/tokens/decode-token.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../long.ts'
import { reportOf } from '../planted-mistakes.ts'

const TOKENS = JSON.parse(readFileSync(new URL('../billing-tokens.json', import.meta.url), 'utf8')) as {
  readonly failedCommit: string
  readonly heldWrite: string
}
const BILLING = defineService({
  name: 'billing',
  entry: '../../../examples/billing/src/main.ts',
  feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'customer', cents: 12 }) }],
  postgres: { migrations: '../../../examples/billing/migrations' },
})

it('names it if the commit got an error and was stored, and goes from the input to the read', LONG, async () => {
  const { causes, model } = await reportOf(decodeToken(TOKENS.failedCommit).plan, BILLING)
  expect(causes).toMatchObject([{ code: 'commit-before-work', evidence: { committed: 3, error: 'NOT_COORDINATOR' } }])
  // kafkajs fetches the record hundreds of times meanwhile, which must not crowd out the first read.
  const [input, read] = model.verdict.whatHappened.filter(({ isOnChain }) => isOnChain)
  expect(input!.text).toContain('sends record 1000056')
  expect(read).toMatchObject({ text: expect.stringContaining('orders-1, record 1000056'), source: 'main.ts:21' })
})

it('names it if the connection for the write was held up until a power loss', LONG, async () => {
  const { causes } = await reportOf(decodeToken(TOKENS.heldWrite).plan, BILLING)
  expect(causes).toMatchObject([{ code: 'commit-before-work', evidence: { committed: 1 } }])
})
