/** Tries a requirement on the other clusters that the files may describe, so that no guess decides its verdict. */
import type { RequiredResult } from '../../../../reports/cluster/cluster-report.ts'
import type { ClusterGuess, DescribedCluster, DescribedServer } from '../../../config/described-cluster.ts'
import { FAILURE_KINDS, FAILURES } from './failures.ts'
import { checkRequirement, type Requirement } from './requirements.ts'
import { brokersIn, isVoter, serverConfigOf } from './topic-classes.ts'
import type { ClusterTrials } from './try-failures.ts'

interface Alternative {
  readonly cluster: DescribedCluster
  readonly wrong: readonly ClusterGuess[]
}

function serversWith(
  { onlyVoter, hasEphemeralDisks }: ClusterGuess,
  cluster: DescribedCluster,
): readonly DescribedServer[] {
  if (hasEphemeralDisks) return cluster.servers.map(server => ({ ...server, isEphemeral: true }))
  if (onlyVoter === undefined) return cluster.servers
  const brokers = brokersIn(cluster)
  return onlyVoter === 'combined'
    ? brokers.with(0, { ...brokers[0]!, roles: ['broker', 'controller'] })
    : [...brokers, cluster.servers.find(isVoter)!]
}

/** The cluster as it is if the assumption is wrong. */
export const clusterWith = (guess: ClusterGuess, cluster: DescribedCluster): DescribedCluster => ({
  ...cluster,
  server: { ...cluster.server, ...guess.server },
  servers: serversWith(guess, cluster),
  topics: guess.topics ?? cluster.topics,
  producer: { ...cluster.producer, ...guess.producer },
})

/** One for each combination of wrong guesses, the smallest first. */
function alternativesOf(assumed: DescribedCluster): Alternative[] {
  const all: Alternative[] = [{ cluster: assumed, wrong: [] }]
  for (const guess of assumed.guesses ?? [])
    for (const { cluster, wrong } of all.slice()) {
      if (guess.needsElr && !serverConfigOf(cluster).eligibleLeaderReplicasEnable) continue
      all.push({ cluster: clusterWith(guess, cluster), wrong: [...wrong, guess] })
    }
  return all.slice(1).sort((a, b) => a.wrong.length - b.wrong.length)
}

/** Stops at the first failure that does not meet the requirement. */
async function firstProblem(requirement: Requirement, trials: ClusterTrials): Promise<string | undefined> {
  const { group } = requirement
  for (const kind of FAILURE_KINDS.filter(one => FAILURES[one].group === group)) {
    const rows = (await trials.of([kind])).map(({ failure: { label }, answers }) => ({
      group,
      label,
      cells: [...answers].map(([topic, answer]) => ({ topic, ...answer })),
    }))
    const [problem] = checkRequirement(requirement, rows, trials).reasons
    if (problem !== undefined) return problem
  }
  return undefined
}

/** @param result the verdict on the cluster as it was assumed */
export async function checkAlternatives(
  requirement: Requirement,
  result: RequiredResult,
  trials: ClusterTrials,
): Promise<RequiredResult> {
  if (result.verdict === 'unknown') return result
  for (const { cluster, wrong } of alternativesOf(trials.cluster)) {
    const problem = await firstProblem(requirement, trials.on(cluster, 'trying other assumptions'))
    if ((problem === undefined) === (result.verdict === 'valid')) continue
    const difference =
      problem === undefined
        ? `It is met in that case, but not as assumed (${result.reasons[0]}).`
        : `It is met as assumed, but not in that case (${problem}).`
    return { ...result, verdict: 'unknown', reasons: [...wrong.map(({ reason }) => reason), difference] }
  }
  return result
}
