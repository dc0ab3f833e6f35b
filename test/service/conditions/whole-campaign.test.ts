/** What a whole campaign reports, and that adding to a definition or a service never hides a bug. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { TrialChoice } from '../../../src/plan/generate-options.ts'
import { GUARD, LONG } from '../../long.ts'
import { type ModelCampaign, modelCampaign } from './model-campaign.ts'

const has = ({ scenario }: TrialChoice, fault: string) => scenario?.[0]?.fault === fault

/** The runs in which each mistake loses a record. */
const MISTAKES = {
  none: () => false,
  kill: run => has(run, 'kill'),
  variant: run => has(run, 'refuse') && run.variant !== undefined,
  errorPath: ({ scenario }) => scenario?.[1]?.fault === 'refuse',
  response: ({ scenario }) => scenario?.[0]?.response?.status === 401,
  latency: ({ conditions }) => (conditions?.latency ?? 0) >= 200,
  loadedPause: run => has(run, 'pause') && (run.conditions?.backlog ?? 0) >= 50,
} satisfies Record<string, (run: TrialChoice) => boolean>

type Mistake = keyof typeof MISTAKES

const campaign = (mistake: Mistake, more: Partial<ModelCampaign> = {}, seed?: string) =>
  modelCampaign({ outcome: run => MISTAKES[mistake](run) && 'lost', ...more }, seed)

function severityOf({ invalid, unknown, crashes, conditions }: Awaited<ReturnType<typeof campaign>>): string {
  expect(crashes).toBe(0)
  if (invalid + unknown > 0) return invalid > 0 ? 'failure' : 'unknown'
  return conditions!.risks.length > 0 ? 'risk' : 'nothing'
}

const check = () => true

it('reports a risk if only the role of a topic could explain the records on an error path', LONG, async () => {
  const { trials, valid, conditions } = await campaign('errorPath', { alerts: true })
  expect(valid).toBe(trials)
  expect(conditions!.risks[0]).toMatchObject({ unexplained: 1, require: expect.stringContaining("'topic alerts'") })
})

it.each(['idleTime', 'brokenRecords'] as const)('also reports that risk under %s without faults', LONG, async name => {
  const { conditions } = await modelCampaign({
    outcome: run => run.scenario?.length === 0 && name in (run.conditions ?? {}) && 'lost',
    alerts: true,
  })
  expect(conditions!.risks[0]).toMatchObject({ unexplained: 1, require: expect.stringContaining("'topic alerts'") })
})

it.each(['repeatedEvents', 'brokenRecords'] as const)('finds a loss that needs %s and a kill', LONG, async name => {
  const { conditions } = await modelCampaign({
    outcome: run => has(run, 'kill') && name in (run.conditions ?? {}) && 'lost',
  })
  expect(conditions!.risks.map(risk => Object.keys(risk.conditions))).toEqual([[name]])
})

it.each([
  ['variant', {}, 'failure'],
  ['variant', { check }, 'failure'],
  ['errorPath', { check }, 'failure'],
  ['response', {}, 'risk'],
  ['latency', { conditions: { latency: 100 } }, 'risk'],
  ['latency', { conditions: { latency: 200 } }, 'failure'],
  ['loadedPause', { conditions: { backlog: 10 } }, 'risk'],
  ['loadedPause', {}, 'failure'],
] as const)('reports the mistake %s with %o as a %s', LONG, async (mistake, definition, severity) => {
  expect(severityOf(await campaign(mistake, { definition }))).toBe(severity)
})

it('gives each trial the check of the user, also if variants can fail the campaign', LONG, async () => {
  expect((await campaign('none', { definition: { check: () => false } })).valid).toBeLessThanOrEqual(1)
})

it('is unknown after an error in a required run, and has a gap after an error in any other', GUARD, async () => {
  const failIn = (isProbe: boolean) =>
    modelCampaign({
      outcome: ({ scenario = [] }) =>
        scenario.length > 1 && [401, 500].includes(scenario[0]!.response?.status ?? 503) === isProbe && 'error',
    })
  expect(severityOf(await failIn(false))).toBe('unknown')
  // The same fault passes after the usual refusal, which must not erase the gap.
  const { trials, valid, conditions } = await failIn(true)
  expect(valid).toBe(trials)
  expect(conditions!.gaps).toContainEqual(
    expect.objectContaining({ name: 'kill before Produce dlq', result: 'unknown' }),
  )
  expect(conditions!.errorPaths!['kill before Produce dlq']).not.toBe('')
})

const ADDITIONS = fc.record({
  alerts: fc.boolean(),
  definition: fc.record(
    {
      check: fc.constant(check),
      sinks: fc.constant({ 'topic alerts': { role: 'bookkeeping' } } as const),
      conditions: fc.record(
        { latency: fc.constantFrom(10, 200, 1_000, 5_000), backlog: fc.constantFrom(10, 100, 2_000) },
        { requiredKeys: [] },
      ),
    },
    { requiredKeys: [] },
  ),
})

it.each(Object.keys(MISTAKES) as Mistake[])('lets no check, alert or bound change whether %s is found', LONG, mistake =>
  fc.assert(
    fc.asyncProperty(ADDITIONS, fc.nat(), async (additions, seed) => {
      expect(severityOf(await campaign(mistake, additions, String(seed))) === 'nothing').toBe(mistake === 'none')
    }),
    { numRuns: 5 },
  ),
)
