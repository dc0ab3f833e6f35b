/** Shrinking the failure of a service that has a filter and late work. */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { faultList } from '../../reports/fault-sentence.ts'
import { isInputOperation } from '../../src/config/input.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { scenarioOf, type ScenarioStep } from '../../src/plan/sweep/scenario.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import { switchables } from '../../src/replay/switchable.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { shrinkFailure } from '../../src/trial/shrink-failure.ts'
import { firstBad } from '../../src/trial/trial-result.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import { LONG } from '../long.ts'

/** The baseline has no such record, so only reference runs can tell that the service filters it. */
const PRIVATE_ID = 999

const workload = defineService({
  name: 'notifier',
  entry: fileURLToPath(new URL('../service/programs/notifier.cjs', import.meta.url)),
  feeds: [{ name: 'orders', value: id => ({ id, isPrivate: id % 1_000 === PRIVATE_ID }) }],
  records: [8, 8],
  instances: 1,
  sinks: { 'POST http://mail.example.com/archive': { optional: true } },
})

async function shrunk(...steps: readonly ScenarioStep[]) {
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: scenarioOf(steps) }
  const generated = await planOfSeed('a', options, workload)
  const filtered = { ...generated.operations.findLast(isInputOperation)!, id: PRIVATE_ID }
  const plan = { ...generated, operations: [...generated.operations, filtered] }
  const result = await runTrial(plan, workload, {})
  const finding = firstBad(result)!
  const failure = await shrinkFailure({ plan, workload, result, finding }, { shrinkBudget: 200 })
  expect(failure.finding).toMatchObject({ anomaly: 'never-handled', evidence: { id: serviceEvidence(finding).id } })
  expect(failure.plan.operations.filter(isInputOperation)).toHaveLength(1)
  return { ...failure, original: plan }
}

const kindsOf = ({ faults }: Plan) => faults.filter(({ isMoment }) => !isMoment).map(({ action }) => action.kind)

it('starts from the lost record, and treats a kill and the hold of its HTTP call as one fault', LONG, async () => {
  const failure = await shrunk({ fault: 'kill', before: 'POST /send', nth: 4 })
  expect(failure.executions).toBeLessThanOrEqual(8)
  expect(kindsOf(failure.plan)).toEqual(['http-error', 'crash'])
  expect([failure.before.faults, failure.after.faults]).toEqual([1, 1])

  const run = await traceRun(failure, workload)
  const told = run.story.flatMap(({ event }) => run.timeline.events[event ?? -1] ?? [])
  // The step of the fault tells that the process is killed.
  expect(told.filter(({ code, kind }) => code === 'fault' || kind === 'stopped')).toMatchObject([{ kind: 'fault' }])
  expect(faultList(run.model)).toMatchObject([{ need: 'needed' }])
  expect(run.model.firedFaults).toHaveLength(1)
  expect(switchables(run).filter(({ kind }) => kind === 'fault')).toMatchObject([{ planWithout: { faults: [] } }])
})

it('keeps the kill without which the work is only late', LONG, async () => {
  const { plan, executions } = await shrunk(
    { fault: 'cut', before: 'POST /send', nth: 2 },
    { fault: 'kill', before: 'Heartbeat' },
  )
  expect(kindsOf(plan)).toEqual(['http-error', 'delay-message', 'crash'])
  expect(executions).toBeLessThanOrEqual(25)
  // The first attempt takes this plan for a loss, so the result above comes from the second attempt.
  const late = { ...plan, faults: plan.faults.slice(0, 1) }
  expect((await runTrial(late, workload, { stateCheck: 'unconfirmed-ids' })).verdict).toBe('invalid')
  expect((await runTrial(late, workload, {})).verdict).toBe('valid')
})

it('does not take a record that a filter drops for the lost one', LONG, async () => {
  const { plan, original, executions } = await shrunk({ fault: 'kill', before: 'POST /archive', nth: 3 })
  expect(kindsOf(plan)).toEqual(['http-error', 'crash'])
  expect(executions).toBeLessThanOrEqual(8)
  const faultless = await runTrial({ ...original, faults: [] }, workload, { stateCheck: 'unconfirmed-ids' })
  expect(firstBad(faultless)?.anomaly).toBe('never-handled')
})
