/** Writes the reports that a campaign makes after its last trial. */
import type { CampaignOutcome } from '../campaign-outcome.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import { withRiskReports } from './risk-reports.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { withUnknownReports } from './unknown-reports.ts'

export const finalReports = async (
  result: Pick<CampaignOutcome, 'workloads' | 'failures' | 'clusterBugs' | 'unknownTrials'>,
  request: CampaignRequest,
  output: CampaignOutput,
): Promise<Pick<CampaignOutcome, 'unknownTrials' | 'riskReports'>> => ({
  unknownTrials: await withUnknownReports(result, request, output),
  ...(await withRiskReports(result, request, output)),
})
