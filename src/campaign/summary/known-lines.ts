/** The part of a campaign's summary that lists the known issues of Kafka and of client libraries that trials met. */
import { sourceText } from '../../../checkers/known-source.ts'
import { groupBy } from '../../base/group-by.ts'
import { count } from '../../base/text/words.ts'
import type { CampaignOutcome, KnownIssueFinding } from '../campaign-outcome.ts'
import { KNOWN_ISSUES } from '../../catalogue/known-issues/known-issues.ts'
import { upstreamStatus } from '../../catalogue/known-issues/upstream.ts'

type Known = Pick<CampaignOutcome, 'known' | 'unlistedKnown'>

/** A heading for each source, and a line for each issue with its symptom, one seed, and what upstream knows of it. */
export function knownLines({ known, unlistedKnown = {} }: Known, isVerbose: boolean): readonly string[] {
  return [...groupBy(known, ({ source }) => sourceText(source))].flatMap(([source, findings]) => [
    `${source} (counted as known, and fails no trial):`,
    ...[...groupBy(findings, ({ fix }) => fix)].flatMap(([id, same]) =>
      issueLines(same[0]!, same.length + (unlistedKnown[id] ?? 0), isVerbose),
    ),
  ])
}

function issueLines(first: KnownIssueFinding, findings: number, isVerbose: boolean): readonly string[] {
  const { fix: id, anomaly, seed, link, command } = first
  // The catalogue has neither the bugs of client libraries, nor the retired ids of a stored campaign.
  const issue = KNOWN_ISSUES.find(one => one.id === id)
  const facts = [count(findings, 'finding'), `seed ${seed}`]
  if (issue?.upstream.status === 'not-found') facts.push('no upstream report')
  else if (issue !== undefined) facts.push(upstreamStatus(issue.upstream, name => name))
  // `trial explain` has the link of a Kafka issue, but no link for a client's bug.
  if (isVerbose || first.source === 'client') facts.push(link)
  return [
    `  ${id}: ${issue?.symptom ?? anomaly} (${facts.join('; ')})`,
    ...(isVerbose && command !== undefined ? [`    ${command}`] : []),
  ]
}
