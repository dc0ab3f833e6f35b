/** The options of a simulation. The models are plain JSON, so that a plan can store and replay them. */
import type { RootKey } from '../../base/random.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { Buggify } from '../../config/buggify.ts'
import type { Defects } from '../../catalogue/defects.ts'
import type { Fixes } from '../../catalogue/known-issues/known-issues.ts'
import type { Frame } from '../api/network.ts'
import type { Observer } from '../api/observation.ts'
import type { TraceSink } from '../trace/trace.ts'

/**
 * One-way latency of a frame: always `minUs`, or drawn from [minUs, maxUs] by path, API and n-th such frame.
 * `per-path`: each directed path has its own distribution, see PathLatency.
 */
export interface NetworkModel {
  readonly kind: 'constant' | 'drawn' | 'per-path'
  readonly minUs: Micros
  readonly maxUs: Micros
}

/** Duration of an fsync of a file or directory, drawn from [fsyncMinUs, fsyncMaxUs] by file name and count. */
interface DiskModel {
  readonly fsyncMinUs: Micros
  readonly fsyncMaxUs: Micros
}

/**
 * What happens at pause points, the calls of `env.pause` at which other tasks of the node may run first. `random`: each
 * is delayed with `probability`. `pct` (after the probabilistic concurrency testing of Burckhardt et al.): each pause
 * point has a label, and a quarter of a node's labels are slow. The slow labels are drawn again `depth` times (see
 * interleaver.ts).
 */
interface InterleavingModel {
  readonly kind: 'off' | 'random' | 'pct'
  readonly probability: number
  readonly depth: number
}

/**
 * Probabilistic events. `drawn`: probabilities of random events.
 * - `delay`: a frame gets a long delay of up to `delayMaxUs`.
 * - `break`: the connection breaks at a frame.
 * - `tornWrite`: a machine crash can cut a file inside a write.
 * - `losesUnsynced`: a machine crash destroys all unsynced writes, not a random part.
 * - `drop`: frames that were sent but wait behind a network partition are lost when the sender closes the connection
 *   (default 1/4).
 *
 * `explicit`: only the listed events fire, with the listed values.
 */
export type ChoiceModel =
  | {
      readonly mode: 'drawn'
      readonly delay: number
      readonly delayMaxUs: Micros
      readonly break: number
      readonly tornWrite: number
      readonly losesUnsynced?: true
      readonly drop?: number
    }
  | { readonly mode: 'explicit'; readonly fired: readonly { readonly key: string; readonly value: number }[] }

/**
 * A probabilistic event that fired. The meaning of `value` depends on the event: for example the microseconds of a
 * delay, or how much unsynced data of a file survived a machine crash.
 */
export interface FiredChoice {
  readonly key: string
  readonly value: number
  readonly time: Micros
}

/**
 * Converts a sent frame into what the receiver gets: a complete, independent message, with its size on the wire and a
 * hash of its content. Called exactly once per frame, when it is sent.
 */
export interface FrameTransfer {
  transfer(frame: Frame): { readonly body: object; readonly size: number; readonly hash: number }
}

/** For tests of the digest: inverts one bit of the n-th (from 1) frame hash, disk write or draw. */
export interface Flip {
  readonly kind: 'frame' | 'disk' | 'draw'
  readonly nth: number
}

/** An error that node code did not catch and that ended its process. An InvariantError is a bug in that code. */
export interface ProcessCrash {
  readonly node: string
  readonly incarnation: number
  readonly time: Micros
  readonly error: unknown
}

export interface SimulationOptions {
  /** The seed of all draws. */
  readonly rootKey: RootKey
  readonly codec: FrameTransfer
  readonly network: NetworkModel
  readonly disk: DiskModel
  readonly interleaving: InterleavingModel
  readonly choices: ChoiceModel
  /** Faults that Kafka once had, and that this simulation has again. */
  readonly defects: Defects
  /** Corrections of known issues of today's Kafka. */
  readonly fixes: Fixes
  /** Legal but rare choices that the cluster and the clients make often. */
  readonly buggify?: Buggify
  readonly observers: readonly Observer[]
  readonly trace?: TraceSink
  /**
   * Whether the operating systems give up a connection if the other end confirms nothing, see timeouts.ts. Absent:
   * false, because the clients of a simulation all have timeouts of their own, which are shorter.
   */
  readonly connectionsTimeOut?: boolean
  /** What the wall clock of a machine shows at time 0 if no fault has set it wrong. */
  readonly epochMs: Millis
  readonly flip?: Flip
}
