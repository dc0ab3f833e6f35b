/** Provides the wording about a user's cluster that the terminal, the HTML report and the CI reporters share. */
import { groupBy } from '../../src/base/group-by.ts'
import { count, listed, timeSpan } from '../../src/base/text/words.ts'
import { isInternalTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../src/config/described-cluster.ts'
import type { ChangedAnswer, ClusterAdvice, ClusterReport, ReportedClass, TopicAnswer } from './cluster-report.ts'

/** The results for the cluster as it is, before any configuration change is tested. */
export type AnsweredCluster = Omit<ClusterReport, 'advice' | 'page'>

export interface AnswerWords {
  readonly word: string
  readonly tone: 'good' | 'neutral' | 'warning' | 'bad'
  readonly detail?: string
}

export const CLUSTER_TITLE = 'Can this cluster lose data?'

const unanswered = (outcome: 'unknown' | 'not-tried', detail: string): AnswerWords => ({
  word: outcome === 'unknown' ? 'unknown' : 'not tried',
  tone: 'neutral',
  detail,
})

export function recordWords(records: TopicAnswer['records']): AnswerWords {
  if ('reason' in records) return unanswered(records.outcome, records.reason)
  return records.outcome === 'kept' ? { word: 'kept', tone: 'good' } : { word: 'LOST', tone: 'bad' }
}

export function writeWords(writes: TopicAnswer['writes']): AnswerWords {
  if (writes.outcome === 'stop') return { word: 'STOP', tone: 'warning', detail: writes.reason }
  if (writes.outcome !== 'continue') return unanswered(writes.outcome, writes.reason)
  const seconds = Math.round(writes.waitMs / 1_000)
  return { word: seconds === 0 ? 'go on' : `wait ${seconds} s`, tone: 'good' }
}

export const withDetail = ({ word, detail }: AnswerWords): string =>
  detail === undefined ? word : `${word}: ${detail}`

/** A large cluster may have a file for each broker. */
export const someFiles = (files: readonly string[]): string =>
  files.length > 3 ? `${files[0]} and ${files.length - 1} other files` : listed(files)

export const readLines = ({ files }: ClusterReport['reading']): string[] =>
  [...groupBy(files, ({ content }) => content)].map(
    ([content, own]) => `${someFiles(own.map(({ file }) => file))}: ${content}`,
  )

const INTERNAL: Readonly<Record<string, string>> = {
  [OFFSETS_TOPIC]: 'offset commits',
  [TRANSACTIONS_TOPIC]: 'transactions',
}

export function className({ name, topics }: Pick<ReportedClass, 'name' | 'topics'>): string {
  if (isInternalTopic(name)) return INTERNAL[name]!
  return topics.length === 1 ? name : `${name} and ${count(topics.length - 1, 'other topic')}`
}

export function classTraits({
  replicationFactor,
  minIsr,
  isUnclean,
  flushMessages,
  mostInRack,
}: ReportedClass): string {
  return [
    count(replicationFactor, 'replica'),
    `min ISR ${minIsr}`,
    ...(isUnclean ? ['unclean elections'] : []),
    ...(flushMessages === null ? [] : [`flush.messages=${flushMessages}`]),
    ...((mostInRack ?? 0) > 1 ? [`up to ${mostInRack} in one rack`] : []),
  ].join(', ')
}

export function clusterSentence({ servers, metadata, release, hasElr, acks }: AnsweredCluster): string {
  const having = (role: string) => servers.filter(({ roles }) => roles.some(one => one === role))
  const brokers = having('broker')
  const controllers = having('controller')
  const racks = new Set(brokers.flatMap(({ rack }) => rack ?? [])).size
  const combined = controllers.filter(server => brokers.includes(server)).length
  const ephemeral = servers.filter(({ isEphemeral }) => isEphemeral).length
  const quorum =
    metadata === 'zookeeper'
      ? count(having('zookeeper').length, 'ZooKeeper server')
      : `${count(controllers.length, 'KRaft controller')}${combined === 0 ? '' : ` (${combined} on brokers)`}`
  return [
    `${count(brokers.length, 'broker')}${racks === 0 ? '' : ` in ${count(racks, 'rack')}`}`,
    quorum,
    ...(ephemeral === 0 ? [] : [`ephemeral disks on ${count(ephemeral, 'server')}`]),
    ...(release === null ? [] : [`Kafka ${release}`]),
    `${hasElr ? 'with' : 'without'} eligible leader replicas`,
    `acks=${acks === -1 ? 'all' : acks}`,
  ].join(', ')
}

export const simulatedKafka = ({ metadata }: AnsweredCluster): string => `Kafka ${metadata === 'kraft' ? '4.3' : '3.9'}`

export function methodSentences(report: AnsweredCluster): string {
  const { failureMs, classes, reduced, servers } = report
  const sum = (amount: (one: ReportedClass) => number): number => classes.reduce((all, one) => all + amount(one), 0)
  const brokers = servers.filter(({ roles }) => roles.includes('broker')).length
  const fewer = reduced.brokers < brokers ? `, on at most ${reduced.brokers} of the ${brokers} brokers` : ''
  return (
    `The cluster is simulated, with its own timeouts and the behaviour of ${simulatedKafka(report)}. ` +
    `A failure lasts up to ${timeSpan(failureMs)}, and STOP means until it ends. ` +
    `${count(
      sum(({ topics }) => topics.length),
      'topic',
    )} with ${count(
      sum(({ partitions }) => partitions),
      'partition',
    )} ` +
    `were reduced to ${count(classes.length, 'class', 'classes')} with equal settings. A run had one partition for each way in ` +
    `which its failure can hit a class: at most ${reduced.partitions}${fewer}.`
  )
}

/** Lists the topics of these classes (sets of topics with equal settings). Returns undefined if that is all of them. */
export function classNames(names: readonly string[], { classes }: Pick<ClusterReport, 'classes'>): string | undefined {
  const own = classes.filter(({ name }) => names.includes(name))
  if (own.length === classes.length) return undefined
  const namesIn = (one: ReportedClass): readonly string[] =>
    one.topics.length > 3 ? [`${one.topics.length} topics like ${one.name}`] : one.topics
  return listed(own.flatMap(one => (isInternalTopic(one.name) ? className(one) : namesIn(one))))
}

function changedWords(answers: readonly ChangedAnswer[], report: AnsweredCluster): string[] {
  const whose = (topics: readonly string[]): string => {
    const names = classNames(topics, report)
    return names === undefined ? '' : ` (${names})`
  }
  return [...groupBy(answers, ({ harm }) => harm)].map(([harm, own]) => {
    const byTopics = [...groupBy(own, ({ topics }) => whose(topics))]
    const failures = byTopics.map(([topics, equal]) => `${equal.map(({ label }) => label).join('; ')}${topics}`)
    return `${harm === 'loss' ? 'the loss' : 'stopped writes'} in: ${failures.join('; ')}`
  })
}

/** Returns what a configuration change prevented and what it cost, as pairs of a label and a text. */
export function adviceFacts(
  { fixes, costs, caveat, isAdvised }: ClusterAdvice,
  report: AnsweredCluster,
): [string, string][] {
  const prevented = changedWords(fixes, report)
  const caused = changedWords(costs, report)
  return [
    ...(prevented.length > 0 ? prevented : ['nothing']).map((text): [string, string] => ['prevents', text]),
    ...(caused.length > 0 || !isAdvised ? caused : ['no new loss or stop in any of the failures']).map(
      (text): [string, string] => ['costs', text],
    ),
    ...(caveat === null || !isAdvised ? [] : [['note', caveat] as [string, string]]),
  ]
}

/** The most urgent change comes first, and each later one was tried on top of the advised changes before it. */
export const adviceTitle = ({ title, isAdvised }: ClusterAdvice, index: number): string =>
  `${isAdvised ? (index === 0 ? 'Best change' : 'After that') : 'Not advised on its own'}: ${title}`

/** No change is recommended while results are unknown, and that must not read as approval of the configuration. */
export const noAdvice = ({ rows }: AnsweredCluster): string =>
  rows.some(({ cells }) => cells.some(({ records, writes }) => [records.outcome, writes.outcome].includes('unknown')))
    ? 'No change is advised while answers are unknown.'
    : 'No change is advised: none was found to prevent more than it costs.'

export const REQUIREMENT_WORDS = {
  valid: { word: 'met', tone: 'good' },
  invalid: { word: 'NOT MET', tone: 'bad' },
  unknown: { word: 'unknown', tone: 'warning' },
} as const
