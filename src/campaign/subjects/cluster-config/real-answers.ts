/** Compares the answers of real brokers with those of the simulation. */
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { listed } from '../../../base/text/words.ts'
import { resolveTopicConfig } from '../../../config/topic.ts'
import type { Plan } from '../../../plan/plan.ts'

export interface ComparedAnswers {
  /** Whether real brokers have lost writes or stopped. */
  readonly answer: 'seen' | 'not seen' | 'unknown'
  /** Null: the real run proves nothing. */
  readonly agrees: boolean | null
  /** Real brokers have shown a loss or a stop that the simulation has not. */
  readonly hasNewHarm?: boolean
  readonly reason: string
  readonly topics: readonly { readonly topic: string; readonly simulated: TopicAnswer; readonly real: TopicAnswer }[]
}

export function obstacleToRealBrokers({ cluster, topics, faults }: Plan): string | undefined {
  if (cluster.metadata === 'zookeeper') return 'real brokers run with KRaft only, and this plan has ZooKeeper'
  const flushes = topics.some(({ configs }) => {
    const { flushMessages, flushMs } = resolveTopicConfig(cluster.server, new Map(Object.entries(configs)))
    return Math.min(flushMessages, flushMs) < Number.MAX_SAFE_INTEGER
  })
  // A power failure is imitated by cutting the logs at their last checkpoint.
  const cutsPower = faults.some(({ action }) => 'machine' in action && action.machine)
  return flushes && cutsPower ? 'it cannot be seen from outside which writes a real broker has flushed' : undefined
}

const harmsOf = ({ records, writes }: TopicAnswer): string[] => [
  ...(records.outcome === 'lost' ? ['a loss'] : []),
  ...(writes.outcome === 'stop' ? ['stopped writes'] : []),
]

/** @param doubt why the real run may not have gone as planned */
export function compareAnswers(
  ofSimulation: ReadonlyMap<string, TopicAnswer>,
  ofKafka: ReadonlyMap<string, TopicAnswer>,
  doubt: string | undefined,
): ComparedAnswers {
  const topics = [...ofSimulation].map(([topic, simulated]) => ({ topic, simulated, real: ofKafka.get(topic)! }))
  const open = topics
    .flatMap(({ real }) => [real.records, real.writes])
    .flatMap(one => (one.outcome === 'unknown' || one.outcome === 'not-tried' ? one.reason : []))
  const whyUnknown = doubt ?? open[0]
  if (whyUnknown !== undefined) return { answer: 'unknown', agrees: null, reason: whyUnknown, topics }
  const harms = [...new Set(topics.flatMap(({ real }) => harmsOf(real)))]
  const differing = topics.filter(({ simulated, real }) => harmsOf(simulated).join() !== harmsOf(real).join())
  const hasNewHarm = differing.some(({ simulated, real }) =>
    harmsOf(real).some(harm => !harmsOf(simulated).includes(harm)),
  )
  const seen =
    harms.length === 0 ? 'real brokers keep all records, and writes go on' : `real brokers show ${listed(harms)}`
  const agreement =
    differing.length === 0
      ? 'as in the simulation'
      : `unlike the simulation for ${listed(differing.map(({ topic }) => topic))}`
  return {
    answer: harms.length === 0 ? 'not seen' : 'seen',
    agrees: differing.length === 0,
    hasNewHarm,
    reason: `${seen}, ${agreement}`,
    topics,
  }
}
