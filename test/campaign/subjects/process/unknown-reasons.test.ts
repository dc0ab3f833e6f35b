/** Tests the reasons for which a sweep or survey of real processes without a failure is still not valid. */
import { expect, it } from 'vitest'
import { whyMostFaultsMissed, whyWriteUntested } from '../../../../src/campaign/subjects/process/incomplete-sweep.ts'
import type { ProcessBaseline } from '../../../../src/trial/process/traffic/process-baseline.ts'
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
])('a survey that sees %s considers the feed rejected: %s', (_, isRejected, sideEffectsOf) => {
  const fedRecords = IDS.map(id => ({ id, topic: 'orders' }))
  expect(rejectedFeeds(fedRecords, IDS.flatMap(sideEffectsOf)).has('orders')).toBe(isRejected)
})

it('a sweep is unknown if most faults missed their injection points, even at the second try', () => {
  // A try is the name of a point, followed by `+` if the fault was injected.
  const reasonCount = (...tries: readonly string[]) =>
    whyMostFaultsMissed(
      tries.map(text => ({
        experiment: [{ fault: 'kill', point: text[0]! }],
        isInjected: text[1] === '+',
        verdict: 'valid',
        seconds: 1,
      })),
    ).length
  expect([reasonCount('a+', 'b-', 'c-'), reasonCount('a+', 'b-', 'c-', 'b+', 'c-'), reasonCount()]).toEqual([1, 0, 0])
})

it.each([
  [{}, ['before-', 'after-'], 1],
  [{ isUncertain: true, isCommon: true } as const, ['before-', 'before-'], 1],
  [{ isUncertain: true }, ['before-', 'before-'], 0],
  [{}, ['before-', 'before-', 'after+'], 0],
  [{}, ['before-'], 0],
])(
  'a sweep is unknown if all tries missed a common write: point %j, tries %j, reasons %i',
  (fields, tries, reasonCount) => {
    const points = ['before', 'after'].map(
      phase => ({ name: `${phase} Produce parcels`, kind: 'write', protocol: 'kafka', ...fields }) as const,
    )
    const tried = tries.map(text => {
      const experiment = [{ fault: 'cut', point: `${text.slice(0, -1)} Produce parcels` }] as const
      return { experiment, isInjected: text.endsWith('+'), verdict: 'valid', seconds: 1 } as const
    })
    expect(whyWriteUntested(tried, points)).toHaveLength(reasonCount)
  },
)

it.each<[string, readonly string[], readonly string[], number]>([
  ['is traced', ['mailer'], ['start', 'write'], 0],
  ['is not traced', ['mailer'], ['start'], 1],
  ['does not exist', [], ['start'], 0],
])(
  'a sweep of several programs is unknown only for untraced writes: the work of a program %s',
  (_, writingPrograms, kinds, reasons) => {
    const points = [{ kind: 'write', program: 'api' }, ...kinds.map(kind => ({ kind, program: 'mailer' }))]
    expect(whyProgramUnchecked({ points, writingPrograms } as unknown as ProcessBaseline)).toHaveLength(reasons)
  },
)
