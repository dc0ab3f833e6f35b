/**
 * Generates the features of a plan before its operations and faults. Each plan omits some features (swarm testing), so
 * that some plans concentrate on rare combinations. Plans have two sizes.
 *
 * A full-cluster (`wide`) plan has up to five brokers, several partitions and a few hundred operations, so that all
 * features interact. A single-partition (`close-up`) plan has three brokers, usually one partition and a few records.
 * It is much cheaper to run, and has many successive faults that target that partition or the controller quorum.
 */
import fc, { type Arbitrary } from 'fast-check'
import { definitionOf, FAULT_FAMILIES, type FaultKind } from '../nemesis/fault.ts'
import type { GenerateOptions, PinnedConfig } from './generate-options.ts'
import { savingsOf } from './savings.ts'
import { drawOne, rootOf } from './seed-random.ts'

const often = (percent: number): Arbitrary<boolean> => fc.integer({ min: 0, max: 99 }).map(n => n < percent)

export interface Swarm {
  /** ZooKeeper mode, in which `controllers` counts the servers of the ensemble. */
  readonly hasZooKeeper?: true
  readonly closeUp: boolean
  /** Whether the servers run in KRaft's combined mode, as both broker and controller. */
  readonly combined: boolean
  readonly controllers: number
  readonly brokers: number
  /** Consumers may read from a follower in their rack (KIP-392). */
  readonly racks: boolean
  readonly kinds: readonly FaultKind[]
  /** May machines lose power, and with it their unsynced writes? */
  readonly machineCrashes: boolean
  /** Whether message latencies vary. */
  readonly jitter: boolean
  /** A few messages arrive very late. */
  readonly delays: boolean
  /** A few messages break their connection. */
  readonly breaks: boolean
  /** How the simulator delays and reorders tasks; see `InterleavingModel`. */
  readonly interleaving: 'off' | 'random' | 'pct'
  readonly tinySegments: boolean
  readonly shortRetention: boolean
  readonly slowFsync: boolean
  /** May a broker stay down permanently? */
  readonly permanent: boolean
  /** Whether some clocks are off by minutes for most of the run. It applies only if the plan has clock faults. */
  readonly skewed: boolean
  readonly minIsr: number
  /** The replication factor. */
  readonly factor: number
  /** Unclean elections are enabled. */
  readonly unclean: boolean
  /** Eligible leader replicas (KIP-966) are enabled. */
  readonly elr: boolean
  /** Length of the phase with faults. */
  readonly chaosMs: number
  /** The percentage by which the timeouts in cluster-of.ts are multiplied. */
  readonly scale: number
  /** Interval of the check for leaders that are not the preferred replica, before scaling. */
  readonly imbalanceCheckMs: number
}

const drawsCloseUp = (workload: string): Arbitrary<boolean> => often(savingsOf(workload).closeUps)

/** A small plan (small-plans.ts) has only its fixed fault sequence, so that shrinking has little to remove. */
const SMALL = {
  combined: false,
  controllers: 1,
  kinds: [],
  jitter: false,
  delays: false,
  breaks: false,
  interleaving: 'off',
  tinySegments: false,
  shortRetention: false,
  slowFsync: false,
  permanent: false,
  skewed: false,
  chaosMs: 1_500,
  scale: 50,
} satisfies Partial<Swarm>

export function swarm(workload: string, options: GenerateOptions, pinned: PinnedConfig): Arbitrary<Swarm> {
  if (options.small !== undefined)
    return closeUpSwarm(options, pinned).map(drawn => ({ ...drawn, ...SMALL, racks: pinned.followerReads === true }))
  return drawsCloseUp(workload).chain(closeUp => (closeUp ? closeUpSwarm(options, pinned) : wideSwarm(options, pinned)))
}

/** The features in ZooKeeper mode. The size of the ensemble has a random stream of its own. */
export function withZooKeeper(features: Swarm, seed: string, isPlain: boolean): Swarm {
  const hasFive = !isPlain && drawOne(often(features.closeUp ? 8 : 25), rootOf(`${seed}/ensemble-size`).random)
  return { ...features, hasZooKeeper: true, combined: false, controllers: hasFive ? 5 : 3, elr: false }
}

/** The size of a plan is the first value generated from its seed, so it does not depend on the options. */
export function isCloseUpSeed(seed: string, workload: string): boolean {
  return drawOne(drawsCloseUp(workload), rootOf(seed).random)
}

