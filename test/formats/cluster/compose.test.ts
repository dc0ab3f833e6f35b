/** Clusters from compose files, by the rules of Compose and of each image. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { trialError } from '../../trial-error.ts'
import { assumedIn, doubtsIn, type Files, layoutOf, read } from './cluster-files.ts'
import { combined, described, VOTERS } from './server-files.ts'

/** Three combined nodes. The further variables begin at line 4. */
const three = (...variables: string[]): string => `x-common: &common
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: ${VOTERS}
${variables.map(line => `  ${line}\n`).join('')}services:
${[1, 2, 3].map(id => `  k${id}: { image: 'apache/kafka:3.9.1', environment: { <<: *common, KAFKA_NODE_ID: ${id} } }`).join('\n')}
`
const THREE = [1, 2, 3].map(id => `broker-${id}+controller`)
const single = (image: string, ...lines: string[]): string =>
  [`services:\n  kafka:\n    image: ${image}`, ...lines.map(line => `    ${line}`), ''].join('\n')
const variables = (...entries: string[]): string => `environment: ${JSON.stringify(entries)}`

describe('an image', () => {
  it('of Apache without variables is one combined node with one replica', () => {
    const cluster = read({ c: single('apache/kafka:latest') })
    expect(layoutOf(cluster)).toEqual(['broker-1+controller'])
    expect(cluster).toMatchObject({ release: undefined, server: { offsetsTopicReplicationFactor: 1 } })
  })

  it("of Apache with variables has Kafka's defaults", () => {
    const cluster = read({ c: three('KAFKA_MIN_INSYNC_REPLICAS: 2', 'KAFKA_SSL_KEY_PASSWORD: hunter2${UNSET_X}') })
    expect(layoutOf(cluster)).toEqual(THREE)
    expect(cluster.server).toEqual({ minInsyncReplicas: 2, transactionVersion: 1, eligibleLeaderReplicasEnable: false })
    expect(cluster.sources.brokers).toMatchObject({ format: 'compose', prefix: 'KAFKA_', isList: false })
    expect(JSON.stringify(cluster)).not.toContain('hunter2')
  })

  it('of Bitnami takes only some variables without CFG, and has one replica for internal topics', () => {
    const entries = ['KAFKA_CFG_ZOOKEEPER_CONNECT=z:2181', 'KAFKA_BROKER_ID=7', 'KAFKA_MIN_INSYNC_REPLICAS=2']
    const cluster = read({ c: single('docker.io/bitnamilegacy/kafka:3.3.2-debian-11-r1', variables(...entries)) })
    expect(layoutOf(cluster)).toEqual(['broker-7', 'zookeeper-201'])
    expect(cluster.server).toMatchObject({ offsetsTopicReplicationFactor: 1, transactionStateLogMinIsr: 1 })
    expect(cluster.server.minInsyncReplicas).toBeUndefined()
    expect(assumedIn(cluster)).toContain('ineffective-setting')
  })

  it.each([
    ['confluentinc/cp-kafka:5.4.1', '2.4'],
    ['confluentinc/cp-server:6.2.0', '2.8'],
    ['registry:5000/confluentinc/cp-kafka:7.6.1.arm64@sha256:ab', '3.6'],
    ['confluentinc/cp-kafka:${UNSET_X}', undefined],
    ['wurstmeister/kafka:2.13-2.7.1', '2.7'],
    ['bitnami/kafka:2', '2.8'],
    ['example/kafka:1.2', undefined],
  ])('%s has the release %s', (image, release) => {
    expect(read({ c: single(image, variables('KAFKA_ZOOKEEPER_CONNECT=z:2181')) }).release).toBe(release)
  })

  it('that is not known leaves the replication of internal topics in doubt', () => {
    const cluster = read({ c: three().replaceAll('apache/kafka', 'example/kafka') })
    expect(layoutOf(cluster)).toEqual(THREE)
    expect(doubtsIn(cluster)).toEqual(['image-defaults', 'image-defaults'])
  })

  it.each([
    ['confluentinc/cp-zookeeper', 'ZOOKEEPER_SERVER_ID', 'ZOOKEEPER_SERVERS=z1:2888:3888;z2:2888:3888;z3:2888:3888'],
    ['zookeeper:3.8', 'ZOO_MY_ID', 'ZOO_SERVERS=server.1=z1:1:2;2181 server.2=z2:1:2;2181 server.3=z3:1:2;2181'],
    ['bitnami/zookeeper', 'ZOO_SERVER_ID', 'ZOO_SERVERS=z1:2888:3888,z2:2888:3888,z3:2888:3888'],
  ])('%s forms an ensemble', (image, id, list) => {
    const ensemble = [1, 2, 3].map(n => `  z${n}: { image: '${image}', ${variables(`${id}=${n}`, list)} }\n`)
    const kafka = single(
      'confluentinc/cp-kafka',
      variables('KAFKA_ZOOKEEPER_CONNECT=z1:2181'),
      'deploy: { replicas: 2 }',
    )
    const cluster = read({ c: kafka + ensemble.join('') })
    expect(cluster.servers.map(({ name }) => name)).toEqual(['kafka-1', 'kafka-2', 'z1', 'z2', 'z3'])
    expect(doubtsIn(cluster)).toEqual(['partial-connect'])
  })
})

