/** Tests that a campaign says when it reports another trial than it has announced, and why it goes on. */
import { expect, it } from 'vitest'
import { Announcer } from '../../src/campaign/announcer.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { portableSeedOf } from '../../src/stored/seeds/portable-seed.ts'
import type { TrialSummary } from '../../src/campaign/subjects/trial-summary.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'

const workload = BUILT_IN_WORKLOADS[0]!

function failing(index: number, isRepeated: boolean): TrialSummary {
  const seed = `seed-${index}`
  const finding = { anomaly: 'lost', title: 'It is lost.', evidence: null }
  const failure = {
    finding,
    plan: generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload),
  }
  return { index, seed, isRepeated, failure } as never
}

it.each([true, false])('names an announced seed again only if its trial is replaced: %s', isReplaced => {
  const lines: string[] = []
  const request = { workloads: [workload], maxFailures: 0 }
  const announcer = new Announcer(request as never, { warn: (line: string) => lines.push(line) } as never)
  announcer.found(failing(0, false))
  announcer.finished(failing(0, isReplaced))
  announcer.finished(failing(1, true))
  expect(lines.map(line => /seed-\d/.exec(line)?.[0])).toEqual(isReplaced ? ['seed-0', 'seed-0'] : ['seed-0'])
})

it.each([
  [1, 12, 1],
  [0, 12, 0],
  [1, undefined, 0],
])(
  'with a limit of %i failures and a duplicate that counts from trial %s, says %i times why it goes on',
  (maxFailures, countsFrom, times) => {
    const lines: string[] = []
    const request = { workloads: [workload], maxFailures, trials: Infinity }
    const announcer = new Announcer(request as never, { warn: (line: string) => lines.push(line) } as never)
    for (const index of [0, 1]) announcer.found({ ...failing(index, false), ...(countsFrom && { countsFrom }) })
    expect(lines.filter(line => line.includes('trial 12'))).toHaveLength(times)
    expect(lines).toHaveLength(1 + times)
  },
)

it('announces a failure in one line, with its seed and without its token', () => {
  const lines: string[] = []
  const request = { workloads: [{ ...workload, name: 'own' }], maxFailures: 0 }
  const announcer = new Announcer(request as never, { warn: (line: string) => lines.push(line) } as never)
  const { plan, finding } = failing(0, false).failure!
  const origin = { seed: 'abc', workload: 'own', options: {} }
  const result = { findings: [{ ...finding, status: 'bad' }] }
  const failure = { finding, origin, result, plan: { ...plan, workload: 'own' }, token: `t5${'x'.repeat(2000)}` }
  announcer.found({ index: 0, failure } as never)
  expect(lines).toEqual([`found lost in own, seed ${portableSeedOf(origin as never)}: It is lost.`])
})
