/** Each situation that is aimed at readers or members lets clients see a defect of its kind, in a few drawn plans. */
import { expect, it } from 'vitest'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { runPlan } from '../../../../src/trial/run-plan.ts'
import { findWorkload } from '../../../../workloads/index.ts'
import { drawn, drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const MAX_PLANS = 1_000
const MAX_TRIALS = 20

function* plansWith(workload: string, pattern: RegExp): Generator<Plan> {
  for (let index = 0, found = 0; index < MAX_PLANS && found < MAX_TRIALS; index++) {
    const plan = drawn(index, { workload })
    if (!pattern.test(JSON.stringify([plan.swarm, plan.clients[0], plan.operations[0]]))) continue
    found++
    yield plan
  }
}

it.each<[DefectId, string, RegExp, string]>([
  ['Redpanda-5090', 'produce-consume', /end offset watched/, 'offset-regression'],
  ['KAFKA-7747', 'produce-consume', /sleeps through/, 'missed-truncation'],
  ['KAFKA-18641', 'rebalance', /dies in its work.*"enableAutoCommit":true/, 'missing-output'],
  ['KIP-447', 'copy-exactly-once', /stalls in its work/, 'fenced-commit'],
  ['KAFKA-10284', 'outbox', /restarts before.*"classic".*groupInstanceId/, 'fenced-living-member'],
  ['KAFKA-19242', 'rebalance', /under load.*commitsEach/, 'missing-output'],
  ['KAFKA-19954', 'share-queue', /after an acknowledgement/, 'redelivered-record'],
])('%s in %s', LONG, (defect, workload, pattern, anomaly) => {
  const shows = (plan: Plan): boolean =>
    runPlan(plan, findWorkload(workload)!, { checkers: ['black-box'] }).findings.some(
      finding => finding.anomaly === anomaly && finding.status === 'bad',
    )
  for (const plan of plansWith(workload, pattern)) if (shows({ ...plan, defects: [defect] }) && !shows(plan)) return
  expect.fail(`no trial shows ${anomaly}`)
})

it('plans without crashes have none of these faults', LONG, () => {
  const words = drawnPlans(60, { families: ['disk', 'partition'] }).flatMap(({ swarm }) => swarm)
  expect(words.filter(word => /watched|sleeps|a member that|a failover after/.test(word))).toEqual([])
})