describe('a service', () => {
  it('is no broker if it is a tool, but the topics that it creates are read', () => {
    const others = `  ui: { image: provectuslabs/kafka-ui, environment: { KAFKA_CLUSTERS_0_NAME: a }, env_file: gone.env }
  connect: { image: confluentinc/cp-kafka-connect, environment: { KAFKA_OPTS: x } }
  spare: { extends: k1, profiles: [more] }
  init:
    image: apache/kafka
    environment: { <<: *common, KAFKA_NODE_ID: ignored }
    command: |
      kafka-topics.sh --bootstrap-server k1:9092 --create --topic orders \\
        --partitions 4 --replication-factor 2 --config min.insync.replicas=2
      for t in a b; do kafka-topics.sh --create --topic $$t; done
`
    const cluster = read({ c: three() + others })
    expect(layoutOf(cluster)).toEqual(THREE)
    expect(cluster.topics).toEqual([
      { name: 'orders', partitions: 4, replicationFactor: 2, configs: { 'min.insync.replicas': '2' } },
      expect.objectContaining({ name: 'topic-2-of-init' }),
    ])
    expect(assumedIn(cluster)).toEqual(expect.arrayContaining(['unread-topics', 'profile']))
  })

  const withInit = (command: string): string => `${three()}  init: { image: apache/kafka, command: '${command}' }\n`

  it('that creates topics in a loop gives their settings to a topic of its own name', () => {
    const c = withInit('for t in a b; do kafka-topics.sh --create --topic $$t --replication-factor 2; done')
    expect(read({ c }).topics).toMatchObject([{ name: 'topic-1-of-init', replicationFactor: 2 }])
    expect(read({ c, t: described('a', ['1,2']) }).topics).toMatchObject([{ name: 'a' }])
  })

  it.each([
    ['kafka-topics.sh --create --topic a --replication-factor $$N', ['unread-topics']],
    ['kafka-topics.sh --create --topic a --replica-assignment 1', ['unread-topics']],
    ['kafka-configs.sh --alter --topic a --add-config min.insync.replicas=1', ['unread-topics']],
    ['kafka-configs.sh --alter --user a --add-config SCRAM-SHA-256=[password=$$WORD]', []],
    ['kafka-topics.sh --create --topic a --partitions $$N', []],
  ])('leaves in doubt what `%s` does to durability', (command, doubts) => {
    expect(doubtsIn(read({ c: withInit(command) }))).toEqual(doubts)
    expect(doubtsIn(read({ c: withInit(command), t: described('a', ['1']) }))).toEqual([])
  })

  it.each([
    '${UNSET_X:-2}',
    '${EMPTY:-${TWO}}',
    '${UNSET_X-2}',
    '$TWO',
    '${TWO:?needed}',
    '${TWO:+2}${UNSET_X+9}',
    '${QUOTED}',
    '',
  ])("gets 2 from '%s'", text => {
    const dotEnv = 'EMPTY=\r\nexport TWO=2 # two\r\nQUOTED="${TWO}"\r\nKAFKA_MIN_INSYNC_REPLICAS=2'
    const { server } = read({ c: three(`KAFKA_MIN_INSYNC_REPLICAS: ${text}`) }, {}, { '.env': dotEnv })
    expect(server.minInsyncReplicas).toBe(2)
  })

  it('prefers a variable of the shell, and says so', () => {
    vi.stubEnv('CLUSTER_TEST_ISR', '3')
    onTestFinished(() => void vi.unstubAllEnvs())
    const cluster = read(
      { c: three('KAFKA_MIN_INSYNC_REPLICAS: $CLUSTER_TEST_ISR') },
      {},
      { '.env': 'CLUSTER_TEST_ISR=2' },
    )
    expect(cluster.server.minInsyncReplicas).toBe(3)
    expect(assumedIn(cluster)).toContain('shell-variable')
  })

  it('joins what it extends, its env file, and an override', () => {
    const beside = {
      'base/b.yaml': single('apache/kafka', 'env_file: [k.env]', variables('KAFKA_NUM_PARTITIONS=5')),
      'base/k.env': `KAFKA_PROCESS_ROLES=broker,controller\nKAFKA_CONTROLLER_QUORUM_VOTERS=${VOTERS}\nKAFKA_NUM_PARTITIONS=4`,
    }
    const c = 'services:\n  a:\n    extends: { file: base/b.yaml, service: kafka }\n    environment: [KAFKA_NODE_ID=1]'
    const cluster = read(
      { c, override: 'services: { a: { environment: { KAFKA_MIN_INSYNC_REPLICAS: 2 } } }' },
      {},
      beside,
    )
    expect(layoutOf(cluster)).toEqual(THREE)
    expect(cluster.server).toMatchObject({ numPartitions: 5, minInsyncReplicas: 2 })
  })

  it('of the same name but with another id is another server', () => {
    const on = (id: number): string =>
      single('confluentinc/cp-kafka', variables(`KAFKA_BROKER_ID=${id}`, 'KAFKA_ZOOKEEPER_CONNECT=z:2181'))
    expect(layoutOf(read({ a: on(1), b: on(2) }))).toEqual(['broker-1', 'broker-2', 'zookeeper-201'])
  })

  it('starts from a mounted file, which leaves a doubt if it is missing', () => {
    const c = single('apache/kafka', 'volumes: [./conf:/mnt/shared/config]', variables('KAFKA_NUM_PARTITIONS=5'))
    const { server, doubts } = read({ c, 'conf/server.properties': combined(1, 'default.replication.factor=3') })
    expect([server.numPartitions, server.defaultReplicationFactor, doubts]).toEqual([5, 3, []])
    expect(doubtsIn(read({ c }))).toEqual(['hidden-settings'])
  })

  it('finds no settings in a volume that only it mounts, unless the volume is external', () => {
    const c = single('apache/kafka', 'volumes: [conf:/mnt/shared/config]')
    expect(doubtsIn(read({ c }))).toEqual([])
    expect(doubtsIn(read({ c: `${c}\nvolumes: { conf: { external: true } }` }))).toEqual(['hidden-settings'])
    expect(doubtsIn(read({ c: `${c}\n  setup: { image: alpine, volumes: [conf:/out] }` }))).toEqual(['hidden-settings'])
  })

  it('takes the overrides of its command, and may keep its logs in memory', () => {
    const command = 'command: bin/kafka-server-start.sh config/server.properties --override zookeeper.connect=$${ZK}'
    const cluster = read({ c: single('strimzi/kafka', command, variables('ZK=a:1,b:1'), 'tmpfs: /tmp/kafka-logs') })
    expect(layoutOf(cluster)).toEqual(['broker-1', 'zookeeper-201', 'zookeeper-202'])
    expect(cluster.servers[0]!.isEphemeral).toBe(true)
  })
})

