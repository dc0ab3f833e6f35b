/** Runs the plans of a trial's probes, and describes the risks that they show. */
import type { Finding } from '../../../../checkers/contract.ts'
import { isError } from '../../../base/runtime/built-ins.ts'
import type { Plan } from '../../../plan/plan.ts'
import { trialSeed } from '../../../plan/seed-random.ts'
import { faultsOf } from '../../../plan/sweep/experiment.ts'
import { homeOf, reproduceLines, seedCommand } from '../../../replay/reproduce-lines.ts'
import { originOf } from '../../../replay/plan-of-origin.ts'
import { explainFailure } from '../../../replay/run-store/report-failure.ts'
import type { Risk } from '../../../plan/conditions/condition-results.ts'
import { runAttributed } from '../../../trial/attribution/attribute-findings.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import type { CheckPlanOptions } from '../../../trial/check-plan.ts'
import { shrinkClocks } from '../../../trial/shrink-clocks.ts'
import { type FailedTrial, unshrunk } from '../../../trial/shrink-failure.ts'
import { firstBad, type TrialResult, whyUnknown } from '../../../trial/trial-result.ts'
import { planOfSeed, wasInjected } from '../../../trial/users/scenario-trial.ts'
import { reducedConditionsOf, unmetConditions } from '../../../trial/users/unmet-conditions.ts'
import type { WorkerOptions } from './options.ts'
import type { ListedRun } from '../../../plan/conditions/run-list.ts'
import type { ProbeRun, ProbeVerdict } from '../../../plan/conditions/risk-search.ts'
import { addCodeCounts, type CodeCounts } from '../../../base/runtime/code-counts.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import type { FoundRisk } from '../../../plan/conditions/broken-kinds.ts'
import { damageIn, type DamageRisk, worstDamage } from '../../../trial/users/damage-risks.ts'
import type { TrialSummary } from '../trial-summary.ts'
import { coded } from '../../../../checkers/verdict.ts'
import { withProbeInput } from './shared-input.ts'
import { unexplainedIn } from './unexplained-records.ts'
import { tokenOf } from '../../../trial/input/resolve-token.ts'
import { riskFields } from '../../../replay/risk-fields.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

const violationsIn = ({ findings }: TrialResult): readonly Finding[] =>
  findings
    .filter(({ status, isClusterBug }) => status === 'bad' && isClusterBug !== true)
    .sort((a, b) => Number(isDuplicate(a)) - Number(isDuplicate(b)))

function verdictOf(trial: Omit<FailedTrial, 'finding'>): ProbeVerdict {
  const { result } = trial
  const anomalies = [...new Set(violationsIn(result).map(({ anomaly }) => anomaly))]
  if (anomalies.length > 0) return { anomalies }
  const unexplained = unexplainedIn(result)
  const unstated = unexplained && [unexplained.line]
  if (unexplained?.loss) return { anomalies: [unexplained.loss.anomaly], unstated }
  if (result.verdict === 'unknown')
    return { anomalies, unstated, reason: 'a checker could not decide', ...whyUnknown(result) }
  const reason = whyMissed(trial)
  return reason === undefined ? { anomalies } : { anomalies, reason, isMissed: true }
}

type ProbeName = Pick<ListedRun, 'choice' | 'draw'>

const keyOf = ({ choice, draw = 0 }: ProbeName): string => JSON.stringify([choice, draw])

function whyMissed({ plan, workload, result }: Omit<FailedTrial, 'finding'>): string | undefined {
  const bug = firstBad(result)
  if (bug !== undefined) return `the simulated cluster broke a rule (${bug.anomaly}: ${bug.title})`
  const [unmet] = unmetConditions(plan, workload, result)
  if (unmet !== undefined) return `${unmet} did not come about`
  const known = result.findings.find(finding => finding.known !== undefined)?.known
  return known && `the run has met a known issue (${known.fix})`
}

export const reasonOfError = (error: unknown) => coded('trial-error', isError(error) ? error.message : String(error))

interface Listener {
  readonly checkOptions: CheckPlanOptions
  readonly onResult?: (choice: TrialChoice, result: TrialResult) => void
}

export class ProbeRuns {
  /** The statements of the service that these runs have reached. */
  private code: CodeCounts | undefined = undefined
  /** What valid runs have shown about the invariants of a consumer. */
  private readonly damage: DamageRisk[] = []
  private readonly seed: string
  private readonly options: WorkerOptions
  private readonly workload: SimulatedService
  private readonly checkOptions: CheckPlanOptions
  private readonly onResult: Listener['onResult']
  private readonly failed = new Map<string, Omit<FailedTrial, 'finding'>>()

  constructor(seed: string, options: WorkerOptions, workload: SimulatedService, { checkOptions, onResult }: Listener) {
    this.onResult = onResult
    this.seed = seed
    this.options = options
    this.workload = workload
    this.checkOptions = checkOptions
  }

