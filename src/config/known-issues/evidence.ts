/** Says whether a known issue was seen on real Kafka, or only read in its source. */
import type { KnownIssue } from './known-issue.ts'

/** What a scene of test/real-kafka says of itself. */
export interface SceneText {
  readonly id: string
  readonly does: string
  readonly control: string
}

export function describeEvidence({ id }: KnownIssue, scenes: readonly SceneText[]): string {
  const own = scenes.filter(scene => scene.id === id)
  if (own.length === 0) return 'only read in the source.'
  const texts = own.map(({ does, control }) => `Reproducer: ${does} Control: ${control}`)
  return `seen on 4.3.1, by \`npm run scenes -- ${id}\`. ${texts.join(' ')}`
}
