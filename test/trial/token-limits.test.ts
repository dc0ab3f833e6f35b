/** Tokens have the limits of plan files. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { Plan } from '../../src/plan/plan.ts'
import { encodeToken } from '../../src/stored/tokens/token.ts'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { parsePlanFile } from '../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { trialError } from '../trial-error.ts'

const HUGE = readFileSync(new URL('./huge-partitions.token', import.meta.url), 'utf8').trim()
const content = decodeToken(HUGE)

function sending(count: number, size: number): Plan {
  const { plan } = content
  const topics = plan.topics.map(topic => ({ ...topic, partitions: 3 }))
  const send = {
    f: 'send',
    at: 0,
    client: plan.clients[0]!.host,
    topic: topics[0]!.name,
    partition: 0,
    key: null,
  } as const
  return { ...plan, topics, operations: Array.from({ length: count }, (_, id) => ({ ...send, id, size })) }
}

it('refuses a token with a billion partitions', async () => {
  await expect(resolveToken(HUGE, [])).rejects.toEqual(trialError('token', 'plan.topics[0].partitions'))
})

it('limits the sum of the bytes in tokens and files alike', async () => {
  const plan = sending(60, 99_999_999)
  await expect(resolveToken(encodeToken({ ...content, plan }), [])).rejects.toEqual(trialError('token', '5999999940'))
  expect(() => parsePlanFile(JSON.stringify({ format: plan.format, plan }), 'a')).toThrow(
    trialError('input', '5999999940'),
  )
  const sane = sending(60, 1_000_000)
  expect((await resolveToken(encodeToken({ ...content, plan: sane }), [])).plan).toEqual(sane)
})
