/**
 * Rejects a user's workload that no cluster could run, before the trial begins, and names the wrong field. Names and
 * configurations of topics must follow Kafka's rules; other names and numbers have limits of their own.
 */
import { MAX_OPERATIONS } from '../../../src/config/workload.ts'
import { GUARANTEES } from '../../../checkers/guarantees.ts'
import { shownValue as shown } from '../../../src/base/shown-value.ts'
import { clientConfigProblem } from '../../../src/config/client-problems.ts'
import { topicConfigProblem, topicNameProblem, topicNamesCollide } from '../../../src/config/topic.ts'
import { MAX_BROKERS } from '../../../src/config/given-settings.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { brokerConfigProblem } from './broker-config.ts'
import { checkCheckers } from './history-checkers.ts'
import { checkUnknownFields } from './unknown-fields.ts'
import type { WorkloadDefinition } from '../define-workload.ts'
import { isArbitrary } from '../../../src/base/shrinkable.ts'
import { hasGenerator, clientNames, type GeneratorDefinition, isInvocation } from '../operations/definition.ts'
import { lostContentIn } from '../input/stored-data.ts'

const NAME = /^[a-z][a-z0-9-]*$/
/** More machines or partitions than any trial needs; they would take minutes to start. */
const MAX_PRODUCERS = 1_000
const MAX_CLIENTS = 50
const MAX_PARTITIONS = 10_000
const MAX_RECOVERY_MS = 3_600_000
const INTERNAL_TOPICS = ['__cluster_metadata', '__consumer_offsets', '__transaction_state', '__share_group_state']

export const isCount = (value: unknown, least: number, most: number): boolean =>
  Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most

/** @returns warnings about the parts that have no effect @throws TrialError('config') */
export function checkDefinition(definition: WorkloadDefinition): readonly string[] {
  const { name, clients, records = [20, 120], producers = 2, topics = [], writes = [], value, check } = definition
  checkName(name)
  const refuse: Refuse = refuserFor(name)
  const warnings = checkUnknownFields(definition, refuse)
  if (typeof clients !== 'object' || clients === null || Object.keys(clients).length === 0)
    refuse('has no clients', 'give `generator` and `client`, or at least one async function in `clients`')
  for (const [client, script] of Object.entries(clients)) {
    if (typeof script !== 'function')
      refuse(
        `has a client '${client}' that is ${shown(script)}`,
        'each of `clients` is an async function, which is given the context',
      )
  }
  checkRecordCount(records, refuse)
  if (!isCount(producers, 0, MAX_PRODUCERS))
    refuse(`has producers: ${shown(producers)}`, `a whole number from 0 to ${MAX_PRODUCERS}`)
  if (value !== undefined && typeof value !== 'function' && !isArbitrary(value))
    refuse(
      `has a value that is ${shown(value)}`,
      '`value` is an arbitrary, or a function of the number of a send and its key',
    )
  if (check !== undefined && typeof check !== 'function')
    refuse(`has a check that is ${shown(check)}`, '`check` is a function of the finished trial')
  if (definition.nemesis !== undefined && typeof definition.nemesis !== 'function')
    refuse(
      `has a nemesis that is ${shown(definition.nemesis)}`,
      "`nemesis` is an async function, such as async nemesis => { nemesis.crash('broker-1') }",
    )
  const problem = clientConfigProblem(definition.producerConfig ?? {})
  if (problem !== undefined)
    refuse(
      `has a producerConfig that cannot be used: ${problem}`,
      "names are Kafka's, camel-cased; ranges are those of its producer",
    )
  if (!Array.isArray(topics))
    refuse(`has topics: ${shown(topics)}`, "give a list such as [{ name: 'orders', partitions: 2 }]")
  if (!Array.isArray(writes))
    refuse(`has writes: ${shown(writes)}`, "give a list of topics such as [{ name: 'bills', partitions: 2 }]")
  checkTopics([...topics, ...writes], refuse, index =>
    index < topics.length ? `topics[${index}]` : `writes[${index - topics.length}]`,
  )
  checkBrokers(definition, refuse)
  checkRequires(definition, refuse)
  if (hasGenerator(definition)) checkOperations(definition, refuse)
  return [...warnings, ...checkCheckers(definition.checkers, [...topics, ...writes], refuse)]
}

/** Ends with an error: `what` follows the name of the workload. */
export type Refuse = (what: string, hint: string) => never

export const refuserFor =
  (name: string): Refuse =>
  (what, hint) => {
    throw new TrialError('config', `workload '${name}' ${what}`, hint)
  }

/** @throws TrialError('config') */
export function checkName(name: unknown): void {
  if (typeof name !== 'string' || !NAME.test(name))
    throw new TrialError(
      'config',
      `workload name ${shown(name)} is not usable`,
      'use lower-case letters, digits and dashes',
    )
}

export function checkRecordCount(records: unknown, refuse: Refuse): void {
  const [least, most]: readonly unknown[] = Array.isArray(records) ? records : []
  if (!isCount(least, 0, MAX_OPERATIONS) || !isCount(most, 0, MAX_OPERATIONS) || (least as number) > (most as number))
    refuse(
      `has records ${Array.isArray(records) ? `[${records.join(', ')}]` : shown(records)}`,
      `give the least and the most number of records, such as [20, 120]; the limit is ${MAX_OPERATIONS}`,
    )
}

function checkBrokers({ brokerConfig = {} }: WorkloadDefinition, refuse: Refuse): void {
  const problem = brokerConfigProblem(brokerConfig)
  if (problem !== undefined)
    refuse(
      `has a brokerConfig that cannot be used: ${problem}`,
      "names and values are those of Kafka's server.properties, as texts: { 'offsets.retention.minutes': '0.05' }",
    )
}

