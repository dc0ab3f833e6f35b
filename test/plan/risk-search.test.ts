/** How the search tells risks from failures, for services that are given as rules. */
import { describe, expect, it } from 'vitest'
import type { ConditionOptions, Conditions } from '../../src/config/conditions.ts'
import { scenarioOf } from '../../src/plan/sweep/scenario.ts'
import { resolveConditions } from '../../src/service/definition/resolve-conditions.ts'
import { type ProbeRun, RiskSearch } from '../../src/plan/conditions/risk-search.ts'
import { RunList } from '../../src/plan/conditions/run-list.ts'
import { viewsOf } from '../../src/plan/conditions/list-views.ts'

const KILL = scenarioOf('kill before OffsetCommit')
const listOf = (conditions?: ConditionOptions) =>
  new RunList(resolveConditions({ name: 'a', ...(conditions && { conditions }) }))
const undecidedIn = ({ entries }: RunList) => Object.keys(viewsOf(entries).undecided!)
type Rule = (conditions: Required<Conditions>, run: ProbeRun) => unknown

async function searched(conditions: Conditions, fails: Rule, stated?: ConditionOptions, variant?: string) {
  let executions = 0
  const list = listOf(stated)
  const search = new RiskSearch(list, async run => {
    executions++
    const outcome = fails({ ...run.choice.conditions } as Required<Conditions>, run)
    return outcome === 'unknown' ? { anomalies: [], reason: 'a limit' } : { anomalies: outcome ? ['lost'] : [] }
  })
  await search.probe({ conditions, variant, experiments: [[], KILL] })
  const failure = list.first('failure')
  const { risks } = search
  return { executions, failure, unknownReasons: undecidedIn(list), risks: risks.map(({ choice }) => choice) }
}

describe('a probe', () => {
  it('takes only the run with a restart if it passes', async () => {
    expect(await searched({ latency: 1_000, rewind: 1 }, () => false)).toMatchObject({ executions: 1, risks: [] })
  })

  it.each(['addedPartitions', 'lateTopics', 'kafkaOutage', 'idleTime'])(
    'finds a risk of %s that a restart repairs',
    async name => {
      const amount = name === 'kafkaOutage' ? 10_000 : 1
      const fails: Rule = (one, { choice }) => one[name as 'kafkaOutage'] >= amount && choice.scenario !== KILL
      const { risks } = await searched({ [name]: amount }, fails)
      expect(risks).toEqual([{ scenario: [], conditions: { [name]: amount } }])
    },
  )

  it('finds each risk of a group, also one that needs two conditions or a fault', async () => {
    const { risks, failure } = await searched(
      { rewind: 1, latency: 1_000, lateTopics: 1, backlog: 600 },
      (one, { choice }) =>
        one.rewind || (one.latency > 120 && one.backlog > 130) || (one.lateTopics && choice.scenario === KILL),
    )
    expect(failure).toBeUndefined()
    expect(risks).toEqual([
      { scenario: [], conditions: { rewind: 1 } },
      { scenario: [], conditions: { latency: 200, backlog: 200 } },
      { scenario: KILL, conditions: { lateTopics: 1 } },
    ])
  })

  it.each([
    [true, [{ backlog: 1_000 }]],
    [false, []],
  ])('goes on to a large backlog only if the service writes batches (%s)', async (writesBatches, expected) => {
    const search = new RiskSearch(listOf({ backlog: 300 }), async ({ choice }) => ({
      anomalies: (choice.conditions?.backlog ?? 0) > 500 ? ['lost'] : [],
      writesBatches,
    }))
    await search.probe({ conditions: { backlog: 200 }, experiments: [[]], ifBatching: { backlog: 1_200 } })
    expect(search.risks.map(({ choice }) => choice.conditions)).toEqual(expected)
  })

  it('keeps the risk of a sink without a role if its control run shows it too', async () => {
    const search = new RiskSearch(listOf(), async () => ({ anomalies: ['never-handled'], unstated: ['sinks'] }))
    await search.probe({ conditions: { rewind: 1 }, experiments: [KILL] })
    expect(search.risks).toEqual([{ choice: { scenario: KILL }, draw: 0, anomaly: 'never-handled', require: 'sinks' }])
  })

  it('has a failure if the violation persists at the bound', async () => {
    expect(await searched({ latency: 1_000 }, one => one.latency > 120, { latency: 130 })).toMatchObject({
      risks: [],
      failure: { choice: { conditions: { latency: 130 } } },
    })
  })

  it('blames no condition for what the fault shows alone at another moment', async () => {
    const found = await searched({ rewind: 1 }, (one, run) => run.choice.scenario === KILL && (one.rewind || run.draw))
    expect(found.risks).toEqual([])
    expect(found.failure).toEqual(expect.objectContaining({ draw: 1, choice: { scenario: KILL } }))
  })

  it('blames no condition for its own restart', async () => {
    const found = await searched({ downtime: 9_000 }, (one, run) => run.choice.scenario === KILL || one.downtime)
    expect(found).toMatchObject({ risks: [], failure: { choice: { scenario: KILL } } })
  })

  it('blames no clock for the deploys that come with a skew', async () => {
    const found = await searched({ clockSkew: 60_000, rewind: 1 }, one => one.clockSkew && one.rewind)
    expect(found).toMatchObject({ risks: [], unknownReasons: ['clockSkew'] })
  })

  it('names only the condition that leaves a run without a verdict', async () => {
    expect(await searched({ backlog: 600, rewind: 1 }, one => (one.backlog ? 'unknown' : one.rewind))).toMatchObject({
      unknownReasons: ['backlog'],
      risks: [{ conditions: { rewind: 1 } }],
      failure: undefined,
    })
  })

  it('fails for a variant', async () => {
    expect(await searched({ rewind: 1 }, (_, run) => run.choice.variant, undefined, 'a')).toMatchObject({
      risks: [],
      failure: { choice: { variant: 'a' } },
    })
  })
})

it.each([
  ['goes on after a risk', [{ latency: 20 }, { backlog: 200 }], 9, { risks: 2, runs: 2 }],
  ['ends with its budget', [{ latency: 20 }], 1, { risks: 1, runs: 1 }],
  ['fails within the bounds', [{ latency: 10 }], 9, { risks: 0, runs: 1, failure: { latency: 10 } }],
  ['reports nothing that does not come back', [], 9, { risks: 0, runs: 1, unknown: 'backlog,latency' }],
])('a probe in real time %s', async (_, confirmed: Conditions[], budget, expected) => {
  let runs = 0
  const list = listOf({ latency: 10 })
  const search = new RiskSearch(list, async () => (runs++, { anomalies: ['lost'] }), {
    mayRun: () => runs < budget,
    confirm: async () => confirmed.map(conditions => ({ conditions }))[runs - 1],
  })
  await search.probe({ conditions: { backlog: 200, latency: 50 }, experiments: [[]] })
  const unknown = undecidedIn(list).join() || undefined
  expect({ runs, risks: search.risks.length, failure: list.first('failure')?.choice.conditions, unknown }).toEqual(
    expected,
  )
})
