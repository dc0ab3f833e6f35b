/**
 * Generates the faults for a service on the default cluster. Most plans kill the service between a write and its offset
 * commit (window-kills.ts), and have fault sequences that target a class of bug (aims.ts). Some have a deploy
 * (deploy-chains.ts) instead of the targeted kills.
 *
 * Many plans add routine cluster faults: a broker restarts or fails, a leader or the coordinator moves, or connections
 * are reset or left half-open. Requests of the service trigger these too, because an idle service would not notice
 * them.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs } from '../../base/time.ts'
import { micros } from '../../nemesis/draw-action.ts'
import { pick } from '../../nemesis/draw-fields.ts'
import { definitionOf, type Fault, type FaultAction } from '../../nemesis/fault.ts'
import type { Target } from '../../nemesis/target.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { FaultRate } from '../generate-options.ts'
import type { PlanBasis } from '../plan-basis.ts'
import {
  type Chain,
  numberChains,
  pauseBeyondSession,
  RECEIVER,
  SENDER,
  type ServiceBounds,
  writeOrCommit,
} from '../scenarios/services.ts'
import { drawOne } from '../seed-random.ts'
import { type AimBounds, chainsOfAnAim } from './aims.ts'
import { DEPLOY_SHARE, deployChain, timeForSteps } from './deploy-chains.ts'
import { isFirstDeployment } from './deployment.ts'
import { killedAtAnyTime, killedBeforeFirstCommit } from './plain-kills.ts'
import { pauseInLock, storePowerLoss } from './store-faults.ts'
import { windowKills } from './window-kills.ts'

/** For each fault rate, the number of targeted fault sequences and the possible numbers of routine faults. */
const COUNTS: { readonly [R in FaultRate]: { readonly aimed: number; readonly beside: readonly number[] } } = {
  low: { aimed: 1, beside: [0] },
  normal: { aimed: 1, beside: [0, 1, 1, 2] },
  high: { aimed: 2, beside: [2, 3, 4] },
}
/**
 * A group waits 30 s for a killed member. If the fault phase is extended by this time, faults also affect redelivered
 * records, and services that start slowly.
 */
const BEYOND_SESSION_US = msToUs(36_000)
/** The percentage of plans with targeted faults that kill no process, such as errors of dependencies. */
const ERROR_SHARE = 75
/** Percentage of the plans in which a store that does not sync each write loses power. */
const POWER_LOSS_SHARE = 40
/** Percentage of the plans with Redis in which a service is paused if it takes a lock. */
const LOCK_PAUSE_SHARE = 25
/** Limits the attempts to generate an allowed fault sequence, because `--faults` may exclude all of them. */
const MAX_DRAWS = 20

export interface TypicalFaults {
  readonly faults: readonly Fault[]
  /** The routine faults among `faults`, which belong to no targeted sequence. */
  readonly beside: readonly Fault[]
  /** Additional length of the fault phase. */
  readonly longerUs: Micros
}

export function drawTypicalFaults(basis: PlanBasis, random: Random): TypicalFaults {
  const { seed, options, draft } = basis
  const { families, faultRate } = options
  if (families.length === 0) return { faults: [], beside: [], longerUs: 0 }
  const bounds = boundsOf(basis)
  const isAllowed = (chain: Chain): boolean =>
    chain.every(({ action }) => families.includes(definitionOf(action.kind).family))
  const allowed = (chains: Arbitrary<readonly Chain[]>): readonly Chain[] => {
    for (let draws = 0; draws < MAX_DRAWS; draws++) {
      const drawn = drawOne(chains, random)
      if (drawn.every(isAllowed)) return drawn
    }
    return []
  }
  const inPercent = (share: number): boolean => drawOne(fc.nat(99), random) < share

  const windows = faultRate === 'low' ? [] : allowed(windowKills(bounds))
  const paused = drawOne(pauseBeyondSession(bounds), random)
  const [pause] = paused
  if (pause?.action.kind === 'pause' && isAllowed(paused) && !bounds.isChaosFixed) {
    // Other faults might end the paused process. These kills cannot, since they target the sender of a request.
    const faults = [...numberChains([paused], 0), ...numberChains(windows, 1).map(after(0))]
    return { faults: faults.map(alsoInTransactions), beside: [], longerUs: pause.action.durationUs }
  }

  const counts = COUNTS[faultRate]
  const mayKill = families.includes('crash')
  const isDeployed = families.includes('deploy') && (!mayKill || inPercent(DEPLOY_SHARE))
  const deploy = isDeployed ? drawOne(deployChain({ ...bounds, faultRate }), random) : []
  const sorts = [...(!mayKill || inPercent(ERROR_SHARE) ? [false] : []), ...(isDeployed ? [] : [true])]
  const aimed = Array.from({ length: counts.aimed }, () =>
    sorts.flatMap(sort => allowed(chainsOfAnAim(bounds, sort))),
  ).flat()
  const isFirst = isFirstDeployment(seed)
  if (isFirst) aimed.push(...allowed(fc.tuple(killedBeforeFirstCommit())))
  if (draft.unsyncedStore !== undefined && inPercent(POWER_LOSS_SHARE))
    aimed.push(...allowed(storePowerLoss(draft.unsyncedStore)))
  const isPausedInLock = draft.clients.some(({ host }) => host === 'redis') && mayKill && inPercent(LOCK_PAUSE_SHARE)
  if (isPausedInLock) aimed.push(...allowed(pauseInLock()))
  const first = [deploy, ...aimed]
  const fed = new Set(draft.operations.flatMap(operation => (operation.f === 'send' ? [operation.topic] : [])))
  const count = Math.max(drawOne(fc.constantFrom(...counts.beside), random), first.flat().length === 0 ? 1 : 0)
  const beside = Array.from({ length: count }, () => allowed(fc.tuple(operationalFault(bounds, [...fed])))).flat()
  const drawn = numberChains([...first, ...beside], 0).map(fault => drawOne(withPowerLoss(fault, bounds), random))
  const isLong = drawOne(fc.boolean(), random) || isFirst || isPausedInLock
  // A kill would mask a loss that the deploy causes, so kills follow the deploy, and only in a long fault phase.
  const kills = numberChains(isDeployed && !isLong ? [] : windows, drawn.length)
  const faults = [...drawn, ...(isDeployed ? kills.map(after(deploy.length - 1)) : kills)].map(alsoInTransactions)
  const longerUs = Math.max(isLong ? BEYOND_SESSION_US : 0, timeForSteps(deploy))
  return {
    faults,
    beside: faults.slice(first.flat().length, drawn.length),
    longerUs: bounds.isChaosFixed ? 0 : longerUs,
  }
}

