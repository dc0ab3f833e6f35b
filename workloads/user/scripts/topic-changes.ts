/**
 * Changes of topics by users' `async` code. The history records them, so that the checkers know which topics were
 * deleted, and which changes the cluster must not lose.
 */
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { topicConfigProblem } from '../../../src/config/topic.ts'
import type { PlanOperation, TopicSpec } from '../../../src/config/workload.ts'
import { requestChange, type TopicChange } from '../../clients/requested-changes.ts'
import type { OpenOperation } from '../../contract.ts'
import { KEEPS_RECORDS } from '../../draft-parts.ts'
import type { UserTopic } from '../fed-topics.ts'
import type { UserContext } from '../user-state.ts'

type Change = TopicChange extends infer T ? (T extends PlanOperation ? Omit<T, 'id' | 'at' | 'client'> : never) : never

/** What the cluster guarantees depends on these settings, so they must be known before the trial begins. */
const FIXED = ['min.insync.replicas', 'unclean.leader.election.enable', 'cleanup.policy']

type Context = Pick<UserContext, 'topics' | 'runState' | 'recorder' | 'spec' | 'replicaRange'>

export class TopicChanges {
  private readonly context: Context

  constructor(context: Context) {
    this.context = context
  }

  /** What the client leaves out is as in the topics of the plan. */
  specOf({ name, partitions, replicationFactor, configs = {} }: UserTopic): TopicSpec {
    const { topics } = this.context
    checkConfigs('createTopics', configs)
    const known = topics.find(topic => topic.name === name)
    const like = known ?? topics[0]!
    // The topics of the plan lack these settings if `brokerConfig` gives the retention.
    const retention = Object.entries(KEEPS_RECORDS).filter(([key]) => key in like.configs)
    const own = known?.configs ?? Object.fromEntries(retention)
    const fixed = Object.fromEntries(
      FIXED.flatMap(key => (like.configs[key] === undefined ? [] : [[key, like.configs[key]]])),
    )
    return {
      name,
      partitions: partitions ?? known?.partitions ?? 3,
      replicationFactor: this.factorOf(name, like.replicationFactor, replicationFactor),
      configs: { ...fixed, ...own, ...configs },
    }
  }

  private factorOf(topic: string, usual: number, given = usual): number {
    const { least = usual, most = usual } = this.context.replicaRange?.() ?? {}
    const fits = Number.isInteger(given) && given >= 1 && given <= most
    if (fits && given >= least) return given
    const reason = fits ? 'the topic would not survive the faults of the trial' : `the cluster permits 1 to ${most}`
    const text =
      `createTopics gave '${topic}' replicationFactor ${usual} instead of ${shownValue(given)}, ` + `because ${reason}`
    this.context.runState.unusedFactor = { kind: 'setting', amount: 1, text }
    return usual
  }

  /** Call before the request is sent, because it may have an effect without a response. */
  begin(change: Change): OpenOperation | undefined {
    const { runState, recorder, spec } = this.context
    requestChange(runState, { id: -1, at: 0, client: spec.host, ...change } as TopicChange)
    switch (change.f) {
      case 'create-topic':
        return recorder.invoke(change.f, { topic: change.spec.name, partitions: change.spec.partitions })
      case 'create-partitions':
        return recorder.invoke(change.f, { topic: change.topic, partitions: change.count })
      case 'delete-topic':
        return recorder.invoke(change.f, { topic: change.topic })
      case 'delete-records': {
        const { topic, partition, before } = change
        return recorder.invoke(change.f, { topic, partition, before })
      }
      case 'alter-config':
        // Faults of the plan change configurations, too, so the final one need not be that of the client.
        return undefined
    }
  }
}

/** @throws TrialError('config') */
export function checkConfigs(call: string, configs: Readonly<Record<string, string | null>>): void {
  for (const [name, value] of Object.entries(configs)) {
    if (FIXED.includes(name))
      throw new TrialError(
        'config',
        `${call} was given ${name}, on which the guarantees of the cluster depend`,
        'set it in `topics` or `writes` of the workload',
      )
    const problem =
      value === null || typeof value === 'string'
        ? topicConfigProblem(name, value)
        : `${name} is ${shownValue(value)}, not a text`
    if (problem !== undefined)
      throw new TrialError('config', `${call} cannot set this: ${problem}`, 'see Kafka’s topic configuration')
  }
}
