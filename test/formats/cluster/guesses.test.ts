/** Input that is not read, and placements that are not given, leave answers open until something settles them. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { settingLines } from '../../../src/formats/cluster/setting-syntax.ts'
import { trialError } from '../../trial-error.ts'
import { doubtsIn, type Files, read } from './cluster-files.ts'
import { combined, described, VOTERS } from './server-files.ts'

const server = combined(1, 'default.replication.factor=3', 'min.insync.replicas=2')
const SPRING = 'spring.kafka.producer.acks'
const PROFILE = '#---\nspring.config.activate.on-profile=audit'

const resource = (kind: string, name: string, rest: string, group = 'kafka.strimzi.io'): string =>
  `---\napiVersion: ${group}/v1\nkind: ${kind}\nmetadata: { name: ${name} }\n${rest}\n`
const strimzi = (pod = ''): string =>
  resource(
    'Kafka',
    'shop',
    'spec: { kafka: { rack: { topologyKey: zone }, config: { default.replication.factor: 3 } } }',
  ) +
  resource(
    'KafkaNodePool',
    'nodes',
    `spec: { replicas: 3, roles: [broker, controller], template: { pod: { ${pod} } } }`,
  )
const compose = (more = '', variables = '', image = 'apache/kafka'): string => `services:
  k:
    image: ${image}
    environment: { KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_CONTROLLER_QUORUM_VOTERS: '${VOTERS}', ${variables} }
    ${more}
`

describe("an application's file", () => {
  it.each([
    ['spring.kafka.properties.acks=1', 1],
    ['spring.kafka.properties[acks]=1', 1],
    [`${SPRING}=all\nspring.kafka.properties.acks=1`, -1],
    [`spring.kafka.producer.properties.acks=0\n${SPRING}=all`, 0],
    [`${SPRING}=1\n${PROFILE}\n${SPRING}=all`, 1],
    [`spring.profiles.active=audit\n${SPRING}=1\n${PROFILE}\n${SPRING}=all`, -1],
    [`level=1\n${SPRING}=\${level}`, 1],
    ['v: @project.version@\nspring:\n  kafka:\n    producer:\n      acks: 1', 1],
    ['spring.kafka.bootstrap-servers=a:1\napp.callbacks=1\ndb.retries=0', undefined],
    ['spring.kafka.bootstrap-servers=a:1\nspring.kafka.listener.async-acks=true', undefined],
  ])('%j has acks=%s', (app, acks) => {
    const { producer, doubts } = read({ server, app })
    expect([producer.acks, doubts]).toEqual([acks, []])
  })

  it.each([
    'kafka.bootstrap.servers=a:1',
    'mp.messaging.outgoing.a.acks=all\nmp.messaging.outgoing.b.topic=b',
    'spring.kafka.bootstrap-servers=a:1\nspring.cloud.stream.bindings.out.destination=t',
    `${SPRING}=all\napp.requiredAcks=hunter2`,
    `${SPRING}=all\n${PROFILE}\n${SPRING}=1`,
    `${SPRING}=\${ACKS:all}`,
    `${SPRING}=all\nspring.config.import=more.yml`,
    'a.producer.acks=all\nb.producer.acks=1',
  ])('%j leaves acks open', app => {
    const cluster = read({ server, app })
    expect(cluster.doubts).toMatchObject([{ code: 'unread-setting', about: 'loss' }])
    expect(JSON.stringify(cluster)).not.toContain('hunter2')
    expect(read({ server, app }, { set: { acks: 'all' } }).doubts).toEqual([])
  })

  it('leaves acks open if the file of a profile beside it has another', () => {
    const files = { server, 'application.properties': `spring.profiles.active=prod\n${SPRING}=all` }
    const beside = (acks: string) => doubtsIn(read(files, {}, { 'application-prod.yml': `${SPRING}: ${acks}` }))
    expect([beside('1'), beside('all')]).toEqual([['unread-setting'], []])
  })

  it.each(['spring.config.import', 'spring.cloud.stream.bindings.out.destination'])(
    'leaves acks open if the file of a profile beside it has %s',
    key => {
      const files = { server, 'application.properties': 'spring.kafka.bootstrap-servers=a:1' }
      for (const name of ['application-prod.yml', 'application-prod.properties'])
        expect(doubtsIn(read(files, {}, { [name]: `${key}: x` }))).toEqual(['unread-setting'])
    },
  )

  it("is not a chart's values with some settings of clients", () => {
    const values = 'kafka:\n  bootstrapServers: a\n  producer: { acks: all }\n  replicaCount: 1'
    expect(() => read({ server, values })).toThrow(trialError('input', 'values'))
  })

  it('is refused without the value that a placeholder refers to', () => {
    const refused = { message: expect.not.stringContaining('hunter2') }
    expect(() => read({ server, app: `pw=hunter2\n${SPRING}=\${pw}` })).toThrow(expect.objectContaining(refused))
  })

  it.each([
    ['expansion', '', 17, 2],
    ['variable-length', 'x'.repeat(2_000), 10, 2],
    ['depth', '1', 510, 1],
  ])('has the limit %s on placeholders', (limit, first, length, copies) => {
    const lines = Array.from({ length }, (_, at) => `a.v${at + 1}=${`\${a.v${at}}`.repeat(copies)}`)
    const app = [`a.v0=${first}`, ...lines, `${SPRING}=\${a.v${length}}`].join('\n')
    expect(() => read({ server, app })).toThrow(expect.objectContaining({ limit }))
  })

  it('gets advice in its own syntax', () => {
    const app = 'spring:\n  kafka:\n    producer:\n      acks: 1\n'
    const [line] = settingLines(read({ server, app }).sources.producer, 'producer', { acks: 'all' })
    expect(read({ server, app: app + line }).producer.acks).toBe(-1)
  })
})

describe('input that is not read', () => {
  const foreign = resource('KafkaTopic', 't', 'spec: { replicas: 1 }', 'example.org')
  const beside = (rest: string): Files => ({ k: strimzi() + resource('Other', 'o', rest, 'apps') })

  it.each<[string, Files, ...string[]]>([
    ['a whole file', { server, foreign }, 'unread-input'],
    ['a topic of another operator', { k: strimzi() + foreign }, 'unread-input'],
    ['a compose file without Kafka', { server, c: 'services:\n  a: { image: other }' }, 'unread-input'],
    ['a variable of a pod', beside('env: [{ name: APP_ACKS, value: "1" }]'), 'unread-setting'],
    ['an embedded file', beside('data: { a: "b=1\\nunclean.leader.election.enable=true" }'), 'unread-setting'],
    ['a command', beside('args: [kafka-topics --create --replication-factor 1]'), 'unread-setting'],
    ['harmless values', beside('data: { acks: all, replicationFactor: 3, replicas: 1 }')],
    ['another service', { c: `${compose()}  app: { image: app, environment: [APP_ACKS=0] }` }, 'unread-setting'],
    [
      'acks that are off',
      { c: `${compose()}  app: { image: app, environment: [WAIT_FOR_ACKS=false] }` },
      'unread-setting',
    ],
    ['a start script', { c: compose('command: /start.sh') }, 'start-script'],
    ['a line of a script', { a: `${server}export KAFKA_MIN_INSYNC_REPLICAS=1` }, 'unread-setting'],
    ['a prefix in a fragment', { a: 'broker.rack=${z}\nkafka.min.insync.replicas=2' }, 'unread-setting'],
    ['the producer of a plugin', { a: `${server}confluent.metrics.reporter.acks=1` }],
    ['a missing env file', { c: `${compose()}  app: { image: app, env_file: gone.env }` }, 'unread-setting'],
    ['the topic of a plugin', { a: `${server}confluent.license.topic.replication.factor=1` }],
    ['a short ISR', { server, t: described('t', ['1,2,3']).replace('Isr: 1,2,3', 'Isr: 1,2') }, 'replicas-out-of-sync'],
  ])('%s', (_, files, ...codes) =>
    expect(doubtsIn(read(files, { zones: 3, brokers: 3, controllers: 3 }))).toEqual(codes),
  )

  it.each([
    ['resource "a" "b" {\n  text = <<END\nmin.insync.replicas=2\nEND\n}', 'a:1'],
    ['  min.insync.replicas=1 sensitive=false synonyms={}', 'kafka-configs'],
  ])('%j is refused', (a, named) => expect(() => read({ a }, { brokers: 3 })).toThrow(trialError('input', named)))

  it('includes the state of a topic that is not ready', () => {
    const status = 'status: { conditions: [{ type: Ready, status: "False" }] }'
    const k = strimzi() + resource('KafkaTopic', 't', `spec: { replicas: 3 }\n${status}`)
    expect(read({ k }, { zones: 3 }).doubts).toMatchObject([{ code: 'not-applied', topics: ['t'] }])
    expect(read({ k: k.replace('False', 'True') }, { zones: 3 }).doubts).toEqual([])
    const settled = read({ k, t: described('t', ['1']) }, { zones: 3 })
    expect(settled).toMatchObject({ doubts: [], topics: [{ replicationFactor: 1 }] })
  })
})

describe('the placement', () => {
  const rule = 'topologyKey: zone, labelSelector: { matchLabels: { strimzi.io/pool-name: nodes } }'
  const strict = `topologySpreadConstraints: [{ minDomains: 3, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, ${rule} }]`

  it.each<[string, ...string[]]>([
    ['', 'zones'],
    [strict],
    [strict.replace('minDomains: 3,', ''), 'zones'],
    [strict.replace('DoNotSchedule', 'ScheduleAnyway'), 'zones'],
    [strict.replace('nodes', 'others'), 'zones'],
    [`affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ ${rule} }] } }`],
  ])('of pods with %j', (pod, ...codes) => {
    expect(doubtsIn(read({ k: strimzi(pod) }))).toEqual(codes)
    expect(doubtsIn(read({ k: strimzi(pod) }, { zones: 3 }))).toEqual([])
  })

  it('of listed replicas needs the rack of each broker', () => {
    const files = { a: `${server}broker.rack={{ zone }}`, t: described('t', ['1,2,3', '4,5,6']) }
    expect(read(files, { zones: 3 }).doubts).toMatchObject([{ code: 'shared-zones', topics: ['t'] }])
    expect(read(files, { racks: { 1: 'x', 2: 'y', 3: 'z', 4: 'x', 5: 'y', 6: 'z' } }).doubts).toEqual([])
  })

  it('of voters needs their number', () => {
    const t = described('__consumer_offsets', ['1,2,3'])
    expect(doubtsIn(read({ t }, { zones: 3 }))).toEqual(['voter-racks'])
    expect(doubtsIn(read({ t }, { zones: 3, controllers: 3 }))).toEqual([])
  })
})

describe('a compose file', () => {
  it.each<[string, Files, number]>([
    ['', {}, 3],
    ['env_file: small.env', { 'small.env': 'PARTS=2' }, 2],
    ['env_file: small.env', { 'small.env': 'OTHER=2' }, 9],
    ['env_file: small.env', { 'small.env': 'PARTS=2', '.env': 'PARTS=4' }, 4],
    ['project_directory: other', { 'other/.env': 'PARTS=5' }, 5],
  ])('includes another with %j and %j', (entry, files, partitions) => {
    const inner = { 'in/c': compose('', 'KAFKA_NUM_PARTITIONS: "${PARTS:-9}"'), 'in/.env': 'PARTS=3' }
    const cluster = read({ c: `include:\n  - { path: in/c, ${entry} }` }, {}, { ...inner, ...files })
    expect(cluster.server.numPartitions).toBe(partitions)
  })

  it.each<[string, string, boolean, ...string[]]>([
    ["Kafka's default", compose('tmpfs: /tmp'), true],
    ['a volume within', compose('tmpfs: /tmp\n    volumes: [data:/tmp/kafka-logs]'), false],
    ['a volume in memory', `${compose('volumes: [v:/tmp]')}volumes: { v: { driver_opts: { type: tmpfs } } }`, true],
    ['log.dir', compose('tmpfs: /tmp', 'KAFKA_LOG_DIR: /data'), false],
    ["Confluent's default", compose('tmpfs: /tmp', '', 'confluentinc/cp-kafka'), false],
    ['two folders', compose('tmpfs: /tmp', 'KAFKA_LOG_DIRS: "/a,/tmp/b"'), false, 'mixed-storage'],
  ])('has a tmpfs and %s', (_, c, isEphemeral, ...codes) => {
    const cluster = read({ c })
    expect([cluster.servers[0]!.isEphemeral === true, doubtsIn(cluster)]).toEqual([isEphemeral, codes])
  })
})

describe('what a compose service mounts', () => {
  const CREATE = 'kafka-topics.sh --create --topic t --replication-factor'
  const other = (image: string, command = ''): string =>
    `${compose('', 'KAFKA_DEFAULT_REPLICATION_FACTOR: 3')}  o: { image: ${image}, volumes: [./m:/m], ${command} }`
  const init = other('apache/kafka', 'command: bash /m/a.sh')
  const sourcing = compose('volumes: [./e:/e]\n    command: bash -c "source /e && /etc/kafka/docker/run"')

  it('may create topics, also through a further script', () => {
    const scripts = { 'm/a.sh': '/m/b', 'm/b': `#!/bin/sh\n${CREATE} 1 || /m/a.sh` }
    expect(read({ c: init }, {}, scripts)).toMatchObject({ doubts: [], topics: [{ name: 't', replicationFactor: 1 }] })
  })

  it.each(['cd /m && ./a.sh', 'for f in /m/*.sh; do sh $$f; done'])('may create topics with %s', command => {
    const { topics } = read({ c: other('apache/kafka', `command: '${command}'`) }, {}, { 'm/a.sh': `${CREATE} 1` })
    expect(topics).toMatchObject([{ name: 't', replicationFactor: 1 }])
  })

  it.each<[string, string, Files, ...string[]]>([
    ['a script that prints', init, { 'm/a.sh': 'echo "source topics"; jq -c . topics.json' }],
    ["a script that uses the image's own", init, { 'm/a.sh': '. /etc/kafka/docker/bash-config' }],
    ['a script that makes another', init, { 'm/a.sh': 'generate > /b; . /b' }, 'unread-topics'],
    ['another compose file', other('app'), { 'm/test.yml': compose('', 'KAFKA_DEFAULT_REPLICATION_FACTOR: 1') }],
    ['a missing script', init, {}, 'unread-topics'],
    ['a script with a variable', init, { 'm/a.sh': `${CREATE} $1` }, 'unread-topics'],
    ["a server's missing variables", sourcing, {}, 'start-script'],
    ["a server's variables", sourcing, { e: 'export KAFKA_MIN_INSYNC_REPLICAS=3' }, 'unread-setting'],
    ['harmless variables', sourcing, { e: 'export KAFKA_HEAP_OPTS=-Xmx1g' }],
    ["a producer's settings", other('app'), { 'm/a.properties': `${SPRING}=1` }, 'unread-setting'],
    ['the settings of another system', other('loki'), { 'm/a.yaml': 'replication_factor: 1' }],
  ])('may be %s', (_, c, beside, ...codes) => expect(doubtsIn(read({ c }, {}, beside))).toEqual(codes))
})