it.each<[string, Files, ...string[]]>([
  ['a variable without value', { c: three('KAFKA_MIN_INSYNC_REPLICAS: ${UNSET_X}') }, 'c:4', 'UNSET_X'],
  ['a setting twice', { c: three('KAFKA_NUM_PARTITIONS: 1', 'KAFKA_NUM_PARTITIONS: 2') }, 'c:5', '4'],
  ['an unknown alias', { c: three('A: *nothing') }, 'c:4'],
  ['a missing env file', { c: single('apache/kafka', 'env_file: gone.env') }, 'c:4', 'gone.env'],
  ['a service that extends itself', { c: single('apache/kafka', 'extends: kafka') }, 'c:4'],
  ['replicas with one id', { c: single('apache/kafka', 'scale: 2') }, 'c:3'],
  ['two cluster ids', { c: three().replace(/NODE_ID: (\d)/g, '$&, CLUSTER_ID: c$1') }, 'c:6', 'k1'],
  ['no broker', { c: single('postgres') }, 'no broker'],
])('refuses %s', (_, files, ...named) => expect(() => read(files)).toThrow(trialError('input', ...named)))

it.each(['"hunter2\\q"', '|hunter2', 'hunter2: a: b', '@hunter2', '*hunter2'])(
  'does not quote the broken value %s',
  text => {
    expect(() => read({ c: three(`KAFKA_SSL_KEY_PASSWORD: ${text}`) })).toThrow(/^(?!.*hunter2).*c:4/)
  },
)
