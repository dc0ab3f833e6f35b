/**
 * The engine of the released commit 8fd9719, loaded only for its tokens of format t3. Such a token holds a seed and a
 * selection from what the old engine draws from this seed, so only the old engine can turn the token into a plan.
 */
import type { Finding, Verdict } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { WorkloadDefinition } from '../../../workloads/user/define-workload.ts'
import { programFile } from '../../base/package-folder.ts'
import { TrialError, type TrialErrorCode } from '../../base/trial-error.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Plan } from '../../plan/plan.ts'
import { FIRST_BUILD, migratedPlan, revisionOf } from './plan-1.ts'
import type { Release } from './releases.ts'
import { isAsync } from '../../config/workload-kind.ts'

/** A workload as an object of the old engine. */
interface ReleasedWorkload {
  readonly name: string
}

interface ReleasedEngine {
  readonly WORKLOADS: readonly ReleasedWorkload[]
  defineWorkload(definition: WorkloadDefinition): ReleasedWorkload
  resolveToken(
    token: string,
    workloads: readonly ReleasedWorkload[],
  ): Promise<{ readonly plan: Plan; readonly content: ReleasedContent }>
  encodeToken(content: ReleasedContent): string
  runTrial(
    plan: Plan & { readonly mends: Plan['fixes'] },
    workload: ReleasedWorkload,
  ): Promise<{ readonly verdict: Verdict; readonly findings: readonly Finding[] }>
}

interface ReleasedContent {
  readonly eventBits: number
  readonly historyBits: number
  readonly witnessBits: number
}

export interface ReleasedToken extends ReleasedContent {
  readonly plan: Plan
  readonly release: Release
  /** The token as the old engine prints it. */
  readonly token: string
}

/** Accepts any case and white space, as the old engine does when it reads tokens (it also reads O for 0). */
export const isReleasedToken = (text: string): boolean => /^\s*t\s*3/i.test(text)

let loading: Promise<ReleasedEngine> | undefined
const engine = (): Promise<ReleasedEngine> =>
  (loading ??= import(programFile('compat/8fd9719/engine.mjs').href) as Promise<ReleasedEngine>)

/** @param workloads of this engine; users' own workloads are defined again in the old engine @throws TrialError */
export async function resolveReleasedToken(token: string, workloads: readonly Workload[]): Promise<ReleasedToken> {
  const { resolveToken, encodeToken } = await engine()
  try {
    const { plan, content } = await resolveToken(token, await releasedWorkloads(workloads))
    return { ...content, plan: migratedPlan(plan, FIRST_BUILD), token: encodeToken(content), release: '8fd9719' }
  } catch (error) {
    throw translated(error)
  }
}

/**
 * Chooses the timing of heartbeats for the plan of a token. That release's timing keeps most anomalies. Beside today's
 * other timings it shifts a few runs past theirs, which today's timing shows again.
 */
export async function withFittingTiming(
  migrated: Plan,
  workloads: readonly Workload[],
  run: (plan: Plan, workload: Workload) => { readonly findings: readonly Finding[] },
): Promise<Plan> {
  const workload = workloads.find(({ name }) => name === migrated.workload)
  // A user's code may have been fixed since, so a run without findings says nothing about the timing.
  if (workload === undefined || isAsync(workload)) return migrated
  if (run(migrated, workload).findings.length > 0) return migrated
  const revision = revisionOf({ controllerRegistration: behaviourOf(migrated.cluster).registersControllers })
  const plan = { ...migrated, cluster: { ...migrated.cluster, revision } }
  const anomaly = (await releasedFinding(plan, workloads))?.anomaly
  return run(plan, workload).findings.some(finding => finding.anomaly === anomaly) ? plan : migrated
}

/** Runs the plan with the old engine. Returns its first bad finding, or else its first finding. */
async function releasedFinding(plan: Plan, workloads: readonly Workload[]): Promise<Finding | undefined> {
  const { runTrial } = await engine()
  const workload = (await releasedWorkloads(workloads)).find(({ name }) => name === plan.workload)
  if (workload === undefined) return undefined
  // The old engine knows no revisions.
  const server = { ...plan.cluster.server, controllerRegistration: behaviourOf(plan.cluster).registersControllers }
  const timing = { ...plan.timing, startUs: 0 }
  const { findings } = await runTrial(
    { ...plan, mends: plan.fixes, timing, cluster: { ...plan.cluster, server } },
    workload,
  )
  return findings.find(({ status }) => status === 'bad') ?? findings[0]
}

async function releasedWorkloads(workloads: readonly Workload[]): Promise<readonly ReleasedWorkload[]> {
  const { WORKLOADS, defineWorkload } = await engine()
  const own = workloads.flatMap(one => (one.kind === 'script' ? [one.definition] : []))
  return [...WORKLOADS, ...own.map(defineWorkload)]
}

/** Turns errors of the old engine, which has its own error class, into TrialError. */
function translated(error: unknown): unknown {
  if (!(error instanceof Error) || !('code' in error)) return error
  const { code, hint } = error as Error & { readonly code: TrialErrorCode; readonly hint?: string }
  return new TrialError(code, error.message, hint)
}