/** Rejects unknown guarantees, which no trial would lack. */
function checkRequires({ requires = [] }: WorkloadDefinition, refuse: Refuse): void {
  const known: readonly unknown[] = GUARANTEES.map(({ id }) => id)
  const wrong: unknown = Array.isArray(requires) ? requires.find(name => !known.includes(name)) : requires
  if (wrong !== undefined) refuse(`has requires with ${shown(wrong)}`, `a list of: ${known.join(', ')}`)
}

/** Whether the value is valid for `partitions`, `replicationFactor` or an entry of `configs`. */
export function isTopicSetting(name: string, value: unknown): boolean {
  if (typeof value === 'string') return topicConfigProblem(name, value) === undefined
  if (name === 'partitions') return isCount(value, 1, MAX_PARTITIONS)
  return name === 'replicationFactor' && isCount(value, 1, MAX_BROKERS)
}

/**
 * The plan limits the replicas to the brokers of its cluster.
 * @param placeOf where the definition lists a topic, such as `topics[0]`
 */
export function checkTopics(
  topics: NonNullable<WorkloadDefinition['topics']>,
  refuse: Refuse,
  placeOf = (index: number): string => `topics[${index}]`,
): void {
  topics.forEach((topic, index) => {
    const { name, partitions = 1, replicationFactor = 1, configs = {} } = topic ?? {}
    const place = placeOf(index)
    const problem = typeof name === 'string' ? topicNameProblem(name) : 'is no text'
    if (problem !== undefined)
      refuse(
        `has a topic that cannot exist: the name ${shown(name)} of ${place} ${problem}`,
        'Kafka takes 1 to 249 letters, digits, dots, dashes and underscores',
      )
    if (INTERNAL_TOPICS.includes(name))
      refuse(`names the topic '${name}' in ${place}, which is internal to Kafka`, 'take another name')
    const other = topics.slice(0, index).find(one => one.name === name || topicNamesCollide(one.name, name))
    if (other?.name === name) refuse(`names the topic '${name}' twice`, 'each topic is listed once')
    if (other !== undefined)
      refuse(
        `names both '${other.name}' and '${name}'`,
        "names that differ only in dots and underscores collide in Kafka's metrics, and are refused",
      )
    if (!isCount(partitions, 1, MAX_PARTITIONS))
      refuse(
        `has partitions: ${shown(partitions)} in ${place}, '${name}'`,
        `a whole number from 1 to ${MAX_PARTITIONS}`,
      )
    if (!isCount(replicationFactor, 1, MAX_BROKERS))
      refuse(
        `has replicationFactor: ${shown(replicationFactor)} in ${place}, '${name}'`,
        `a whole number from 1 to ${MAX_BROKERS}`,
      )
    for (const [config, value] of Object.entries(configs)) {
      const wrong =
        typeof value === 'string' ? topicConfigProblem(config, value) : `${config} is ${shown(value)}, not a text`
      if (wrong !== undefined)
        refuse(
          `has a configuration of topic '${name}' that cannot be used: ${wrong}`,
          "names and values are those of Kafka's topic configuration, as texts: { 'retention.ms': '60000' }",
        )
    }
  })
}

export function checkGenerator(definition: GeneratorDefinition, refuse: Refuse): void {
  const { client, concurrency = 3, recoveryMs = 1, clients = {} } = definition
  const wrong = (field: keyof GeneratorDefinition, hint: string) =>
    refuse(`has ${field}: ${shown(definition[field])}`, hint)
  if (typeof client !== 'function') wrong('client', 'give a function such as context => async operation => { ... }')
  if (!isCount(concurrency, 1, MAX_CLIENTS)) wrong('concurrency', `a whole number from 1 to ${MAX_CLIENTS}`)
  if (recoveryMs !== false && !isCount(recoveryMs, 1, MAX_RECOVERY_MS))
    wrong('recoveryMs', `false, or a whole number from 1 to ${MAX_RECOVERY_MS}`)
  const taken = clientNames(definition).find(name => clients?.[name] !== undefined)
  if (taken !== undefined) refuse(`has '${taken}' in \`clients\`, but \`client\` runs under that name`, 'rename it')
}

/** Checks the fields that workloads and services with a generator have in common. */
export function checkOperations(
  definition: Partial<Pick<GeneratorDefinition, 'generator' | 'finalOperations' | 'operations' | 'checkers' | 'check'>>,
  refuse: Refuse,
): void {
  const { generator, finalOperations = [], operations = [1, 1], checkers = [], check } = definition
  const wrong = (field: keyof typeof definition, hint: string) =>
    refuse(`has ${field}: ${shown(definition[field])}`, hint)
  if (!isArbitrary(generator) && typeof generator !== 'function')
    wrong('generator', "give an arbitrary such as fc.constant({ f: 'read', value: null })")
  if (!Array.isArray(finalOperations) || !finalOperations.every(isInvocation))
    wrong('finalOperations', "give a list such as [{ f: 'read', value: null }]")
  const lost = lostContentIn(finalOperations, 'finalOperations')
  if (lost !== undefined) refuse(`has an operation that cannot be recorded: ${lost}`, 'use a list or a plain object')
  if (
    !Array.isArray(operations) ||
    !isCount(operations[0], 1, MAX_OPERATIONS) ||
    !isCount(operations[1], operations[0], MAX_OPERATIONS)
  )
    wrong(
      'operations',
      `give the least and the most number of operations, such as [30, 90]; the limit is ${MAX_OPERATIONS}`,
    )
  if (check === undefined && [checkers].flat().every(one => one === 'kafka-log'))
    refuse(
      'has nothing that checks its operations',
      "add checkers: [{ name: 'linearizable', model: 'register' }], or a `check`",
    )
}
