/** What a scene is, and how its two observations become a result. */
import { isDeepStrictEqual } from 'node:util'
import type { KnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import type { Shape } from './stage/shapes.ts'
import type { Stage } from './stage/stage.ts'

export interface Scene<Observation = unknown> {
  readonly id: KnownIssueId
  /** What the scene does, in one sentence for the reference. */
  readonly does: string
  /** The one point in which the control differs, in one sentence. */
  readonly control: string
  readonly shape: Shape
  /** `scene`: the cluster is of no use after the scene, but is after the control. `both`: after either. */
  readonly spoils?: 'scene' | 'both'
  /** Throws if a step before the observation does not go as planned. */
  play(stage: Stage, isControl: boolean): Promise<Observation>
  /** What `play` returns if Kafka has the issue. */
  readonly harm: NoInfer<Observation>
  /** What the control must return. */
  readonly harmless: NoInfer<Observation>
}

export const defineScene = <Observation>(scene: Scene<Observation>): Scene => scene

export type Result =
  | { readonly verdict: 'seen' | 'not seen'; readonly observed: unknown; readonly inControl: unknown }
  | { readonly verdict: 'unknown'; readonly reason: string }

/**
 * Plays the control, then the scene. Both outcomes are stated, because "anything but the harm" would also accept a
 * control in which nothing worked.
 */
export async function checkScene(
  { harm, harmless }: Pick<Scene, 'harm' | 'harmless'>,
  play: (isControl: boolean) => Promise<unknown>,
): Promise<Result> {
  const unknown = (reason: string): Result => ({ verdict: 'unknown', reason })
  let part = 'control'
  try {
    const inControl = await play(true)
    if (isDeepStrictEqual(inControl, harm)) return unknown('the control shows the harm, too')
    if (!isDeepStrictEqual(inControl, harmless)) return unknown(`the control gave ${JSON.stringify(inControl)}`)
    part = 'scene'
    const observed = await play(false)
    if (isDeepStrictEqual(observed, harm)) return { verdict: 'seen', observed, inControl }
    if (isDeepStrictEqual(observed, harmless)) return { verdict: 'not seen', observed, inControl }
    return unknown(`the scene gave ${JSON.stringify(observed)}, which is neither the harm nor what the control gave`)
  } catch (error) {
    return unknown(`the ${part} failed: ${error instanceof Error ? error.message : String(error)}`)
  }
}
