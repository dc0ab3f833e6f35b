/** Takes from a finding and its report what a campaign needs to describe a risk, and to recognize it again. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { builtInEvidence } from '../../checkers/evidence/evidence.ts'
import type { RiskReport } from '../../reports/report-model.ts'
import { masked } from '../base/secrets/secrets.ts'
import type { Risk } from '../plan/conditions/condition-results.ts'
import type { ReportedFailure } from './run-store/report-failure.ts'

type Texts = Pick<ReportedFailure, 'report' | 'labelled' | 'inProduction'>

export const riskReport = ({ report, labelled, inProduction }: Texts): RiskReport => ({
  report,
  ...(labelled && { story: labelled.story, causes: labelled.causes }),
  ...(inProduction !== undefined && { inProduction }),
})

export function riskFields(finding: Finding, cause: Cause | undefined): Pick<Risk, 'cause' | 'write' | 'clientBug'> {
  const { place, missed } = builtInEvidence(finding)
  const write = place ?? missed?.join(', ') ?? cause?.evidence['place'] ?? cause?.source
  const clientBug = cause?.evidence['software'] ?? finding.clientBug
  return {
    ...(cause && { cause: cause.code }),
    ...(typeof write === 'string' && { write: masked(write) }),
    ...(typeof clientBug === 'string' && { clientBug }),
  }
}