  /** As in a campaign whose seed is the seed of this trial, so that `runTrials` can repeat the run. */
  seedOf({ draw = 0 }: Partial<ProbeRun>): string {
    return trialSeed(this.seed, draw)
  }

  choiceOf({ choice }: Pick<ProbeRun, 'choice'>): TrialChoice {
    return withProbeInput(choice, this.options, this.workload)
  }

  async simulate(run: ProbeRun): Promise<Omit<FailedTrial, 'finding'>> {
    const { options, workload, checkOptions } = this
    const plan = await planOfSeed(this.seedOf(run), { ...options.generate, ...this.choiceOf(run) }, workload)
    return { plan, workload, result: await runAttributed(plan, workload, checkOptions) }
  }

  async run(run: ProbeRun): Promise<ProbeVerdict> {
    if (this.checkOptions.isInterrupted?.() === true)
      return { anomalies: [], reason: 'the campaign was interrupted', isMissed: true }
    try {
      const trial = await this.simulate(run)
      const { plan, result } = trial
      this.onResult?.(run.choice, result)
      for (const { code } of result.results) if (code) this.code = addCodeCounts(this.code, code)
      // Limits on other damage hold only within the bounds of the definition.
      for (const one of result.verdict === 'valid' ? damageIn(result.results) : [])
        if (one.cause !== undefined || one.limit === 'ordered')
          this.damage.push({
            ...one,
            ...faultsOf(run.choice),
            token: tokenOf(plan, result.digests, undefined) ?? null,
            command: this.commandOf(run),
          })
      const verdict = verdictOf(trial)
      if (verdict.anomalies.length > 0) this.failed.set(keyOf(run), trial)
      return {
        ...verdict,
        writesBatches: result.results.some(one => one.writesBatches),
        isInjected: wasInjected(plan, result),
        reduced: reducedConditionsOf(result),
        ...(verdict.reason !== undefined && { command: this.commandOf(run) }),
      }
    } catch (error) {
      return { anomalies: [], ...reasonOfError(error), command: this.commandOf(run) }
    }
  }

  /** The first violation of a probe that has run. */
  failureOf(run: ProbeName): FailedTrial | undefined {
    const trial = this.failed.get(keyOf(run))
    const finding = trial && violationsIn(trial.result)[0]
    return finding && { ...trial, finding }
  }

  addedTo(summary: TrialSummary): TrialSummary {
    const { code, damage } = this
    return {
      ...summary,
      ...(code && { code: addCodeCounts(summary.code, code) }),
      ...(damage.length > 0 && { damage: worstDamage(summary.damage, damage) }),
    }
  }

  /** The campaign writes the report from the token, unless another run shows the same risk better. */
  async riskOf({ anomaly, require, brokenKinds, ...run }: FoundRisk): Promise<Risk> {
    const { conditions = {}, variant } = run.choice
    const trial = this.failed.get(keyOf(run))!
    const found = unexplainedIn(trial.result)?.loss
    const evidence = found
      ? { ...found, token: tokenOf(trial.plan, trial.result.digests, undefined) ?? null }
      : await this.explain(trial, anomaly)
    return {
      conditions,
      ...(brokenKinds && { conditions: { ...conditions, brokenRecords: 1 }, brokenKinds }),
      ...(variant !== undefined && { variant }),
      anomaly,
      ...evidence,
      ...faultsOf(run.choice),
      ...(require !== undefined && { require }),
      command: this.commandOf(run, evidence.token ?? undefined),
      report: null,
    }
  }

  async explain(
    trial: Omit<FailedTrial, 'finding'>,
    anomaly: string,
  ): Promise<Pick<Risk, 'title' | 'cause' | 'write' | 'clientBug' | 'wrongClocks' | 'token'>> {
    const finding = violationsIn(trial.result).find(one => one.anomaly === anomaly)!
    // The search for risks has lowered the skew already, and its command names that value.
    const failure = unshrunk(await shrinkClocks({ ...trial, finding }, plan => this.runAgain(plan), true))
    // A risk is still reported if its explanation fails.
    const explained = await explainFailure(failure, this.workload, this.options).catch(() => undefined)
    const { causes: [cause] = [], wrongClocks } = explained ?? {}
    return {
      title: finding.title,
      ...riskFields(finding, cause),
      ...(wrongClocks && { wrongClocks }),
      token: failure.token ?? null,
    }
  }

  private async runAgain(plan: Plan): Promise<TrialResult | undefined> {
    if (this.checkOptions.isInterrupted?.() === true) return undefined
    return runAttributed(plan, this.workload, { ...this.checkOptions, coverage: false }).catch(() => undefined)
  }

  private commandOf(run: ProbeRun, token?: string): string {
    const { options, workload } = this
    const origin = originOf({ seed: this.seedOf(run), choice: this.choiceOf(run) }, options, workload)
    const home = homeOf(workload, options.configFile, options.test)
    const unknownHome = { home, origin, target: token, anomaly: 'valid', expect: 'valid' }
    return seedCommand(origin, home) ?? reproduceLines(unknownHome).command
  }
}
