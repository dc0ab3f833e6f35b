/**
 * Writes an HTML report for each risk of a simulated service, from the token of the run that has found it. This happens
 * after the last trial, when it is known which run stands for each risk.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { reasonOf } from '../../base/files/write-file.ts'
import type { RiskReport } from '../../../reports/report-model.ts'
import { replayRisk } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { findReproduction, type Reproduction } from '../../replay/reproduction.ts'
import { riskReport } from '../../replay/risk-fields.ts'
import { textsOf } from '../../replay/run-store/report-failure.ts'
import { prepareReport } from '../../replay/run-store/write-artifacts.ts'
import { hasCommand } from '../../config/workload-kind.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { damageIn, type DamageRisk, riskFinding } from '../../trial/users/damage-risks.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import { type CampaignRisk, conditionOf, distinctRisks, riskKey } from '../campaign-risks.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { unexplainedFinding, unexplainedIn } from '../subjects/simulation/unexplained-records.ts'

export async function withRiskReports(
  outcome: Pick<CampaignOutcome, 'workloads' | 'failures'>,
  request: CampaignRequest,
  output: CampaignOutput,
): Promise<Pick<CampaignOutcome, 'riskReports'>> {
  if (!request.writesReports) return {}
  // A sweep of real processes writes its reports while it has the recordings.
  const commands = request.workloads.filter(hasCommand).map(({ name }) => name)
  const reports: [string, RiskReport][] = []
  for (const risk of distinctRisks(outcome).filter(({ workload }) => !commands.includes(workload))) {
    const damage = outcome.workloads[risk.workload]!.damage?.find(one => riskKey(one) === riskKey(risk))
    try {
      reports.push([riskKey(risk), await writeReport(risk, damage, request)])
    } catch (error) {
      output.warn(`warning: the risk ${risk.anomaly} of ${risk.workload} has no report: ${reasonOf(error)}`)
    }
  }
  return reports.length === 0 ? {} : { riskReports: Object.fromEntries(reports) }
}

async function writeReport(
  risk: CampaignRisk,
  damage: DamageRisk | undefined,
  request: CampaignRequest,
): Promise<RiskReport> {
  const { token, anomaly, require } = risk
  if (token === null) throw new Error('its plan has no token; the replay command of the risk writes one')
  const { workloads, checkers, configFile, test, out, keepsTraces: trace, campaignPage } = request
  const reproduction = { ...(await findReproduction(token, workloads)), checkers }
  const home = homeOf(reproduction.workload, configFile, test)
  const asked = { home, anomaly }
  // Under the condition `ordered`, the same input and faults give a violation, which has a cause and a comparison.
  const isOfOrder = damage !== undefined && conditionOf(damage) === 'ordered'
  let run = isOfOrder ? await replayRisk(reproduction, asked, { require, condition: 'ordered' }) : undefined
  if (run?.finding?.anomaly !== anomaly) {
    run = await replayRisk(reproduction, asked, { require, subject: await subjectOf(risk, damage, reproduction) })
    // The token of a service with secrets has no digests of its run.
    const isSame = reproduction.lacksDigests
      ? showsRisk(run.result, risk, damage)
      : reproduction.matchesEvents(run.result.digests)
    if (!isSame) throw new Error('a second run of its plan went differently')
  }
  const prepared = prepareReport(run, out, { trace, campaignPage, isRenewed: true, keepsLatest: true })
  prepared.write()
  return riskReport(textsOf(prepared.model, prepared.report))
}

/** What the report is about, if the run has no violation. */
async function subjectOf(
  { workload: name, unexplained }: CampaignRisk,
  damage: DamageRisk | undefined,
  { plan, workload, checkers }: Reproduction,
): Promise<Finding | undefined> {
  if (damage !== undefined) return riskFinding(name, damage)
  if (unexplained === undefined) return undefined
  return unexplainedFinding(name, await runAttributed(plan, workload, checkers ? { checkers } : {}))
}

function showsRisk(result: TrialResult, risk: CampaignRisk, damage: DamageRisk | undefined): boolean {
  if (damage !== undefined)
    return damageIn(result.results).some(({ limit, amount }) => limit === damage.limit && amount === damage.amount)
  if (risk.unexplained !== undefined) return unexplainedIn(result)?.loss?.unexplained === risk.unexplained
  return result.findings.some(({ anomaly }) => anomaly === risk.anomaly)
}
