/**
 * Additions to a plan beside its workload and its schedule of faults: special faults, the server settings that belong
 * to them, and words that describe them. Each addition draws from its own random stream, so that a new addition
 * leaves the rest of every plan unchanged.
 */
import type { Random } from 'fast-check'
import type { Micros, Millis } from '../base/time.ts'
import type { BuggifySite } from '../config/buggify.ts'
import type { ClusterConfig, ServerConfig, ServerSpec } from '../config/cluster.ts'
import type { ClientSpec, PlanOperation, TopicSpec } from '../config/workload.ts'
import type { Coordinators, Focus } from '../nemesis/draw-action.ts'
import type { Fault, FaultFamily } from '../nemesis/fault.ts'
import { rootOf } from './seed-random.ts'

export interface Addition {
  readonly server?: Partial<ServerConfig>
  readonly faults?: readonly Fault[]
  readonly buggify?: readonly BuggifySite[]
  /** Additional length of the phase with faults. */
  readonly longerUs?: Micros
  /** Every power failure that loses part of a file cuts it inside a write. */
  readonly tearsWrites?: boolean
  readonly words?: readonly string[]
  /** Words that are true only while one of `faults` is in the plan. */
  readonly wordsOfFaults?: readonly string[]
}

export interface Place {
  /** Id of the addition's first fault. */
  readonly firstId: number
  /** Number of faults that may be added within the requested fault rate. */
  readonly room: number
}

/** The rest of the plan, as far as additions depend on it. */
export interface Surroundings {
  readonly families: readonly FaultFamily[]
  /** Length of the phase with faults. */
  readonly chaosUs: Micros
  /** The user has asked for this length. */
  readonly isChaosFixed: boolean
  /** The measure for durations of faults: twice the session time-out (schedule.ts). */
  readonly maxOutageUs: Micros
  /** True: a crash may take down the whole machine, which then loses unsynced writes. */
  readonly machineCrashes: boolean
  readonly clocksFail: boolean
  readonly cluster: ClusterConfig
  readonly servers: readonly ServerSpec[]
  readonly server: ServerConfig
  /** Replicas that a partition can do without. */
  readonly spare: number
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  readonly coordinators: Coordinators
  /** Hosts that run users' services. */
  readonly services: readonly string[]
  /** Host of their database; undefined: they have none. */
  readonly database: string | undefined
  /** They keep data in SQLite. */
  readonly hasSqlite?: boolean
  /** Partitions of the topics and of the coordinators. */
  readonly partitions: readonly Focus[]
  readonly requestTimeoutMs: Millis
  readonly deliveryTimeoutUs: Micros
}

export interface AdditionBounds extends Surroundings, Place {
  /** Faults drawn so far. */
  readonly others: readonly Fault[]
  /** Number of log directories of a broker. */
  readonly logDirs: number
}

type Draw<A extends Addition> = (bounds: AdditionBounds, random: Random) => A

export class Additions {
  readonly faults: Fault[] = []
  readonly buggify: BuggifySite[] = []
  private readonly words: { readonly word: string; readonly faults?: readonly Fault[] }[] = []
  server: Partial<ServerConfig> = {}
  longerUs: Micros = 0
  tearsWrites = false
  private readonly seed: string
  private readonly surroundings: Surroundings
  private scheduled: readonly Fault[]
  private room: number

  /** `maxFaults`: the limit for the whole plan, including the `scheduled` faults. */
  constructor(seed: string, surroundings: Surroundings, scheduled: readonly Fault[], maxFaults: number) {
    this.seed = seed
    this.surroundings = surroundings
    this.scheduled = scheduled
    this.room = maxFaults - scheduled.length
  }

  /**
   * Draws an addition, and counts its faults against the limit. `stream`: name of the addition's random stream. It must
   * never change, because it decides what is drawn.
   */
  add<A extends Addition>(stream: string, draw: Draw<A>): A {
    const added = this.addUnlimited(stream, draw)
    this.room -= added.faults?.length ?? 0
    return added
  }

  /** For a long sequence that other faults would break: if it is drawn, it replaces all faults drawn so far. */
  addInstead<A extends Addition>(stream: string, draw: Draw<A>): A {
    const before = this.faults.length
    const added = this.addUnlimited(stream, (bounds, random) => draw({ ...bounds, firstId: 0, others: [] }, random))
    if (this.faults.length === before) return added
    this.scheduled = []
    this.faults.splice(0, before)
    return added
  }

  /** Describes the additions in a plan with these faults. A later addition may have removed some. */
  describe(left: readonly Fault[]): readonly string[] {
    return this.words.flatMap(({ word, faults }) =>
      faults === undefined || faults.some(fault => left.includes(fault)) ? [word] : [],
    )
  }

  /** Like `add`, for faults that are rare or depend on each other: they do not count against the limit. */
  addUnlimited<A extends Addition>(stream: string, draw: Draw<A>): A {
    const others = [...this.scheduled, ...this.faults]
    const bounds: AdditionBounds = {
      ...this.surroundings,
      firstId: others.length,
      room: this.room,
      others,
      logDirs: this.server.logDirs ?? 1,
    }
    const added = draw(bounds, rootOf(`${this.seed}/${stream}`).random)
    this.faults.push(...(added.faults ?? []))
    this.longerUs = Math.max(this.longerUs, added.longerUs ?? 0)
    this.tearsWrites ||= added.tearsWrites === true
    this.buggify.push(...(added.buggify ?? []))
    for (const word of added.words ?? []) this.words.push({ word })
    for (const word of added.wordsOfFaults ?? []) this.words.push({ word, faults: added.faults ?? [] })
    this.server = { ...this.server, ...added.server }
    return added
  }
}
