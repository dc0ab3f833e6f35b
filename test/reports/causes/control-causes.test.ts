/** Tests that a control run decides between causes that look alike. */
import { expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { KILL, run, SERVICE, service } from '../planted-mistakes.ts'

it.each([
  ['large batch', 'batch-fails'],
  ['bad record', 'poison-record'],
])('explains a batch that fails because of a %s', LONG, async (MISTAKE, code) => {
  const batcher = service({ entry: '../service/programs/batcher.cjs', env: { MISTAKE }, writes: [] })
  expect((await run('marked', [], batcher)).causes).toMatchObject([{ code }])
})

it('blames a bad record in the middle of a batch, and neither the batch nor its first record', LONG, async () => {
  const batcher = service({ entry: '../service/programs/batcher.cjs', env: { MISTAKE: 'bad record' }, writes: [] })
  expect((await run(['right', 'marked', 'right'], [], batcher)).causes).toMatchObject([
    { code: 'poison-record', evidence: { offset: 1 } },
  ])
})

it('does not blame the client for a swallowed error if the handler throws for the next record', LONG, async () => {
  const batcher = service({ entry: '../service/programs/batcher.cjs', env: { MISTAKE: 'swallows' }, writes: [] })
  const refused = {
    when: { on: { kind: 'dependency-used', name: 'call' }, nth: 2, after: 0 },
    action: { kind: 'http-error', target: SERVICE, operation: 'call', error: '503', once: true, durationUs: 0 },
  } as const
  const [cause] = (await run('right', [refused], batcher)).causes
  expect([cause?.code, cause?.evidence['framework']]).toEqual(['swallowed-error', undefined])
})

it('names a swallowed error if the loss does not need the kill that follows', LONG, async () => {
  const { causes } = await run(['right', 'swallows', 'right'], [{ when: { at: 11_000_000 }, action: KILL }])
  expect(causes).toMatchObject([{ code: 'swallowed-error' }])
})

it('quotes the error that stopped the consumer, and not an error of its shutdown', LONG, async () => {
  const batcher = service({ entry: '../service/programs/batcher.cjs', env: { MISTAKE: 'stops' }, writes: [] })
  expect((await run('marked', [], batcher)).causes).toMatchObject([
    { code: 'consumer-stopped', evidence: { error: expect.stringContaining('the lake is full') } },
  ])
})
