/**
 * The simulated cluster gives the responses that Apache Kafka gave to recorded conversations; see
 * docs/internals/conformance.md.
 */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { compare, kindOf } from '../../bench/conform/compare.ts'
import { Coverage } from '../../bench/conform/coverage.ts'
import type { Exchange } from '../../bench/conform/dialogue.ts'
import { Memory } from '../../bench/conform/memory.ts'
import { type Plain, withPlaceholders } from '../../bench/conform/placeholders.ts'
import { readRecording } from '../../bench/conform/recording.ts'
import { simulate } from '../../bench/conform/simulated-side.ts'
import { conversationOf, THEMES } from '../../bench/conform/themes.ts'
import { oneIn } from '../long.ts'

const recorded = (file: string) => [...readRecording(fileURLToPath(new URL(file, import.meta.url)))]
const RECORDED = recorded('kafka-4.3.1.json.gz')

oneIn(12).each(THEMES.map(({ name }) => name))('answers conversations about %s as Kafka did', async theme => {
  const own = RECORDED.filter(([seed]) => conversationOf(seed).theme === theme)
  expect(own.length).toBeGreaterThan(40)
  const differences: string[] = []
  for (const [seed, kafka] of own) {
    const { difference } = compare(kafka, await simulate(conversationOf(seed)))
    if (difference !== undefined) differences.push(`${seed}: ${kindOf(difference)}`)
  }
  expect(differences).toEqual([])
})

it('has recorded responses of every API', () => {
  const coverage = new Coverage()
  for (const [, transcript] of RECORDED) for (const exchange of transcript) coverage.add(exchange)
  expect(coverage.lines('kraft').filter(line => line.startsWith('not compared'))).toEqual([])
})

it.each(recorded('once-different.json.gz'))('answers %s, which once differed, as Kafka did', async (seed, kafka) => {
  expect(compare(kafka, await simulate(conversationOf(seed))).difference).toBeUndefined()
})

describe('a comparison', () => {
  const said = (api: string, answer: Plain): Exchange[] => [
    { api, version: 1, client: 0, broker: 1, request: {}, answer },
  ]

  it('names the field that differs, errors first', () => {
    const of = (baseOffset: number, errorCode: number) => said('Produce', { partitions: [{ baseOffset, errorCode }] })
    expect(kindOf(compare(of(3, 0), of(-1, 6)).difference!)).toBe('Produce partitions.errorCode 0, not 6')
  })

  it('explains a field only in the APIs for which it is explained', () => {
    const differs = (api: string) => compare(said(api, { controllerId: 1 }), said(api, { controllerId: 2 })).difference
    expect(differs('Metadata')).toBeUndefined()
    expect(differs('Fetch')).toMatchObject({ path: 'controllerId' })
  })

  it("explains a coordinator's epoch only if further restarts explain it", () => {
    const of = (coordinatorEpoch: number) => said('DescribeProducers', { activeProducers: [{ coordinatorEpoch }] })
    const differs = (kafka: number, simulated: number) => compare(of(kafka), of(simulated)).difference !== undefined
    expect([differs(6, 2), differs(3, 2), differs(0, 2), differs(1, -1)]).toEqual([false, true, true, true])
  })

  it('keeps different ids apart, and leaves out the groups of other conversations', () => {
    const memory = new Memory('q00001_')
    for (const id of [4_000, 17]) memory.learnId(id)
    const answer = { producers: [{ producerId: 17 }], groups: [{ groupId: 'q00002_g' }, { groupId: 'q00001_g' }] }
    expect(withPlaceholders(answer, memory, 'sorted')).toEqual({
      producers: [{ producerId: '<id 1>' }],
      groups: [{ groupId: 'g' }],
    })
  })
})
