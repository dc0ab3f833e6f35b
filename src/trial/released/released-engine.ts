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
import { migratedPlan } from './migrate-plan.ts'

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
    plan: Plan,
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
    return { ...content, plan: migratedPlan(plan), token: encodeToken(content) }
  } catch (error) {
    throw translated(error)
  }
}

/** Runs the plan with the old engine. Returns its first bad finding, or else its first finding. */
export async function releasedFinding(plan: Plan, workloads: readonly Workload[]): Promise<Finding | undefined> {
  const { runTrial } = await engine()
  const workload = (await releasedWorkloads(workloads)).find(({ name }) => name === plan.workload)
  if (workload === undefined) return undefined
  // The old engine knows no revisions.
  const server = { ...plan.cluster.server, controllerRegistration: behaviourOf(plan.cluster).registersControllers }
  const { findings } = await runTrial({ ...plan, cluster: { ...plan.cluster, server } }, workload)
  return findings.find(({ status }) => status === 'bad') ?? findings[0]
}

async function releasedWorkloads(workloads: readonly Workload[]): Promise<readonly ReleasedWorkload[]> {
  const { WORKLOADS, defineWorkload } = await engine()
  const own = workloads.map(({ definition }) => definition).filter(definition => definition !== undefined)
  return [...WORKLOADS, ...own.map(defineWorkload)]
}

/** Turns errors of the old engine, which has its own error class, into TrialError. */
function translated(error: unknown): unknown {
  if (!(error instanceof Error) || !('code' in error)) return error
  const { code, hint } = error as Error & { readonly code: TrialErrorCode; readonly hint?: string }
  return new TrialError(code, error.message, hint)
}
