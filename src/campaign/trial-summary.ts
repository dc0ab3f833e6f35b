/** What a campaign keeps of the result of a trial. */
import { notesOf } from '../trial/users/notes.ts'
import { placeCountsOf } from '../trial/users/place-counts.ts'
import { type TrialResult, whyUnknown } from '../trial/trial-result.ts'
import type { CampaignJob, TrialSummary } from './campaign.ts'

export function summaryOf(result: TrialResult, wallMs: number): Omit<TrialSummary, keyof CampaignJob> {
  const anomalies: { [name: string]: number } = {}
  const allowedOfUsers: { [name: string]: number } = {}
  for (const finding of result.findings) {
    const name = `${finding.anomaly}:${finding.status}`
    anomalies[name] = (anomalies[name] ?? 0) + 1
    if (finding.isUsers !== true || finding.status !== 'allowed') continue
    const why = `${finding.anomaly}:${finding.guarantee === null ? 'accepted' : 'by-kafka'}`
    allowedOfUsers[why] = (allowedOfUsers[why] ?? 0) + 1
  }
  const reason = result.verdict === 'unknown' ? whyUnknown(result) : undefined
  const sideEffects = placeCountsOf(result.results)
  const notes = notesOf(result.results)
  return {
    verdict: result.verdict,
    virtualUs: result.virtualUs,
    wallMs,
    events: result.digests.eventCount,
    digest: result.digests.events,
    marks: result.marks,
    ...(result.reached === undefined ? {} : { reached: result.reached }),
    anomalies,
    known: result.findings.flatMap(finding =>
      finding.known === undefined ? [] : [{ anomaly: finding.anomaly, ...finding.known }],
    ),
    owed: result.owed,
    ...(Object.keys(allowedOfUsers).length === 0 ? {} : { allowedOfUsers }),
    ...(sideEffects === undefined ? {} : { sideEffects }),
    ...(notes.length === 0 ? {} : { notes }),
    ...(result.verdict === 'unknown' && result.results.some(({ isHopeless }) => isHopeless)
      ? { isHopeless: true }
      : {}),
    ...(reason === undefined ? {} : { reason }),
  }
}
