/**
 * Draws a plan from a seed. As in swarm testing, each plan leaves out a random subset of features and faults, so that
 * rare combinations get plans of their own.
 *
 * All parts but those with a random stream of their own draw from one stream, in a fixed order: a change of that order
 * changes what every seed draws.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../base/time.ts'
import { BUGGIFY_SITES, type BuggifySite } from '../config/buggify.ts'
import type { ServerConfig } from '../config/cluster.ts'
import { withConditions } from './conditions/with-conditions.ts'
import { keepGiven } from './keep-given.ts'
import { faultFor } from '../nemesis/in-zookeeper-mode.ts'
import { type AllScenarios, generateScenarios, NO_SCENARIOS } from './scenarios/generate-scenarios.ts'
import { compression } from './scenarios/cluster/compression.ts'
import { drawSchedule, type Schedule } from './scenarios/schedule.ts'
import { type DrawnPlan, withFaultsChanged, withPrelude } from './scenarios/prelude.ts'
import { checkFamilies, type GenerateOptions } from './generate-options.ts'
import { nemesisPlanFor } from './nemesis-plan.ts'
import { type LatencyModel, PLAN_FORMAT, type Plan, type PlanTiming } from './plan.ts'
import { drawBasis, type PlanBasis, type WorkloadGenerator } from './plan-basis.ts'
import { inProportion } from './proportions.ts'
import { settleBoundMs, withLongRecovery } from './recovery-time.ts'
import { FEW_EMPTY_RECORDS, needsEmptyRecords, savingsOf } from './savings.ts'
import { drawOne, rootOf } from './seed-random.ts'
import { withDeployment } from './service/deployment.ts'
import { withFeeding } from './service/feeding.ts'
import { TYPICAL_CLUSTER } from './service/typical-cluster.ts'
import { drawTypicalFaults } from './service/typical-faults.ts'
import { swarmWords } from './swarm.ts'

/**
 * Draws the plan of a seed.
 * @throws TrialError('config') when the options contradict each other.
 */
export function generatePlan(seed: string, options: GenerateOptions, workload: WorkloadGenerator): Plan {
  return drawPlan(seed, options, workload).plan
}

/** The plan of a seed, and the part of its faults that a search may vary. */
export function drawPlan(seed: string, options: GenerateOptions, workload: WorkloadGenerator): DrawnPlan {
  const nemesis = workload.definition?.nemesis === undefined ? undefined : nemesisPlanFor(options.families)
  if (nemesis === undefined) return drawWithFaults(seed, options, workload)
  checkFamilies(options, workload)
  // A nemesis takes the place of the random faults.
  const { plan, schedule } = drawWithFaults(seed, { ...options, families: [] }, workload)
  const swarm = [...plan.swarm.filter(word => word !== 'no faults' && word !== 'aimed faults'), 'nemesis']
  return { plan: { ...plan, nemesis, swarm }, schedule }
}

function drawWithFaults(seed: string, options: GenerateOptions, given: WorkloadGenerator): DrawnPlan {
  const workload = (options.variant !== undefined && given.variants?.workload(options.variant)) || given
  const { rootKey, random } = rootOf(seed)
  const basis = drawBasis(seed, options, workload, random)
  const { features, cluster, draft, isTypical } = basis
  const { schedule, scenarios } = isTypical ? typicalFaultsOf(basis, random) : allFaultsOf(basis, random)
  /** Faults aimed at services have taken the place of the whole schedule. */
  const isReplaced = schedule.faults.length > 0 && !schedule.faults.some(fault => scenarios.faults.includes(fault))
  const isPlain = isTypical || options.small !== undefined
  const buggify = isPlain ? [] : [...new Set([...drawBuggify(schedule.isAimed, random), ...scenarios.buggify])]
  const network = drawOne(fc.constantFrom('drawn' as const, 'drawn' as const, 'per-path' as const), random)
  const compressed = drawOne(compression(scenarios.clients, draft.topics, draft.codecs), random)
  const plan: Plan = {
    format: PLAN_FORMAT,
    workload: workload.name,
    ...(workload.variant !== undefined && { variant: workload.variant }),
    seed,
    rootKey,
    cluster: {
      ...cluster,
      server: {
        ...cluster.server,
        // A scenario may have replaced the faults of the schedule.
        ...(clocksFail(scenarios) ? {} : draft.whereClocksAgree),
        ...emptyRecordsOf(basis, scenarios),
        ...scenarios.server,
        ...draft.server,
      },
    },
    topics: [...compressed.topics, ...scenarios.addedTopics],
    clients: [...compressed.clients, ...scenarios.addedClients],
    operations: scenarios.operations,
    faults: scenarios.faults,
    ...simulationOf(basis, network, scenarios),
    timing: timingOf(basis, scenarios),
    defects: options.defects,
    mends: options.mends,
    buggify,
    ...(scenarios.unusual.length > 0 && { unusual: scenarios.unusual }),
    wire: options.wire,
    beyondBudget: options.beyondBudget,
    swarm: [
      ...(isTypical ? [TYPICAL_CLUSTER, `${features.brokers} brokers`] : swarmWords(features)),
      ...(features.jitter && network === 'per-path' ? ['latencies per path'] : []),
      ...(compressed.isOn ? ['compression'] : []),
      ...buggify.map(site => `forced ${site}`),
      ...(schedule.isAimed && !isReplaced ? ['aimed faults'] : []),
      ...scenarios.words,
    ],
  }
  const deployed = workload.isService === true ? withDeployment(withFeeding(plan, basis), basis) : plan
  const operations = workload.input?.generate(deployed.operations, rootKey) ?? deployed.operations
  const timed = options.inProportion === true ? withLongRecovery(inProportion(deployed), deployed) : deployed
  const complete = keepGiven({ ...timed, operations }, workload.given)
  const drawn = scenarios.preludes.reduce(withPrelude, {
    plan:
      workload.isService === true
        ? withConditions(complete, { ...complete, conditions: options.conditions })
        : complete,
    schedule,
  })
  return withFaultsChanged(drawn, fault => faultFor(cluster, fault))
}

