/** Tests which claim wins if several fit, and that the order of the detectors does not matter. */
import { expect, it } from 'vitest'
import { type Cause, type CauseCode, causeOf, MISTAKES } from '../../../checkers/catalogue/mistakes.ts'
import { refines } from '../../../checkers/catalogue/refinements.ts'
import { chooseClaims, withStepNumbers } from '../../../reports/causes/choose-claims.ts'
import type { FoundCause } from '../../../reports/causes/detector.ts'
import { verdictHtml } from '../../../reports/page/sections/verdict-html.ts'
import { type StoryStep, untimedStep } from '../../../reports/story/story.ts'
import { model } from '../model.ts'

const step = (...told: number[]): StoryStep => ({ ...untimedStep({ code: 'event' }, ''), told })

const claim = (code: CauseCode, at = 1, evidence: Cause['evidence'] = {}): FoundCause => ({
  cause: causeOf(code, '', evidence),
  proof: [at],
})

const permutations = <T>(items: readonly T[]): T[][] =>
  items.length < 2
    ? [[...items]]
    : items.flatMap((item, at) => permutations(items.toSpliced(at, 1)).map(rest => [item, ...rest]))

it('has no cause that refines itself through others', () => {
  expect((Object.keys(MISTAKES) as CauseCode[]).filter(code => refines(code, code))).toEqual([])
})

it.each([
  ['refines the others', [claim('swallowed-error'), claim('write-not-awaited'), claim('commit-before-work')], [0]],
  ['refines another through a third', [claim('marked-done-before-work'), claim('commit-before-work')], [0]],
  ['is the earliest of its code', [claim('applied-twice', 2), claim('applied-twice', 1)], [1]],
  ['has no rival', [claim('swallowed-error'), claim('commit-before-work'), claim('lost-update')], []],
])('chooses only a claim that %s, in any order', (_, claims, chosen) => {
  for (const order of permutations(claims)) expect(chooseClaims(order, false)).toEqual(chosen.map(at => claims[at]))
})

it('keeps one claim for each partition of a stall', () => {
  const at = (partition: string, code: CauseCode = 'poison-record', time = 1) => claim(code, time, { partition })
  const claims = [at('a-0'), at('a-1'), at('a-1', 'poison-record', 2)]
  for (const order of permutations(claims)) expect(chooseClaims(order, true)).toEqual(claims.slice(0, 2))
})

const POISON = claim('poison-record', 1, { partition: 'a-0' })
const WAITS = claim('never-returns', 1, { partition: 'a-1' })

it.each([
  ['partitions have different reasons', [POISON, WAITS], [0, 1]],
  ['one record explains why the consumer has stopped', [POISON, claim('consumer-stopped')], [0]],
  ['another topic is not read', [POISON, claim('topic-not-subscribed', 1, { topic: 'b' })], [0, 1]],
  ['a claim about its topic is a rival', [POISON, claim('topic-not-subscribed', 1, { topic: 'a' })], []],
])('chooses for each partition of a stall if %s', (_, claims, chosen) => {
  for (const order of permutations(claims)) expect(chooseClaims(order, true)).toEqual(chosen.map(at => claims[at]))
})

it('numbers the steps that prove a cause, and shows them on the page', () => {
  const found = { ...claim('lost-update'), proof: [7, 3] }
  const cause = withStepNumbers(found, [step(2, 3), step(5), step(7)])
  expect(cause.steps).toEqual([1, 3])
  expect(verdictHtml({ ...model(), verdict: { ...model().verdict, causes: [cause] } })).toContain('steps 1, 3')
})
