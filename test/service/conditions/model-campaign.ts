/**
 * Runs whole campaigns of the model service. The schedules, the list of runs and the totals are the real ones, and the
 * model with its real verdict takes the place of each simulation.
 */
import { vi } from 'vitest'
import { without } from '../../../src/base/without.ts'
import { DEFAULT_GENERATE_OPTIONS, type TrialChoice } from '../../../src/plan/generate-options.ts'
import { pointOfName } from '../../../src/plan/sweep/scenario.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { sentWrites } from '../../../src/service/hosting/injection/sent-writes.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { CampaignLength } from '../../../src/campaign/subjects/simulation/campaign-length.ts'
import { ProbeRuns } from '../../../src/campaign/subjects/simulation/probe-runs.ts'
import { runCampaign } from '../../../src/campaign/subjects/simulation/simulated-subject.ts'
import { TrialStages } from '../../../src/campaign/subjects/simulation/trial-stages.ts'
import { NeededEntries } from '../../../src/trial/expected/needed-entries.ts'
import { unshrunk } from '../../../src/trial/shrink-failure.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { type Model, verdictOf } from '../verdict/model-service.ts'
import { wholeVerdict } from '../verdict/whole-verdict.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { NO_VARIANTS, ofSimulated } from '../../workloads/of-kind.ts'
import type { SimulatedService, SimulatedVariants } from '../../../workloads/kinds.ts'

const CALL = { ...pointOfName('before POST /charges'), scope: 'http://bank.test', failureResponses: [] }
const POINTS = [CALL, pointOfName('before OffsetCommit')].map(point => ({ ...point, count: 1, messages: 1 }))
const SAMPLES = { file: './payments.jsonl', ids: ['value.id'], amounts: ['value.cents'] }

export interface ModelCampaign {
  /** What becomes of one record in a run. Otherwise it gets its result, or is dead-lettered if its call is refused. */
  readonly outcome: (run: TrialChoice) => 'lost' | 'error' | false | undefined
  /** The service reports a lost record to the topic `alerts`. */
  readonly alerts?: boolean
  readonly definition?: Pick<Partial<ServiceOptions>, 'sinks' | 'conditions' | 'check' | 'variants'>
}

/** Gives the workload the injection points and variants that a baseline would show. */
function withoutBaselines(workload: Workload): SimulatedService {
  const defined = ofSimulated(workload)
  const known = new Map<string | undefined, SimulatedService | undefined>()
  const injectionPoints = async () => ({ points: POINTS, commitsByTimer: false })
  const variants: SimulatedVariants | undefined = defined.variants && {
    ...NO_VARIANTS,
    names: () => ['large-amounts'],
    workload(name) {
      const own = defined.variants!.workload(name)
      if (!known.has(name)) known.set(name, own && { ...own, injectionPoints, variants: variants! })
      return known.get(name)
    },
  }
  return variants?.workload(undefined) ?? { ...defined, injectionPoints }
}

async function resultOf(model: Model, fault: string): Promise<TrialResult> {
  const deliveries = [0, [1, fault], 2] as const
  const checked = await wholeVerdict({ model, deliveries })
  const { compared } = await verdictOf(model, deliveries)
  const topics = compared.run.writes.map(({ sink }) => sink).filter(sink => sink.startsWith('topic'))
  const points = [...new Set(topics)].map(sink => {
    const point = sink.replace('topic', 'before Produce')
    return { point, shownPoint: point, sink }
  })
  const results = [{ ...checked, ...sentWrites(compared.definition, points) }]
  const digests = { events: '0'.repeat(16), history: '0'.repeat(16), eventCount: 0 }
  return {
    ...checked,
    results,
    digests,
    history: [],
    faults: [],
    choicesFired: [],
    marks: {},
    virtualUs: 0,
  } as unknown as TrialResult
}

const withoutWrites = (result: TrialResult): TrialResult => ({
  ...result,
  results: result.results.map(one => without(one, ['sentWrites'])),
})

export async function modelCampaign({ outcome, alerts, definition }: ModelCampaign, baseSeed = 'a') {
  const sinks = { 'topic dlq': { role: 'dead-letter' }, ...definition?.sinks } as const
  const fields = { name: 'model', entry: '../programs/retrier.cjs', feeds: [{ name: 'orders', samples: SAMPLES }] }
  const workload = withoutBaselines(defineService({ ...fields, ...definition, sinks }))
  const handle: Model['handle'] = ({ id, fault }, world) => {
    if (fault === 'refuse') world.send('dlq', { id })
    else if (fault !== 'lost') world.call('http://bank.test/charges', { id })
    else if (alerts) world.send('alerts', `dropped ${id}`)
  }
  const results = new Map<string, Promise<TrialResult>>()
  const run = (choice: TrialChoice): Promise<TrialResult> => {
    const fault = outcome(choice) || (choice.scenario?.[0]?.fault === 'refuse' ? 'refuse' : '')
    if (fault === 'error') throw new Error('the run has failed')
    const { check } = inVariant(workload, choice.variant).serviceDefinition as ServiceOptions
    const key = `${fault} ${check === undefined}`
    if (!results.has(key)) results.set(key, resultOf({ handle, sinks, ...(check && { check }) }, fault))
    // As in the simulation, a run without faults does not follow its injection points.
    return choice.scenario?.length ? results.get(key)! : results.get(key)!.then(withoutWrites)
  }
  const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'model' }
  const plan = { ...generatePlan('a', generate, workload), faults: [] }
  vi.spyOn(ProbeRuns.prototype, 'simulate').mockImplementation(async ({ choice }) => ({
    plan,
    workload,
    result: await run(choice),
  }))
  vi.spyOn(ProbeRuns.prototype, 'explain').mockResolvedValue({ title: '', token: null })
  // The search for entries of `expectedFailures` would simulate the program itself, for each failing trial.
  vi.spyOn(NeededEntries, 'of').mockReturnValue(undefined)
  let latest: TrialChoice = {}
  vi.spyOn(TrialStages.prototype, 'generate').mockImplementation(async ({ choice, experiment }) => {
    latest = { ...choice, ...(experiment && { scenario: experiment.faults }) }
    return plan
  })
  vi.spyOn(TrialStages.prototype, 'execute').mockImplementation(async () => ({
    plan,
    workload,
    result: await run(latest),
  }))
  vi.spyOn(TrialStages.prototype, 'announce').mockImplementation(async checked => ({
    kind: 'invalid',
    run: checked,
    failure: unshrunk(checked.failed!),
    isRepeated: true,
  }))
  const options = { generate, baseSeed, jobs: 1, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
  const byDefault = { trials: Infinity, endsWithSchedule: true, length: new CampaignLength(1) }
  const all = { ...options, ...byDefault, ownWorkloads: [workload], onResult() {} }
  return runCampaign(all).finally(() => vi.restoreAllMocks())
}
