/** Plays scenes one after another, on as few clusters as they allow, and cuts the list into shares for CI. */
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

const SHARE_SECONDS = 120

/** Scenes of one shape follow each other, and those that spoil their cluster come last among them. */
function inPlayingOrder(scenes: readonly Scene[]): Scene[] {
  const shapes = [...new Set(scenes.map(scene => scene.shape))]
  const rank = (scene: Scene): number => 2 * shapes.indexOf(scene.shape) + Number(scene.spoils !== undefined)
  return scenes.toSorted((a, b) => rank(a) - rank(b))
}

/** Every scene is in one share. A share takes about two minutes, with the starts of its clusters. */
export function sharesOf(scenes: readonly Scene[]): Scene[][] {
  const shares: Scene[][] = []
  let seconds = Infinity
  let last: Scene | undefined
  for (const scene of inPlayingOrder(scenes)) {
    const start = 5 + 4 * new Set([...scene.shape.brokers, ...scene.shape.controllers]).size
    const own = scene.seconds + (scene.spoils === 'both' ? start : 0)
    seconds += own + (last?.shape === scene.shape && last.spoils === undefined ? 0 : start)
    if (seconds > SHARE_SECONDS) {
      shares.push([])
      seconds = start + own
    }
    shares.at(-1)!.push(scene)
    last = scene
  }
  return shares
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
