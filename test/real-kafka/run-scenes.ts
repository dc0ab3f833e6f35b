/** Plays scenes one after another, on as few clusters as they allow. */
import { checkScene, type Result, type Scene } from './scene.ts'
import type { Shape } from './stage/shapes.ts'

/** What the runner needs of a running cluster. */
export interface Venue {
  /** Plays one part, after it has undone what the last part did. */
  play(scene: Scene, isControl: boolean): Promise<unknown>
  close(): Promise<void>
}

export interface Run {
  open(shape: Shape): Promise<Venue>
  /** How often a scene with an unknown result is played at most. */
  readonly tries: number
  report(scene: Scene, result: Result, isLast: boolean): void
}

/** Scenes of one shape follow each other, and those that spoil their cluster come last among them. */
function inPlayingOrder(scenes: readonly Scene[]): Scene[] {
  const shapes = [...new Set(scenes.map(scene => scene.shape))]
  const rank = (scene: Scene): number => 2 * shapes.indexOf(scene.shape) + Number(scene.spoils !== undefined)
  return scenes.toSorted((a, b) => rank(a) - rank(b))
}

/** @returns the last result of each scene, in playing order */
export async function runScenes(scenes: readonly Scene[], run: Run): Promise<Result[]> {
  let current: { readonly shape: Shape; readonly venue: Venue } | undefined
  async function close(): Promise<void> {
    await current?.venue.close()
    current = undefined
  }
  async function play(scene: Scene, isControl: boolean): Promise<unknown> {
    if (current?.shape !== scene.shape) await close()
    current ??= { shape: scene.shape, venue: await run.open(scene.shape) }
    const observation = await current.venue.play(scene, isControl)
    if (scene.spoils === 'both' || (scene.spoils === 'scene' && !isControl)) await close()
    return observation
  }

  const results: Result[] = []
  try {
    for (const scene of inPlayingOrder(scenes))
      for (let tried = 1, isLast = false; !isLast; tried++) {
        const result = await checkScene(scene, isControl => play(scene, isControl))
        isLast = result.verdict !== 'unknown' || tried >= run.tries
        run.report(scene, result, isLast)
        if (result.verdict === 'unknown') await close()
        if (isLast) results.push(result)
      }
  } finally {
    await close()
  }
  return results
}
