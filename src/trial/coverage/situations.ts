/**
 * What a trial has reached, as the search sees it. A situation is a mark, a kind of fault that fires, or two of these
 * in quick succession. Each is kept with the moment at which the trial has first reached it, so that a varied plan can
 * fire there.
 */
import { mix, mixString } from '../../base/random.ts'
import { type Micros, US_PER_MS } from '../../base/time.ts'

export interface CoveredSituation {
  /** A hash of 24 bits, odd for a pair. */
  readonly id: number
  /** From the beginning of the fault phase. */
  readonly atUs: Micros
  /** Index among the servers of the plan; -1: a client, or a fault. */
  readonly server: number
}

export interface Reached {
  /** Packed, because an interrupted campaign keeps hundreds of them for each trial: see `situationsOf`. */
  readonly situations: string
  /** The faults that have fired: id, and time from the beginning of the fault phase. */
  readonly struck: readonly (readonly [id: number, atUs: Micros])[]
}

/** Two marks are a pair if the second follows within this time. */
const PAIR_US = 300 * US_PER_MS
/** Times are packed into 31 bits. */
const LATEST_US = 0x7fff_ffff

export class SituationRecorder {
  private readonly servers: readonly string[]
  private startUs = Infinity
  private endUs = Infinity
  /** When each mark was last reached, by its hash. */
  private readonly recent = new Map<number, Micros>()
  private readonly ids = new Set<number>()
  private readonly words: number[] = []
  private readonly struck: [number, Micros][] = []

  constructor(servers: readonly string[]) {
    this.servers = servers
  }

  /** Only the fault phase counts: no varied plan can fire before or after it. */
  begin(now: Micros, chaosUs: Micros): void {
    this.startUs = now
    this.endUs = now + Math.min(chaosUs, LATEST_US)
  }

  mark(name: string, node: string, time: Micros): void {
    if (time < this.startUs || time >= this.endUs) return
    const hash = mixString(0, name)
    this.add((hash >>> 8) & ~1, node, time)
    for (const [earlier, since] of this.recent) {
      if (time - since > PAIR_US) this.recent.delete(earlier)
      else if (earlier !== hash) this.add((mix(mix(1, earlier), hash) >>> 8) | 1, node, time)
    }
    this.recent.set(hash, time)
  }

  fault(id: number, kind: string, time: Micros): void {
    this.struck.push([id, time - this.startUs])
    this.mark(`fault ${kind}`, '', time)
  }

  get reached(): Reached {
    const bytes = Buffer.alloc(4 * this.words.length)
    this.words.forEach((word, at) => bytes.writeInt32LE(word, 4 * at))
    return { situations: bytes.toString('base64'), struck: this.struck }
  }

  private add(id: number, node: string, time: Micros): void {
    if (this.ids.has(id)) return
    this.ids.add(id)
    this.words.push((id << 8) | ((this.servers.indexOf(node) + 1) & 0xff), time - this.startUs)
  }
}

export const isPair = ({ id }: CoveredSituation): boolean => (id & 1) === 1

export function situationsOf({ situations }: Reached): CoveredSituation[] {
  const bytes = Buffer.from(situations, 'base64')
  return Array.from({ length: Math.floor(bytes.length / 8) }, (_, at) => {
    const word = bytes.readInt32LE(8 * at)
    return { id: word >>> 8, server: (word & 0xff) - 1, atUs: bytes.readInt32LE(8 * at + 4) }
  })
}
