/** Tests which runs on real servers lead to which answer. `npm run test:e2e -- kafka` makes such runs. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { askKafka, type Question } from '../../../src/trial/confirm/confirm.ts'
import { type KafkaRun, trusted } from '../../../src/trial/confirm/run-on-kafka.ts'
import { isSameFinding } from '../../../src/trial/confirm/same-finding.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'

const LOST = {
  anomaly: 'lost-write',
  guarantee: 'no-loss',
  key: 'orders-0',
  status: 'bad',
  checker: 'kafka-log',
} as Finding
const plan = {
  faults: [{ id: 0, action: { kind: 'crash' } }],
  choices: { mode: 'explicit', fired: [] },
} as unknown as Plan

const resultOf = (findings: readonly Finding[], more: Partial<TrialResult> = {}): TrialResult =>
  ({
    verdict: findings.length > 0 ? 'invalid' : 'valid',
    findings,
    results: [],
    faults: [{ id: 0 }],
    skippedFaults: [],
    choicesFired: [],
    drained: true,
    ...more,
  }) as TrialResult
const ran = (findings: readonly Finding[], more: Partial<TrialResult> = {}, doubt?: string): KafkaRun =>
  ({ result: resultOf(findings, more), doubt }) as KafkaRun

/** @returns the answer, and how many faults the plan of each run had */
async function answerTo(runs: readonly KafkaRun[], more: Partial<Question> = {}): Promise<string> {
  const asked: number[] = []
  const run = async ({ faults }: Plan) => runs[asked.push(faults.length) - 1]!
  const { answer } = await askKafka({
    plan,
    wanted: LOST,
    needsFaults: true,
    faults: [0],
    tries: 2,
    run,
    tell() {},
    ...more,
  })
  return `${answer} ${asked.join('')}`
}

describe('the answer', () => {
  const clean = ran([])
  const lost = ran([LOST])
  it.each([
    ['seen 110', [clean, lost, clean]],
    ['not seen 11', [clean, ran([{ ...LOST, key: 'orders-1' }])]],
    ['not seen 11', [ran([], { faults: [] }), clean]],
    ['unknown 10', [lost, lost]],
    ['unknown 10', [lost, ran([], { drained: false })]],
    ['unknown 10', [lost, ran([], {}, 'too busy')]],
    ['unknown 1', [ran([LOST], { faults: [] })]],
    ['unknown 11', [ran([], { faults: [] }), ran([], {}, 'too busy')]],
  ])('is %s (case %#)', async (expected, runs) => expect(await answerTo(runs)).toBe(expected))

  it('needs no run without faults if the failure needs none', async () => {
    expect(await answerTo([ran([LOST], { faults: [] })], { needsFaults: false })).toBe('seen 1')
  })
})

it.each<[Partial<Finding>, Partial<Finding>, boolean]>([
  [{}, { anomaly: 'unseen' }, true],
  [{ status: 'known' }, {}, true],
  [{}, { status: 'allowed' }, false],
  [{}, { guarantee: 'no-duplicate' }, false],
  [{}, { anomaly: 'no-progress' }, false],
  [{ guarantee: null }, { guarantee: null, anomaly: 'duplicate-output' }, false],
  [{ isUsers: true }, { isUsers: true, anomaly: 'handled-twice' }, false],
])('a loss with %j is the same as one with %j: %s', (wanted, other, isSame) => {
  expect(isSameFinding({ ...LOST, ...wanted }, { ...LOST, ...other })).toBe(isSame)
})

it('a run in doubt is never valid, and proves a loss but no lack of progress', () => {
  const stuck = { ...LOST, anomaly: 'no-progress', checker: 'liveness' }
  const verdicts = (doubt?: string) => [[], [stuck], [LOST]].map(findings => trusted(resultOf(findings), doubt).verdict)
  expect(verdicts()).toEqual(['valid', 'invalid', 'invalid'])
  expect(verdicts('too busy')).toEqual(['unknown', 'unknown', 'invalid'])
})
