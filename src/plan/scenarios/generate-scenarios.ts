/** Generates the scenarios (`scenario.ts`) of a plan in order. Each one sees the changes of those before it. */
import { US_PER_MS } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { belongsTo } from '../../config/metadata-modes.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { rootOf } from '../seed-random.ts'
import { SCENARIOS } from './index.ts'
import type { Prelude } from './prelude.ts'
import type { ScenarioBounds, ScenarioParts, PlanContext } from './scenario.ts'
import { maxOutageUs, type Schedule, spareReplicas } from './schedule.ts'
import { smallScenarios } from '../small-plans.ts'

/** The combined result of all scenarios. `faults` includes the remaining faults of the general schedule. */
export interface AllScenarios extends Required<Omit<ScenarioParts, 'others' | 'drafts' | 'prelude' | 'wordsOfFaults'>> {
  /** The fault sequences that run before the other faults (prelude.ts). The last one listed runs first. */
  readonly preludes: readonly Prelude[]
}

export const NO_SCENARIOS: Omit<AllScenarios, 'faults' | 'clients' | 'operations'> = {
  server: {},
  words: [],
  addedTopics: [],
  addedClients: [],
  buggify: [],
  unusual: [],
  preludes: [],
  settleMs: 0,
  longerUs: 0,
  tearsWrites: false,
}

export function generateScenarios(basis: PlanBasis, schedule: Schedule, clocksFail: boolean): AllScenarios {
  const earlier = new Map<string, ScenarioParts>()
  const fixed = { ...surroundingsOf(basis, clocksFail), basis, schedule, earlier }
  let { clients, operations } = fixed
  let faults = schedule.faults
  let room = schedule.maxFaults - faults.length
  let server: Partial<ServerConfig> = {}
  const { small } = basis.options
  for (const scenario of small === undefined ? SCENARIOS : smallScenarios(small)) {
    const isAlone = scenario.faults === 'alone'
    const others = isAlone ? [] : faults
    const logDirs = server.logDirs ?? 1
    const bounds: ScenarioBounds = { ...fixed, clients, operations, others, firstId: others.length, room, logDirs }
    if (!belongsTo(scenario, basis.cluster.metadata ?? 'kraft') || scenario.when?.(bounds) === false) continue
    const { random } = rootOf(`${basis.seed}/${scenario.stream}`)
    const parts = scenario.draw({ ...bounds, ...scenario.sees?.(bounds) }, random)
    const own = parts.faults ?? []
    if (own.length > 0) faults = [...(parts.others ?? others), ...own]
    if (scenario.faults === undefined) room -= own.length
    clients = parts.clients ?? clients
    operations = parts.operations ?? operations
    server = { ...server, ...parts.server }
    earlier.set(scenario.stream, parts)
  }
  const all = [...earlier.values()]
  return {
    faults,
    clients,
    operations,
    server,
    words: all.flatMap(({ words = [], wordsOfFaults = [], faults: own = [] }) =>
      own.some(fault => faults.includes(fault)) ? [...words, ...wordsOfFaults] : words,
    ),
    addedTopics: all.flatMap(parts => parts.addedTopics ?? []),
    addedClients: all.flatMap(parts => parts.addedClients ?? []),
    buggify: all.flatMap(parts => parts.buggify ?? []),
    unusual: all.flatMap(parts => parts.unusual ?? []),
    preludes: all.flatMap(parts => parts.prelude ?? []),
    settleMs: all.reduce((sum, parts) => sum + (parts.settleMs ?? 0), 0),
    longerUs: Math.max(0, ...all.map(parts => parts.longerUs ?? 0)),
    tearsWrites: all.some(parts => parts.tearsWrites === true),
  }
}

function surroundingsOf(basis: PlanBasis, clocksFail: boolean): PlanContext {
  const { options, pinned, features, cluster, shape, draft, coordinators } = basis
  return {
    families: pinned.families ?? options.families,
    chaosUs: shape.chaosUs,
    isChaosFixed: options.chaosMs > 0,
    maxOutageUs: maxOutageUs(basis.cluster.server),
    machineCrashes: features.machineCrashes,
    clocksFail,
    cluster,
    servers: cluster.servers,
    server: cluster.server,
    given: basis.given,
    spare: spareReplicas(basis),
    topics: draft.topics,
    clients: draft.clients,
    operations: draft.operations,
    coordinators,
    services: draft.services ?? [],
    database: draft.database,
    hasSqlite: draft.hasSqlite ?? false,
    partitions: [
      ...draft.topics.flatMap(({ name, partitions }) =>
        Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
      ),
      ...coordinators.groups,
      ...coordinators.transactions,
    ],
    requestTimeoutMs: shape.clientTimeouts.requestTimeoutMs,
    deliveryTimeoutUs: shape.clientTimeouts.deliveryTimeoutMs * US_PER_MS,
  }
}