function wideSwarm(options: GenerateOptions, pinned: PinnedConfig): Arbitrary<Swarm> {
  const allowed = allowedKinds(options, pinned)
  return fc.record({
    closeUp: fc.constant(false),
    combined: often(25),
    controllers: fc.constantFrom(1, 3, 3, 3),
    brokers: options.brokers > 0 ? fc.constant(options.brokers) : fc.constantFrom(3, 3, 3, 4, 5),
    racks: pinned.followerReads === true ? fc.constant(true) : often(25),
    kinds: allowed.length === 0 ? fc.constant<FaultKind[]>([]) : fc.subarray(allowed, { minLength: 1 }),
    machineCrashes: pinned.machineCrashes === undefined ? often(60) : fc.constant(pinned.machineCrashes),
    jitter: often(80),
    delays: often(50),
    breaks: often(40),
    interleaving: fc.constantFrom('off' as const, 'off' as const, 'random' as const, 'pct' as const),
    tinySegments: often(35),
    shortRetention: often(15),
    slowFsync: often(30),
    permanent: often(15),
    skewed: often(12),
    minIsr: fc.constantFrom(1, 2, 2, 2),
    factor: fc.constantFrom(3, 3, 3, 2, 1),
    unclean: often(15),
    elr: often(85),
    chaosMs: options.chaosMs > 0 ? fc.constant(options.chaosMs) : fc.integer({ min: 3_000, max: 9_000 }),
    scale: fc.integer({ min: 60, max: 160 }),
    imbalanceCheckMs: fc.constant(3_000),
  })
}

function closeUpSwarm(options: GenerateOptions, pinned: PinnedConfig): Arbitrary<Swarm> {
  const allowed = allowedKinds(options, pinned)
  return fc.record({
    closeUp: fc.constant(true),
    combined: often(10),
    controllers: fc.constantFrom(1, 1, 3),
    brokers: fc.constant(options.brokers > 0 ? options.brokers : 3),
    racks: pinned.followerReads === true ? fc.constant(true) : often(30),
    // Successive faults find more if their kinds differ, so only a few kinds are left out.
    kinds:
      allowed.length === 0
        ? fc.constant<FaultKind[]>([])
        : fc.subarray(allowed, { minLength: Math.ceil(allowed.length * 0.7) }),
    machineCrashes: pinned.machineCrashes === undefined ? often(40) : fc.constant(pinned.machineCrashes),
    jitter: often(70),
    delays: often(45),
    breaks: often(30),
    interleaving: fc.constantFrom('off' as const, 'off' as const, 'off' as const, 'random' as const, 'pct' as const),
    tinySegments: often(20),
    shortRetention: often(5),
    slowFsync: often(30),
    permanent: often(5),
    skewed: often(12),
    minIsr: fc.constantFrom(1, 2, 2, 2, 2, 2, 2),
    factor: fc.constantFrom(3, 3, 3, 3, 2),
    unclean: often(5),
    elr: often(85),
    chaosMs: options.chaosMs > 0 ? fc.constant(options.chaosMs) : fc.integer({ min: 2_500, max: 5_000 }),
    scale: fc.integer({ min: 40, max: 90 }),
    imbalanceCheckMs: fc.constantFrom(400, 1_000, 3_000),
  })
}

/**
 * Returns the kinds of fault for the general schedule. Kinds that need a specially configured cluster are generated by
 * scenarios, such as quorum.ts and rolling.ts.
 */
function allowedKinds(options: GenerateOptions, pinned: PinnedConfig): FaultKind[] {
  const families = pinned.families ?? options.families
  return families.flatMap(family => FAULT_FAMILIES[family]).filter(kind => definitionOf(kind).schedule === 'general')
}

/** The features of a plan in words. */
export function swarmWords(drawn: Swarm): readonly string[] {
  const words = [
    drawn.closeUp ? 'close-up' : 'wide',
    `${drawn.brokers} brokers`,
    drawn.hasZooKeeper === true
      ? `${drawn.controllers} ZooKeeper servers`
      : `${drawn.controllers} ${drawn.combined ? 'combined ' : ''}controllers`,
    `faults ${drawn.kinds.join(' ')}`,
  ]
  for (const [name, on] of Object.entries({
    racks: drawn.racks,
    jitter: drawn.jitter,
    'long delays': drawn.delays,
    'connection breaks': drawn.breaks,
    'tiny segments': drawn.tinySegments,
    'short retention': drawn.shortRetention,
    'slow fsync': drawn.slowFsync,
    'machine crashes': drawn.machineCrashes,
    'unclean election': drawn.unclean,
    ELR: drawn.elr,
  }))
    if (on) words.push(name)
  if (drawn.interleaving !== 'off') words.push(`interleaving ${drawn.interleaving}`)
  return words
}
