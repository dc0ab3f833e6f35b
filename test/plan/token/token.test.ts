/** Tests that a token holds its whole plan, also for later versions, and that a damaged token is rejected. */
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { keepUnusual } from '../../../src/config/settings/unusual-settings.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { encodeToken, type TokenContent } from '../../../src/stored/tokens/token.ts'
import { decodeToken } from '../../../src/stored/tokens/decode-token.ts'
import { isToken } from '../../../src/base/names/token-form.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { WORKLOADS } from '../../../workloads/index.ts'
import { itScaled, LONG } from '../../long.ts'

const CORPUS = fileURLToPath(new URL('../../corpus/', import.meta.url))
const corpus = readdirSync(CORPUS)
  .filter(name => name.endsWith('.trial.json'))
  .map(name => readPlanFile(CORPUS + name).plan)

const digests = { eventBits: 0xabcde, historyBits: 0x123, buildBits: 0xffff, witnessBits: 0 }
const asData = (plan: Plan): unknown => JSON.parse(JSON.stringify({ ...plan, swarm: [] }))

/** A plan as shrinking leaves it: two faults and six operations. */
function small(seed: string, workload: (typeof WORKLOADS)[number]): Plan {
  const whole = generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
  const plan = keepUnusual(whole, new Set())
  const operations = plan.operations.slice(0, 6)
  const hosts = new Set(operations.map(({ client }) => client))
  return {
    ...plan,
    operations,
    faults: plan.faults.slice(0, 2),
    clients: plan.clients.filter(({ host }) => hosts.has(host)),
    choices: { mode: 'explicit', fired: [] },
    latency: { kind: 'constant', minUs: 600, maxUs: 600 },
    fsync: { kind: 'constant', minUs: 500, maxUs: 500 },
  }
}

/** Made when the format was new: holds the plan of `kafka-5494-duplicate-window.trial.json`. */
const FIRST = [
  't5630WCF0BnB0D1LI6LvrtScx7FFynoxjCyh0xaL7DD7Rt1qKSnaO7KTdmn4Ujxfo5fxPb37aaMf43iFL9PddbExx2IbOXMFQRT57yok',
  'wgwcNmt14IPI7Ds1479gZWf4k5xb97qvmwNifFEHJHTAa83PrnqmkeMagOtxdxIhUcm6ZtTF5wDOVN1ejIRKzQfV8hbBM9sXE3KlXtSx',
  '55rp6YBQxoNhsuiEfWPgg0VTH6R9lBntxay50iZfwAbQW2FRiUxeCzYTsjLEZotqlwO8JBfKF4Yc0EHfTW5xrXFqn4kLOEEfF5hAygav',
  'A4nOCM1IYzUjmryxZxPKqfMjSQIEyT6t0ymK8khaqjlFvpQaxDGqgQxXduqOr5PqM3vkXmTkQntbSqsGfYC8LzgvxEY7er0RfmbI39d0',
  'KLFdSNh01d9uGPi1CwqRi8m4O2m3JBya9QChNTCWrwVOkgA8S5qO7IjESmXYQkEbqqE12CC7rlzihJrK0XmSBBerUsv89TkeuLNsShi6',
  'KniRignFgY7ayohzYVul2AHk',
].join('')

describe('a token', () => {
  it('of the first version of this format is still understood', () => {
    const name = 'kafka-5494-duplicate-window.trial.json'
    const { plan } = readPlanFile(CORPUS + name)
    const digests = { eventBits: 1, historyBits: 2, buildBits: 3, witnessBits: 4 }
    expect(decodeToken(FIRST)).toEqual({ plan: asData(plan), ...digests })
  })

  it('holds any plan of the corpus with its digests', LONG, () => {
    expect(corpus.length).toBeGreaterThan(100)
    for (const plan of corpus) {
      const token = encodeToken({ plan, ...digests })
      expect(token).toMatch(/^t6[0-9A-Za-z]+$/)
      const { plan: read, ...rest } = decodeToken(token)
      expect(read).toEqual(asData(plan))
      expect(rest).toEqual(digests)
    }
  })

  itScaled('holds any drawn plan', 25, numRuns => {
    const seeds = fc.integer({ min: 0, max: 2 ** 40 }).map(n => n.toString(36))
    fc.assert(
      fc.property(seeds, fc.constantFrom(...WORKLOADS), (seed, workload) => {
        const plan = generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
        expect(decodeToken(encodeToken({ plan, ...digests })).plan).toEqual(asData(plan))
      }),
      { numRuns },
    )
  })

  it('keeps texts that look like marks, fields that no plan had before, and large numbers', () => {
    const [plan] = corpus
    const unusual = {
      ...plan!,
      workload: '#',
      seed: "'~700",
      later: { at: -5, id: 2 ** 52, '-': [2], list: ['~', '#', "'", ''], deep: { value: 0.25, nth: null } },
    } as unknown as Plan
    expect(decodeToken(encodeToken({ plan: unusual, ...digests })).plan).toEqual(asData(unusual))
  })

  it('is a few hundred characters long for a small plan', LONG, () => {
    const lengths = WORKLOADS.flatMap(workload =>
      ['a', 'b', 'c'].map(seed => encodeToken({ plan: small(seed, workload), ...digests }).length),
    ).sort((a, b) => a - b)
    expect(lengths[lengths.length >> 1]).toBeLessThan(750)
    expect(lengths.at(-1)).toBeLessThan(1_100)
  })

  it('is rejected when letters are missing, changed or swapped', () => {
    const token = encodeToken({ plan: small('a', WORKLOADS[0]!), ...digests })
    const damaged = fc
      .nat({ max: token.length - 4 })
      .chain(at =>
        fc.constantFrom(
          token.slice(0, at + 3),
          token.slice(0, at + 2) + token.slice(at + 3),
          token.slice(0, at + 2) + (token[at + 2] === 'x' ? 'y' : 'x') + token.slice(at + 3),
        ),
      )
    fc.assert(
      fc.property(damaged, text => {
        expect(isToken(text.padEnd(40, 'x'))).toBe(true)
        expect(() => decodeToken(text)).toThrow(expect.objectContaining({ code: 'token' }))
      }),
    )
  })

  it('refuses digests that do not fit', () => {
    const tooLarge: TokenContent = { plan: corpus[0]!, ...digests, eventBits: 2 ** 20 }
    expect(() => encodeToken(tooLarge)).toThrow(expect.objectContaining({ code: 'internal' }))
  })
})
