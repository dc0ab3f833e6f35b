/**
 * Rejects a user's workload that no cluster could run, before the trial begins, and names the wrong field. Names and
 * configurations of topics must follow Kafka's rules; other names and numbers have limits of their own.
 */
import { shownValue as shown } from '../../../src/base/text/shown-value.ts'
import { clientConfigProblem } from '../../../src/config/client-problems.ts'
import { topicConfigProblem, topicNameProblem, topicNamesCollide } from '../../../src/config/topic.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { brokerConfigProblem } from './broker-config.ts'
import { checkCheckers } from './history-checkers.ts'
import type { WorkloadDefinition } from '../define-workload.ts'
import { hasGenerator, clientNames, type GeneratorDefinition, isInvocation } from '../operations/definition.ts'
import { lostContentIn } from '../input/stored-data.ts'
import { checkShape, type Refuse, refuserFor } from '../../../src/definition/refusal.ts'
import { generatorSchema, workloadSchema } from '../../../src/definition/workload-schema.ts'

const NAME = /^[a-z][a-z0-9-]*$/
const INTERNAL_TOPICS = ['__cluster_metadata', '__consumer_offsets', '__transaction_state', '__share_group_state']

/** @returns warnings about the parts that have no effect @throws TrialError('config') */
export function checkDefinition(definition: WorkloadDefinition): readonly string[] {
  const { name, clients = {}, topics = [], writes = [] } = definition
  checkName(name)
  const refuse = refuserFor('workload', name)
  checkShape(workloadSchema, definition, refuse)
  const unused = Object.keys(generatorSchema.shape).find(field => Reflect.get(definition, field) !== undefined)
  if (unused !== undefined && !hasGenerator(definition))
    refuse(`has \`${unused}\`, but no generator`, 'add `generator` and `client`, or give only `clients`')
  if (Object.keys(clients).length === 0)
    refuse('has no clients', 'give `generator` and `client`, or at least one async function in `clients`')
  const problem = clientConfigProblem(definition.producerConfig ?? {})
  if (problem !== undefined)
    refuse(
      `has a producerConfig that cannot be used: ${problem}`,
      "names are Kafka's, camel-cased; ranges are those of its producer",
    )
  checkTopics([...topics, ...writes], refuse, index =>
    index < topics.length ? `topics[${index}]` : `writes[${index - topics.length}]`,
  )
  checkBrokers(definition, refuse)
  if (hasGenerator(definition)) checkOperations(definition, refuse)
  return checkCheckers(definition.checkers, [...topics, ...writes], refuse)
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

function checkBrokers({ brokerConfig = {} }: WorkloadDefinition, refuse: Refuse): void {
  const problem = brokerConfigProblem(brokerConfig)
  if (problem !== undefined)
    refuse(
      `has a brokerConfig that cannot be used: ${problem}`,
      "names and values are those of Kafka's server.properties, as texts: { 'offsets.retention.minutes': '0.05' }",
    )
}

/** @param placeOf where the definition lists a topic, such as `topics[0]` */
export function checkTopics(
  topics: NonNullable<WorkloadDefinition['topics']>,
  refuse: Refuse,
  placeOf: (index: number) => string,
): void {
  topics.forEach(({ name, configs = {} }, index) => {
    const place = placeOf(index)
    const problem = topicNameProblem(name)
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
    for (const [config, value] of Object.entries(configs)) {
      const wrong = topicConfigProblem(config, value)
      if (wrong !== undefined)
        refuse(
          `has a configuration of topic '${name}' that cannot be used: ${wrong}`,
          "names and values are those of Kafka's topic configuration, as texts: { 'retention.ms': '60000' }",
        )
    }
  })
}

export function checkGenerator(definition: GeneratorDefinition, refuse: Refuse): void {
  checkShape(generatorSchema, definition, refuse)
  const taken = clientNames(definition).find(name => definition.clients?.[name] !== undefined)
  if (taken !== undefined) refuse(`has '${taken}' in \`clients\`, but \`client\` runs under that name`, 'rename it')
}

/** Checks the fields that workloads and services with a generator have in common. */
export function checkOperations(
  definition: Partial<Pick<GeneratorDefinition, 'finalOperations' | 'checkers' | 'check'>>,
  refuse: Refuse,
): void {
  const { finalOperations = [], checkers = [], check } = definition
  if (!finalOperations.every(isInvocation))
    refuse(`has finalOperations: ${shown(finalOperations)}`, "give a list such as [{ f: 'read', value: null }]")
  const lost = lostContentIn(finalOperations, 'finalOperations')
  if (lost !== undefined) refuse(`has an operation that cannot be recorded: ${lost}`, 'use a list or a plain object')
  if (check === undefined && checkers.every(one => one === 'kafka-log'))
    refuse(
      'has nothing that checks its operations',
      "add checkers: [{ name: 'linearizable', model: 'register' }], or a `check`",
    )
}
