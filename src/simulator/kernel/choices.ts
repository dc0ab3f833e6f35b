/**
 * The choice log: every probabilistic event that fired, with a key for what it affected. Keys change as little as
 * possible when shrinking removes other parts of the plan. In explicit mode, exactly the listed keys fire.
 *
 * Keys: `purpose:from>to:api[.response]:n` for the n-th frame of an API on a directed path, `interleave:node:label:n`
 * for the n-th visit of a pause point, `lossy:host:path:crash` for what a file or directory lost in the n-th machine
 * crash, `force:node:site:subject:n` for the n-th visit of an intermittent buggify site.
 */
import type { Micros } from '../../base/time.ts'
import type { ChoiceModel, FiredChoice } from './options.ts'
import type { TraceSink } from '../trace/trace.ts'

/** Explicit choices of one path: frame code (see `frameCode`) -> purpose -> value. */
export type PathChoices = ReadonlyMap<number, ReadonlyMap<string, number>>

/**
 * What happened to a frame. `delay`: it was delayed. `break`: the connection broke at this frame. `lost`, `late`: it
 * was lost or delayed when its connection broke. `drop`: it waited at a blocked path, and was lost when its sender
 * closed the connection.
 */
export type FramePurpose = 'delay' | 'break' | 'lost' | 'late' | 'drop'

/** One number for (API, request or response, n). */
export function frameCode(frameIndex: number, nth: number): number {
  return frameIndex * 0x100000000 + nth
}

/** API and direction as one small number. */
export function frameIndex(apiKey: number, isResponse: boolean): number {
  return apiKey * 2 + (isResponse ? 1 : 0)
}

/** API and direction as a part of a key. */
export const frameKind = (index: number): string => `${index >>> 1}${(index & 1) === 1 ? '.response' : ''}`

export function frameKey(purpose: FramePurpose, from: string, to: string, index: number, nth: number): string {
  return `${purpose}:${from}>${to}:${frameKind(index)}:${nth}`
}

export class Choices {
  readonly fired: FiredChoice[] = []
  readonly model: ChoiceModel
  /** When false, frames are no longer delayed or broken at random (after healing). */
  isActive = true
  private readonly explicit = new Map<string, number>()
  private readonly paths = new Map<string, Map<number, Map<string, number>>>()
  /** Nodes for which the plan lists a delay at a pause point. */
  private readonly interleaved = new Set<string>()
  private readonly trace: TraceSink | undefined

  constructor(model: ChoiceModel, trace: TraceSink | undefined) {
    this.model = model
    this.trace = trace
    if (model.mode === 'explicit') for (const { key, value } of model.fired) this.list(key, value)
  }

  get isExplicit(): boolean {
    return this.model.mode === 'explicit'
  }

  fire(key: string, value: number, time: Micros): void {
    this.fired.push({ key, value, time })
    this.trace?.choice(time, key, value)
  }

  explicitValue(key: string): number | undefined {
    return this.explicit.get(key)
  }

  /** Explicit choices for frames from one host to another; undefined when there are none. */
  onPath(from: string, to: string): PathChoices | undefined {
    return this.paths.get(`${from}>${to}`)
  }

  interleaves(node: string): boolean {
    return this.interleaved.has(node)
  }

  /** Indexes a listed choice by its key, and for quick checks by node or path. */
  private list(key: string, value: number): void {
    this.explicit.set(key, value)
    const [purpose, where, api, nth] = key.split(':')
    if (purpose === 'interleave' && where !== undefined) this.interleaved.add(where)
    if (where === undefined || !where.includes('>') || api === undefined || nth === undefined) return
    const code = frameCode(frameIndex(Number.parseInt(api, 10), api.endsWith('.response')), Number(nth))
    let frames = this.paths.get(where)
    if (frames === undefined) this.paths.set(where, (frames = new Map()))
    let purposes = frames.get(code)
    if (purposes === undefined) frames.set(code, (purposes = new Map()))
    purposes.set(purpose!, value)
  }
}
