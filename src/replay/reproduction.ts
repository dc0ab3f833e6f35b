/**
 * Finds the run that a user names by a token, a plan file or a run folder. Returns its plan and the expected digests,
 * which are hashes of the run.
 */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Finding } from '../../checkers/contract.ts'
import type { UnknownReason } from '../../checkers/verdict.ts'
import type { Workload } from '../../workloads/contract.ts'
import { inVariant } from '../../workloads/in-variant.ts'
import { REPLAYED_WORKLOADS } from '../../workloads/index.ts'
import { PLAN_FILE } from '../stored/run-folders/run-folder.ts'
import { TrialError } from '../base/trial-error.ts'
import type { Plan } from '../plan/plan.ts'
import { witnessBitsOf } from '../stored/tokens/token.ts'
import { isExperimentToken, isLibraryToken, isShortId, isToken } from '../base/names/token-form.ts'
import { buildId } from '../stored/build-id.ts'
import { keepRows, whyOtherRows, withSecretValues } from '../service/hosting/secrets/secret-references.ts'
import { bindFeeds } from '../trial/input/bind-feeds.ts'
import { type PlanFile, readPlanFile } from '../stored/plans/plan-file.ts'
import { type Release, releaseOfBuild } from '../stored/migrations/releases.ts'
import { resolveToken } from '../trial/input/resolve-token.ts'
import type { Digests } from '../plan/digests.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'

export interface Reproduction {
  readonly name: string
  readonly plan: Plan
  readonly workload: Workload
  readonly token?: string
  /** The plan file that was read. */
  readonly file?: string
  /** Only for a run that was named by its seed, as are `checkers`. */
  readonly origin?: SeedOrigin | undefined
  readonly checkers?: readonly string[] | undefined
  /** The plan was not stored, but generated from its seed. */
  readonly isGenerated?: true
  /** This build has printed the seed, but the definition has changed, so that it now generates another plan. */
  readonly isOtherTrial?: boolean
  /** Set if the input is not the recorded one, so that the run must not pass. */
  readonly outdated?: UnknownReason | undefined
  /** As in `PlanFile`. */
  readonly unfired?: readonly number[] | undefined
  readonly anomalyBits?: number | undefined
  readonly experiment?: string | undefined
  /** Set if the token was made to show an anomaly that the configuration allows: returns true for that anomaly. */
  isWitness?(anomaly: string): boolean
  /** Set if the token or file names the violation that was reported: returns true for that anomaly. */
  isReported?(anomaly: string): boolean
  /** True when this build made the token or the plan file. Absent for a plan file without digests to compare. */
  readonly sameBuild?: boolean
  /** As in `ResolvedToken`. */
  readonly lacksDigests?: boolean
  /** The platform and the version of Node that made the token or the plan file, if it names them. */
  readonly platform?: string | undefined
  /** As in `Digests`. */
  readonly librdkafka?: string | undefined
  /** The release that made the token or the plan file, if any did. */
  readonly release: Release | undefined
  /** The expected digest after every 1 024 events, with which a replay finds where it differs. */
  readonly checkpoints?: readonly string[]
  /** Only for the plan file of a run on real brokers. */
  readonly realKafka?: PlanFile['realKafka']
  matchesEvents(digests: Digests): boolean
  matchesHistory(digests: Digests): boolean
  /** The expected event digest; a token holds only its last bits. */
  readonly expectedEvents?: string
}

/** The violation that the token or file was reported with, if the run still has it. */
export const reportedViolation = ({ isReported }: Reproduction, findings: readonly Finding[]): Finding | undefined =>
  findings.find(({ anomaly, status }) => status === 'bad' && isReported?.(anomaly) === true)

/** The run can be read, but belongs to none of the given workloads. */
export class UnknownWorkload extends TrialError {}

/** A short seed belongs to one of the workloads, but to a campaign with other options than the given ones. */
export class OtherOptions extends TrialError {}

/** @throws UnknownWorkload */
export function workloadNamed(name: string, workloads: readonly Workload[]): Workload {
  const workload = workloads.find(one => one.name === name)
  if (workload === undefined)
    throw new UnknownWorkload(
      'config',
      `workload '${name}' is not known here`,
      'give --config the file that defines it; if a test defines it, run that test with TRIAL_REPLAY=TOKEN',
    )
  return workload
}

/** @throws TrialError('token' | 'input' | 'config') */
export async function findReproduction(input: string, workloads: readonly Workload[]): Promise<Reproduction> {
  const named = ({ workload, variant }: Plan): Workload =>
    inVariant(workloadNamed(workload, [...workloads, ...REPLAYED_WORKLOADS]), variant)
  const bound = (stored: Plan) => {
    const workload = named(stored)
    const operations = withSecretValues(stored.workload, stored.operations)
    const plan = bindFeeds(operations === stored.operations ? stored : { ...stored, operations }, workload)
    const outdated = whyOtherRows(stored.workload, stored.operations)
    if (outdated !== undefined) keepRows(plan.operations, stored.operations)
    return { plan, workload, outdated }
  }
  if (isToken(input.replace(/\s+/g, '')) && !existsSync(input)) {
    const { isOfThisBuild, ...resolved } = await resolveToken(input, workloads)
    return { ...resolved, name: resolved.token, ...bound(resolved.plan), sameBuild: isOfThisBuild }
  }
  if ((isExperimentToken(input) || isLibraryToken(input)) && !existsSync(input))
    throw new TrialError(
      'input',
      'this token starts real processes again, which only `trial replay` does',
      'the folder of its report has the recording',
    )
  const path = existsSync(input) && statSync(input).isDirectory() ? join(input, PLAN_FILE) : input
  if (!existsSync(path) && isShortId(input))
    throw new TrialError(
      'input',
      `there is no stored run '${input}' here`,
      'a run id works where its report is kept (see `trial list runs`, or give --out); elsewhere use the token, ' +
        'which `trial report RUN --token` prints there',
    )
  if (!existsSync(path))
    throw new TrialError(
      'input',
      `'${input}' is neither a token nor a file, nor a seed that ran here`,
      'give the whole seed, with the part that begins with _s, or the token, which begins with t5 to t7 or t3-, or a ' +
        '.trial.json file; a short seed needs --out, or the whole `trial replay` command that was printed with it',
    )
  const file = readPlanFile(path)
  const { digests, checkpoints, build, platform, realKafka, anomaly, anomalyBits, unfired, experiment } = file
  if (realKafka?.address !== undefined)
    throw new TrialError(
      'input',
      `'${input}' ran on a running cluster, so it cannot be repeated`,
      `its report has the \`trial check\` command for its history`,
    )
  const { plan, workload, outdated } = bound(file.plan)
  return {
    name: input,
    platform,
    librdkafka: digests?.librdkafka,
    file: path,
    release: releaseOfBuild(build),
    realKafka,
    unfired,
    experiment,
    ...(anomaly !== undefined && { isReported: other => other === anomaly, anomalyBits: witnessBitsOf(anomaly) }),
    ...(anomalyBits !== undefined && { isReported: other => witnessBitsOf(other) === anomalyBits, anomalyBits }),
    plan,
    workload,
    outdated,
    ...(digests === undefined ? {} : { sameBuild: build === buildId(), expectedEvents: digests.events }),
    ...(checkpoints === undefined ? {} : { checkpoints }),
    matchesEvents: other => digests === undefined || other.events === digests.events,
    matchesHistory: other => digests === undefined || other.history === digests.history,
  }
}
