/** What keeps a pass of real processes from being valid. */
import { expect, it } from 'vitest'
import { whyMostFaultsMissed, whyWriteUntested } from '../../../../src/campaign/subjects/process/incomplete-sweep.ts'
import type { ProcessBaseline } from '../../../../src/campaign/subjects/process/process-baseline.ts'
import { whyProgramUnchecked } from '../../../../src/campaign/subjects/process/multiple-programs.ts'
import { type SideEffect, sideEffectOfRow } from '../../../../src/service/side-effects.ts'
import { rejectedFeeds } from '../../../../src/campaign/subjects/process/survey-rejections.ts'

const IDS = [1_000_001, 1_000_002, 1_000_003]
const record = (topic: string, id: number): SideEffect => ({ sink: `topic ${topic}`, text: String(id) })
const log = (id: number, columns: object): SideEffect => sideEffectOfRow('table log', { id, ...columns })

it.each<[string, boolean, (id: number) => readonly SideEffect[]]>([
  ['a row with an error', true, id => [log(id, { error_message: 'no number' })]],
  ['rows without success, but for the first', true, id => [log(id, { is_success: id === IDS[0] })]],
  ['retries and a dead letter', true, id => [record('orders-retry-0', id), record('orders-dlt', id)]],
  ['an inbox and a dead letter', true, id => [log(id, {}), record('orders.DLT', id)]],
  ['retries alone', true, id => [record('orders-retry-0', id)]],
  ['one dead letter among results', false, id => [record(id === IDS[0] ? 'orders.DLT' : 'bills', id)]],
  ['a row without an error', false, id => [log(id, { error_message: null, is_success: true })]],
  ['a result beside a row with an error', false, id => [log(id, { error: 'no mail' }), record('bills', id)]],
  ['a payment that was declined', false, id => [log(id, { status: 'FAILED' })]],
])('takes %s for a rejected feed: %s', (_, isRejected, tracesOf) => {
  const calm = IDS.map(id => ({ id, topic: 'orders' }))
  expect(rejectedFeeds(calm, IDS.flatMap(tracesOf)).has('orders')).toBe(isRejected)
})

it('doubts a pass in which most moments never came, also at their second try', () => {
  const doubts = (...rounds: readonly string[]) =>
    whyMostFaultsMissed(
      rounds.map(text => ({
        experiment: [{ fault: 'kill', point: text[0]! }],
        isInjected: text[1] === '+',
        verdict: 'valid',
        seconds: 1,
      })),
    ).length
  expect([doubts('a+', 'b-', 'c-'), doubts('a+', 'b-', 'c-', 'b+', 'c-'), doubts()]).toEqual([1, 0, 0])
})

it.each([
  [{}, ['before-', 'after-'], 1],
  [{ isUncertain: true, isCommon: true } as const, ['before-', 'before-'], 1],
  [{ isUncertain: true }, ['before-', 'before-'], 0],
  [{}, ['before-', 'before-', 'after+'], 0],
  [{}, ['before-'], 0],
])('doubts a sweep in which no fault has hit a usual write: %j %j', (fields, rounds, doubts) => {
  const points = ['before', 'after'].map(
    phase => ({ name: `${phase} Produce parcels`, kind: 'write', protocol: 'kafka', ...fields }) as const,
  )
  const tried = rounds.map(text => {
    const experiment = [{ fault: 'cut', point: `${text.slice(0, -1)} Produce parcels` }] as const
    return { experiment, isInjected: text.endsWith('+'), verdict: 'valid', seconds: 1 } as const
  })
  expect(whyWriteUntested(tried, points)).toHaveLength(doubts)
})

it.each<[string, readonly string[], readonly string[], number]>([
  ['is traced', ['mailer'], ['start', 'write'], 0],
  ['is not traced', ['mailer'], ['start'], 1],
  ['does not exist', [], ['start'], 0],
])('doubts a system only for untraced work: the work of a program %s', (_, writingPrograms, kinds, reasons) => {
  const points = [{ kind: 'write', program: 'api' }, ...kinds.map(kind => ({ kind, program: 'mailer' }))]
  expect(whyProgramUnchecked({ points, writingPrograms } as unknown as ProcessBaseline)).toHaveLength(reasons)
})
