/**
 * Takes the lines that `trial init` proposes from the findings of a run without faults. A finding names the line that
 * would declare its behaviour as intended.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Finding } from '../../../checkers/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import type { SinkDefinition } from '../../service/definition/definition.ts'
import { evaluateConfig } from '../../trial/input/load-config.ts'
import type { Draft } from './draft.ts'
import { withProposedSink } from './propose-sinks.ts'

/** One finding may hide another, which only a trial with the first line shows. */
const MAX_TRIALS = 4

const SAW: Readonly<Record<string, (sink: string) => string>> = {
  'never-handled': sink => `some input did not reach ${sink}`,
  'handled-twice': sink => `some input reached ${sink} more than once`,
}

/** @returns the same draft if the findings name no further line */
export async function withLinesOf(findings: readonly Finding[], draft: Draft): Promise<Draft> {
  // A service that loops or commits the wrong offset repeats its work by mistake, whatever its sinks tolerate.
  if (findings.some(one => one.anomaly === 'commit-off-by-one' || 'livelock' in serviceEvidence(one))) return draft
  let next = draft
  const known = new Set<string>()
  for (const finding of findings) {
    const { accept, acceptInFeed, topic } = serviceEvidence(finding)
    if (acceptInFeed) next = withFeedLine(next, topic, acceptInFeed)
    if (!accept || known.has(accept)) continue
    known.add(accept)
    const entries = (await evaluateConfig(`export default { ${accept} }`, 'sinks.ts')) as Record<string, SinkDefinition>
    for (const [sink, settings] of Object.entries(entries)) {
      // A wrong value may be a lost update, which only the cause in the report of a run can tell.
      const saw = settings.role === undefined ? SAW[finding.anomaly] : (name: string) => `${name} held no usual results`
      if (saw !== undefined) next = withProposedSink(next, sink, settings, name => `without faults, ${saw(name)}`)
    }
  }
  return isDeepStrictEqual([next.feeds, next.proposedSinks], [draft.feeds, draft.proposedSinks]) ? draft : next
}

function withFeedLine(draft: Draft, topic: string | undefined, line: string): Draft {
  const [field, value] = line.split(/: (.*)/s)
  const feeds = draft.feeds.map(feed =>
    feed.topic === topic ? { ...feed, fields: { ...feed.fields, [field!]: value! } } : feed,
  )
  return { ...draft, feeds }
}

/** Repeats a trial with the lines that its findings name, to show whether the config works once they are accepted. */
export async function triedWithLines<T>(
  first: Draft,
  trial: (draft: Draft) => Promise<T>,
  findingsOf: (tried: T) => readonly Finding[],
): Promise<readonly [Draft, T]> {
  let draft = first
  for (let count = 1; ; count++) {
    const tried = await trial(draft)
    const next = count < MAX_TRIALS ? await withLinesOf(findingsOf(tried), draft) : draft
    if (next === draft) return [draft, tried]
    draft = next
  }
}
