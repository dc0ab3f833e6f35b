/**
 * Takes the lines that `trial init` proposes from the findings of a run without faults. A finding names the line that
 * would declare its behaviour as intended.
 */
import { isDeepStrictEqual } from 'node:util'
import type { CheckResult, Finding } from '../../checkers/contract.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { masked } from '../base/secrets/secrets.ts'
import type { SinkDefinition } from '../service/definition/sink-definition.ts'
import { evaluateConfig } from '../trial/input/load-config.ts'
import { timesCode } from './config-text.ts'
import type { Draft } from './draft.ts'
import { samplesText } from './learners/samples-learner.ts'
import { withProposedSink } from './propose-sinks.ts'

/** One finding may hide another, which only a trial with the first line shows. */
const MAX_TRIALS = 8

const SAW: Readonly<Record<string, (sink: string) => string>> = {
  'never-handled': sink => `some input did not reach ${sink}`,
  'handled-twice': sink => `some input reached ${sink} more than once`,
}

/** What a reason for an unknown verdict has shown of a sink that then gets a role. */
const SAW_FOR_ROLE: Readonly<Record<string, (sink: string) => string>> = {
  'unwritten-result': sink => `nothing was written to ${sink}`,
  'unchanged-table': sink => `no update changed a row of ${sink}. If one should, add a \`seed\` with that row instead`,
}

/** A finding, or a reason for an unknown verdict in the same form. */
export type Objection = Pick<Finding, 'anomaly' | 'evidence'>

export const objectionsIn = (failures: readonly Finding[], results: readonly CheckResult[]): readonly Objection[] => [
  ...failures,
  ...results.flatMap(({ reasonCode, declaration }) =>
    declaration ? { anomaly: reasonCode!, evidence: declaration } : [],
  ),
]

/** @returns the same draft if the findings name no further line */
export async function withLinesOf(findings: readonly Objection[], draft: Draft): Promise<Draft> {
  // A service that loops or commits the wrong offset repeats its work by mistake, whatever its sinks tolerate.
  if (findings.some(one => one.anomaly === 'commit-off-by-one' || 'livelock' in serviceEvidence(one))) return draft
  let next = draft
  const known = new Set<string>()
  for (const finding of findings) {
    const { accept, acceptInFeed, topic } = serviceEvidence(finding)
    if (acceptInFeed) next = await withFeedLine(next, topic, acceptInFeed)
    if (!accept || known.has(accept)) continue
    known.add(accept)
    const entries = await valuesIn<SinkDefinition>(accept)
    for (const [sink, settings] of Object.entries(entries)) {
      // A wrong value may be a lost update, which only the cause in the report of a run can tell.
      const ofRole = SAW_FOR_ROLE[finding.anomaly] ?? ((name: string) => `${name} held no usual results`)
      const saw = settings.role === undefined ? SAW[finding.anomaly] : ofRole
      if (saw !== undefined) next = withProposedSink(next, sink, settings, name => `without faults, ${saw(name)}`)
    }
  }
  return isDeepStrictEqual([next.feeds, next.proposedSinks], [draft.feeds, draft.proposedSinks]) ? draft : next
}

/** Evaluates the source code of an object's fields. */
export const valuesIn = async <T>(fields: string) =>
  (await evaluateConfig(`export default { ${fields} }`, 'fields.ts')) as Readonly<Record<string, T>>

async function withFeedLine(draft: Draft, topic: string | undefined, line: string): Promise<Draft> {
  const feed = draft.feeds.find(one => one.topic === topic)
  const [field, value] = line.split(/: (.*)/s) as [string, string]
  if (feed === undefined || feed.fields[field] === value || masked(line) !== line) return draft
  let code = value
  // A finding knows neither the samples nor the counts that the feed already has.
  if (field === 'filtered') {
    const { samples } = await valuesIn<number[]>(`samples: [...${feed.fields[field] ?? '[]'}, ...${value}]`)
    code = samplesText(samples!)
  }
  if (field === 'times') {
    const counts = await valuesIn<number>(`...${feed.fields[field] ?? '{}'}, ...${value}`)
    code = timesCode(Object.entries(counts))
  }
  return {
    ...draft,
    feeds: draft.feeds.with(draft.feeds.indexOf(feed), { ...feed, fields: { ...feed.fields, [field]: code } }),
  }
}

/** Repeats a trial with the lines that its findings name, to show whether the config works once they are accepted. */
export async function triedWithLines<T>(
  first: Draft,
  trial: (draft: Draft) => Promise<T>,
  findingsOf: (tried: T) => readonly Objection[],
): Promise<readonly [Draft, T]> {
  const plain = await trial(first)
  let draft = first
  let tried = plain
  for (let count = 1; count < MAX_TRIALS; count++) {
    const next = await withLinesOf(findingsOf(tried), draft)
    if (next === draft) break
    draft = next
    tried = await trial(draft)
  }
  // Lines that remove no anomaly declare nothing that the service could mean, and would only blur its failure.
  const hasHelped = findingsOf(plain).some(({ anomaly }) => findingsOf(tried).every(one => one.anomaly !== anomaly))
  return hasHelped ? [draft, tried] : [first, plain]
}