interface DrawnFaults {
  readonly schedule: Schedule
  readonly scenarios: AllScenarios
}

function allFaultsOf(basis: PlanBasis, random: Random): DrawnFaults {
  const schedule = drawSchedule(basis, random)
  return { schedule, scenarios: generateScenarios(basis, schedule, clocksFail(schedule)) }
}

/** Only the bounds of the general schedule are used: a search draws its variations from them. */
function typicalFaultsOf(basis: PlanBasis, random: Random): DrawnFaults {
  const { faults, beside, longerUs } = drawTypicalFaults(basis, random)
  const { clients, operations } = basis.draft
  return {
    schedule: { ...drawSchedule(basis, random), faults: beside, isAimed: false },
    scenarios: { ...NO_SCENARIOS, faults, clients, operations, longerUs },
  }
}

const clocksFail = ({ faults }: Pick<Plan, 'faults'>): boolean =>
  faults.some(({ action }) => action.kind.startsWith('clock-'))

/** Half of the plans with aimed faults (`Schedule.isAimed`) force rare choices, and a third of all others. */
function drawBuggify(isAimed: boolean, random: Random): readonly BuggifySite[] {
  const sites = BUGGIFY_SITES.filter(({ isDrawnApart }) => isDrawnApart !== true).map(({ id }) => id as BuggifySite)
  return drawOne(
    fc.oneof(
      { weight: isAimed ? 1 : 2, arbitrary: fc.constant<BuggifySite[]>([]) },
      { weight: 1, arbitrary: fc.subarray(sites, { minLength: 1 }) },
    ),
    random,
  )
}

/** Latencies, the order of tasks, and the random choices of the kernel. */
function simulationOf(
  { features, shape }: PlanBasis,
  network: LatencyModel['kind'],
  { tearsWrites }: AllScenarios,
): Pick<Plan, 'latency' | 'fsync' | 'interleaving' | 'choices'> {
  const constant: LatencyModel = { kind: 'constant', minUs: 500, maxUs: 500 }
  return {
    latency: features.jitter ? { kind: network, minUs: 200, maxUs: 2_500 } : constant,
    fsync: features.slowFsync ? { kind: 'drawn', minUs: 500, maxUs: 20_000 } : constant,
    interleaving: { kind: features.interleaving, probability: 0.05, depth: 3 },
    choices: {
      mode: 'drawn',
      delay: features.delays ? 0.002 : 0,
      delayMaxUs: Math.round(shape.clientTimeouts.requestTimeoutMs * 1.5) * US_PER_MS,
      break: features.breaks ? 0.001 : 0,
      tornWrite: tearsWrites ? 1 : 0.5,
    },
  }
}

function emptyRecordsOf({ workload, features }: PlanBasis, { server, faults }: AllScenarios): Partial<ServerConfig> {
  const isFew = savingsOf(workload).hasFewEmptyRecords && !needsEmptyRecords(features.controllers, server, faults)
  return isFew ? FEW_EMPTY_RECORDS : {}
}

function timingOf({ workload, options, cluster, shape, draft }: PlanBasis, scenarios: AllScenarios): PlanTiming {
  const { deliveryTimeoutMs, requestTimeoutMs } = shape.clientTimeouts
  const settleMs = settleBoundMs({ ...cluster.server, ...scenarios.server }, deliveryTimeoutMs, requestTimeoutMs)
  return {
    startUs: 0,
    chaosUs: shape.chaosUs + scenarios.longerUs,
    settleUs: (settleMs + (draft.settleMs ?? 0) + scenarios.settleMs) * US_PER_MS,
    // A length that the user has asked for is kept.
    ...(savingsOf(workload).endsWhenIdle && options.chaosMs === 0 ? { endsWhenIdle: true } : {}),
  }
}
