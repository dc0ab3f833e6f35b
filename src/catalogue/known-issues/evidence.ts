/** Says on which releases of real Kafka a known issue was seen. The manual and `trial explain` both use this. */
import { RESULTS_BY_RELEASE } from './results-by-release.ts'

/** The description of a reproducer in test/real-kafka. */
export interface SceneText {
  readonly id: string
  readonly does: string
  readonly control: string
}

type ReleaseResult = 'seen' | 'not seen' | 'not tried'

/** A reproducer is only added after it has shown its issue on this release. */
const SIMULATED_RELEASE = '4.3.1'
export const TRIED_RELEASES: readonly string[] = [SIMULATED_RELEASE, ...Object.keys(RESULTS_BY_RELEASE)]

export function resultOn(release: string, id: string, scenes: readonly SceneText[]): ReleaseResult {
  if (release === SIMULATED_RELEASE) return scenes.some(scene => scene.id === id) ? 'seen' : 'not tried'
  return RESULTS_BY_RELEASE[release]?.[id] ?? 'not tried'
}

export function describeEvidence(id: string, scenes: readonly SceneText[]): string {
  const scene = scenes.find(one => one.id === id)
  if (scene === undefined) return 'not tried on any release. The issue was only read in the source.'
  const results = TRIED_RELEASES.map(release => resultOn(release, id, scenes))
  return [
    `${results.map((result, at) => `${result} on ${TRIED_RELEASES[at]}`).join(', ')}.`,
    ...(results.includes('not seen') ? ['A release can have the issue although the reproducer does not show it.'] : []),
    `Reproducer (\`npm run reproduce -- ${id}\`): ${scene.does} Control: ${scene.control}`,
  ].join(' ')
}