function boundsOf({ options, shape, draft }: PlanBasis): AimBounds {
  return {
    draft,
    families: options.families,
    chaosUs: shape.chaosUs,
    isChaosFixed: options.chaosMs > 0,
    services: draft.services ?? [],
    database: draft.database,
    hasSqlite: draft.hasSqlite ?? false,
    writesRecords: (draft.written ?? []).length > 0,
    others: [],
    firstId: 0,
    room: 0,
  }
}

/** Makes an event-triggered fault wait for the fault with the id `since`, unless it already waits for another. */
const after =
  (since: number) =>
  (fault: Fault): Fault =>
    'at' in fault.when ? fault : { ...fault, when: { since, ...fault.when } }

/** Makes a trigger on OffsetCommit also match TxnOffsetCommit, which transactional services send instead. */
function alsoInTransactions(fault: Fault): Fault {
  const { when } = fault
  if ('at' in when || when.on.apiKey !== ApiKey.OffsetCommit) return fault
  return { ...fault, when: { ...when, on: { ...when.on, orApiKey: ApiKey.TxnOffsetCommit } } }
}

/** Generates a routine fault. `RECEIVER` is the partition leader for a write, and the coordinator for a commit. */
function operationalFault(bounds: ServiceBounds, fed: readonly string[]): Arbitrary<Chain> {
  const inRole = (role: 'leader' | 'isr-follower', topics: readonly string[]): Arbitrary<Target> =>
    fc.record({ role: fc.constant(role), topic: fc.constantFrom(...topics), partition: fc.constant(0), pick })
  const topics = ['__consumer_offsets', ...fed]
  const broker = fc.oneof(fc.constant(RECEIVER), inRole('leader', topics))
  const lasting = (target: Arbitrary<Target>) => fc.record({ target, durationUs: micros(200, 6_000) })
  const isolated = { kind: 'partition', shape: 'one', direction: 'both' } as const
  const action = fc.oneof<Arbitrary<FaultAction>[]>(
    lasting(broker).map(drawn => ({ kind: 'restart', ...drawn })),
    lasting(broker).map(drawn => ({ kind: 'crash', machine: false, ...drawn })),
    lasting(broker).map(drawn => ({ kind: 'pause', ...drawn })),
    inRole('isr-follower', topics).map(target => ({ kind: 'move-leader', target, scope: 'all' })),
    lasting(fc.oneof(broker, fc.constant(SENDER))).map(drawn => ({ ...isolated, ...drawn })),
    fc.record({ kind: fc.constantFrom('break', 'break', 'half-open'), target: fc.constantFrom(SENDER, RECEIVER) }),
  )
  const when = fc.record({ on: writeOrCommit(bounds), nth: fc.integer({ min: 1, max: 8 }), after: fc.constant(0) })
  return fc.oneof(
    { weight: 5, arbitrary: fc.tuple(fc.record({ when, action })) },
    { weight: 1, arbitrary: killedAtAnyTime(bounds) },
  )
}

/**
 * Turns one in four kills into a power loss, which discards blocked messages and closes no connections. If the service
 * keeps local data in SQLite, three in four kills become a power loss.
 */
function withPowerLoss(fault: Fault, { database, hasSqlite }: ServiceBounds): Arbitrary<Fault> {
  const { action } = fault
  if (action.kind !== 'crash' || ('host' in action.target && action.target.host === database)) return fc.constant(fault)
  const powerLoss = { ...fault, action: { ...action, machine: true } }
  const usual = hasSqlite === true ? powerLoss : fault
  return fc.constantFrom(fault, usual, usual, powerLoss)
}
