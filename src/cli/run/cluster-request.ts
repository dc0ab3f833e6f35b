/** What the flags of `trial run` mean with `--bootstrap-server`, and what comes before and after its campaign. */
import { randomBytes } from 'node:crypto'
import { findWorkload } from '../../../workloads/index.ts'
import { addressText, clusterAccess } from '../../backend/running/client-settings.ts'
import { CLIENT_FAULT_FAMILIES } from '../../backend/running/fit-to-cluster.ts'
import { removeTopics } from '../../backend/running/own-topics.ts'
import { RunningCluster } from '../../backend/running/running-cluster.ts'
import { CLUSTER_WORKLOADS, lackedBy, surveyCluster } from '../../backend/running/survey.ts'
import { TrialError } from '../../base/trial-error.ts'
import { count, listed } from '../../base/text/words.ts'
import type { CliOutput } from '../output.ts'
import type { RunRequest } from './run-request.ts'
import { isService } from '../../config/workload-kind.ts'

const NAMES = Object.keys(CLUSTER_WORKLOADS)
const ONLY_THESE = `name some of ${NAMES.join(', ')}`

/** @throws TrialError('usage') for what could touch the data of others, or cannot act on a running cluster */
function refuseMisfits({ workloads, flags, generate, starter, search, verifyEvery }: RunRequest): void {
  const other = workloads.find(one => !NAMES.includes(one.name) || one !== findWorkload(one.name))
  const { families, defects, fixes } = generate
  const problems: readonly (readonly [isPresent: boolean, sentence: string, hint: string])[] = [
    [
      other !== undefined && isService(other),
      `does not run service '${other?.name}', which may touch the data of others`,
      ONLY_THESE,
    ],
    [other !== undefined, `does not run workload '${other?.name}'`, ONLY_THESE],
    [flags.backend !== undefined, 'names the brokers', 'leave out --backend'],
    [defects.length + fixes.length > 0, 'cannot switch defects or fixes on', 'leave out --defect and --fix'],
    [
      families.length > 0 && !CLIENT_FAULT_FAMILIES.some(one => families.includes(one)),
      'has only faults of clients',
      `give --faults some of ${CLIENT_FAULT_FAMILIES.join(', ')}, and disturb the brokers yourself`,
    ],
    [verifyEvery > 0, 'is not deterministic', 'leave out --verify-determinism'],
    [search === 'learning', 'has no search that learns', 'leave out --search and the corpus'],
    [starter !== undefined, 'runs on this machine', 'leave out --redis'],
    [flags.resume === true || flags.watch === true, 'runs one new campaign', 'leave out --resume and --watch'],
  ]
  const problem = problems.find(([isPresent]) => isPresent)
  if (problem !== undefined) throw new TrialError('usage', `--bootstrap-server ${problem[1]}`, problem[2])
}

/** Asks the cluster what it supports, and leaves out the workloads that need more. @throws TrialError */
export async function withRunningCluster(
  given: RunRequest,
  hasDefaultSeeds: boolean,
  output: CliOutput,
): Promise<RunRequest> {
  const { flags } = given
  const wanted = given.areNamed || given.isOwn ? given.workloads : NAMES.map(name => findWorkload(name)!)
  refuseMisfits({ ...given, workloads: wanted })
  const access = clusterAccess(flags.bootstrapServer!, flags.commandConfig)
  for (const warning of access.warnings ?? []) output.warn(`warning: ${warning}`)
  const survey = flags.printConfig === true ? { nodeIds: [], lacked: [] } : await surveyCluster(access)
  const whyNot = (what: string, feature = CLUSTER_WORKLOADS[what]!): string[] =>
    [lackedBy(survey, feature)].flatMap(api => (api === undefined ? [] : `${what} (the cluster lacks ${api})`))
  const workloads = wanted.filter(({ name }) => whyNot(name).length === 0)
  const notTried = [
    ...wanted.flatMap(({ name }) => whyNot(name)),
    ...(workloads.some(({ name }) => name === 'offsets')
      ? whyNot('offsets in transactions', 'offsets in transactions')
      : []),
  ]
  if (workloads.length === 0) throw new TrialError('nothing-run', `not tried: ${listed(notTried)}`)
  const prefix = `trial-${randomBytes(6).toString('hex')}-`
  return {
    ...given,
    workloads,
    isOwn: false,
    notTried,
    kafka: { running: { access, survey, prefix } },
    trials: hasDefaultSeeds && Number.isFinite(given.trials) ? 2 * workloads.length : given.trials,
    // A trial mostly waits, and each of them is a small load.
    jobs: flags.jobs === undefined ? workloads.length : given.jobs,
  }
}

/** Runs the campaign, and removes the topics that its trials could not remove. */
export async function aroundCampaign<T>({ kafka }: RunRequest, output: CliOutput, run: () => Promise<T>): Promise<T> {
  const { access, survey, prefix } = kafka!.running!
  const where = `${count(survey.nodeIds.length, 'broker')} at ${addressText(access.bootstrap[0]!)}`
  output.note(`${where}; the topics, groups and transactional ids of this run begin with ${prefix}`)
  const cluster = new RunningCluster(access, prefix)
  try {
    return await run()
  } finally {
    const whyLeft = await removeTopics(cluster, prefix).finally(() => cluster.close())
    if (whyLeft !== undefined) output.warn(`warning: topics that begin with ${prefix} may be left: ${whyLeft}`)
  }
}
