/** Configurations of topics and groups, quotas, and credentials. */
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { bytes, CREATE_FIRST, groupOf, topicOf } from './names.ts'
import { CONFIGS } from './topics.ts'

const TOPIC = 2
const BROKER = 4
const CLIENT_METRICS = 16
const GROUP = 32

const GROUP_CONFIGS: typeof CONFIGS = [
  ['consumer.session.timeout.ms', '50000'],
  ['consumer.session.timeout.ms', '1'],
  ['consumer.heartbeat.interval.ms', '6000'],
  ['share.auto.offset.reset', 'earliest'],
  ['share.auto.offset.reset', 'by_duration:PT1H'],
  ['share.auto.offset.reset', 'soon'],
  ['share.isolation.level', 'read_committed'],
  ['share.record.lock.duration.ms', '20000'],
  ['no.such.setting', '1'],
]

/** A resource of this conversation, with settings that it may have. */
function resourceOf(turn: Turn) {
  const resourceType = turn.dice.usually(turn.dice.pick(TOPIC, TOPIC, GROUP), 0, 99)
  const known = resourceType === GROUP ? GROUP_CONFIGS : CONFIGS
  const configs = turn.dice.some(() => turn.dice.pick(...known)).map(([name, value]) => ({ name, value }))
  return { resourceType, resourceName: resourceType === GROUP ? groupOf(turn) : topicOf(turn), configs }
}

const describeConfigs = move('DescribeConfigs', 5, turn => {
  const { dice } = turn
  const own = resourceOf(turn)
  const keys = own.configs.length === 0 ? null : own.configs.map(({ name }) => name)
  const ofBroker = {
    resourceType: BROKER,
    resourceName: dice.usually('1', '2', 'one'),
    configurationKeys: ['num.partitions'],
  }
  const resources = [dice.withProbability(0.85) ? { ...own, configurationKeys: keys } : ofBroker]
  return {
    body: { resources, includeSynonyms: dice.withProbability(0.5), includeDocumentation: dice.withProbability(0.2) },
  }
})

function entityOf({ dice, memory }: Turn): { entityType: string; entityName: string }[] {
  const types = dice.usually<readonly string[]>(
    dice.pick(['client-id'], ['user']),
    ['user', 'client-id'],
    ['ip'],
    ['pet'],
    [],
  )
  return types.map(entityType => ({ entityType, entityName: memory.name(dice.pick('u', 'v')) }))
}

const userOf = ({ dice, memory }: Turn): string => dice.usually(memory.name(dice.pick('u', 'u', 'v')), '')

const MOVES: readonly Move[] = [
  describeConfigs,
  move('AlterConfigs', 2, turn => ({
    body: { resources: turn.dice.some(() => resourceOf(turn)), validateOnly: turn.dice.withProbability(0.2) },
    settles: 'metadata',
  })),
  // An operation without a name makes Kafka's controller resign, which would disturb all other conversations.
  move('IncrementalAlterConfigs', 4, turn => {
    const { dice } = turn
    const resources = dice
      .some(() => resourceOf(turn))
      .map(resource => ({
        ...resource,
        configs: resource.configs.map(config => ({
          ...config,
          configOperation: dice.usually(dice.pick(0, 0, 1), 2, 3),
        })),
      }))
    return { body: { resources, validateOnly: dice.withProbability(0.2) }, settles: 'metadata' }
  }),
  move('ListConfigResources', 1, ({ dice }) => ({
    body: { resourceTypes: dice.pick([TOPIC], [GROUP], [BROKER], [CLIENT_METRICS], [], [99]) },
  })),
  move('AlterClientQuotas', 3, turn => {
    const { dice } = turn
    const op = () => ({
      key: dice.usually(dice.pick('producer_byte_rate', 'request_percentage'), 'connection_creation_rate', 'nonsense'),
      value: dice.usually(1_000, 0.5, 0, -1),
      remove: dice.withProbability(0.2),
    })
    const entries = dice.some(() => ({ entity: entityOf(turn), ops: dice.some(op) }))
    return { body: { entries, validateOnly: dice.withProbability(0.2) }, settles: 'metadata' }
  }),
  move('DescribeClientQuotas', 2, turn => {
    const components = entityOf(turn).map(({ entityType, entityName }) => ({
      entityType,
      matchType: turn.dice.usually(0, 1, 7),
      match: entityName,
    }))
    return { body: { components, strict: components.length === 0 || turn.dice.withProbability(0.5) } }
  }),
  move('AlterUserScramCredentials', 2, turn => {
    const { dice } = turn
    const credential = () => ({ name: userOf(turn), mechanism: dice.usually(dice.pick(1, 2), 0, 9) })
    const secret = { iterations: dice.usually(4_096, 1, 20_000), salt: bytes('salt'), saltedPassword: bytes('secret') }
    const upsertions = dice.withProbability(0.7) ? dice.some(() => ({ ...credential(), ...secret })) : []
    return {
      body: { deletions: dice.withProbability(0.4) ? dice.some(credential) : [], upsertions },
      settles: 'metadata',
    }
  }),
  move('DescribeUserScramCredentials', 1, turn => ({
    body: { users: turn.dice.withProbability(0.2) ? null : turn.dice.some(() => ({ name: userOf(turn) })) },
  })),
]

const LIST_SETTING = 'cleanup.policy'

/** Sets, deletes, appends to or subtracts from one list. */
const changeList = move('IncrementalAlterConfigs', 1, turn => {
  const value = turn.dice.pick(
    'compact',
    'delete',
    'delete,compact',
    'compact, delete',
    'delete,delete,',
    ',',
    '',
    null,
  )
  const configs = [{ name: LIST_SETTING, value, configOperation: turn.dice.int(0, 3) }]
  return { body: { resources: [{ resourceType: TOPIC, resourceName: topicOf(turn), configs }] }, settles: 'metadata' }
})

const describeList = move('DescribeConfigs', 1, turn => ({
  body: { resources: [{ resourceType: TOPIC, resourceName: topicOf(turn), configurationKeys: [LIST_SETTING] }] },
}))

export const SETTINGS: Theme = {
  name: 'settings',
  opening: [CREATE_FIRST],
  moves: MOVES,
  ending: [changeList, changeList, describeList],
  survivesRestart: false,
}
