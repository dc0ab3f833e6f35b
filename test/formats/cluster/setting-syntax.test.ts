/** Settings that are written in the syntax of a file are read back from it. */
import { expect, it } from 'vitest'
import { settingLines } from '../../../src/formats/cluster/setting-syntax.ts'
import { read } from './cluster-files.ts'
import { combined } from './server-files.ts'

const SETTINGS = { 'min.insync.replicas': '2', 'unclean.leader.election.enable': 'true' }
const compose = (image: string, first: string): string =>
  `services:\n  kafka:\n    image: ${image}\n    environment:\n      ${first}\n`
const STRIMZI = `apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: { name: shop }
spec:
  zookeeper: { replicas: 1 }
  kafka:
    replicas: 3
    config:
`
const indented = (lines: readonly string[], depth: number): string =>
  lines.map(line => `${' '.repeat(depth)}${line}\n`).join('')

it.each([
  ['properties', combined(1), 0],
  ['a map of variables', compose('confluentinc/cp-kafka', 'KAFKA_ZOOKEEPER_CONNECT: z:2181'), 6],
  ['a list of variables', compose('bitnami/kafka', '- KAFKA_CFG_ZOOKEEPER_CONNECT=z:2181'), 6],
  ['Strimzi', STRIMZI, 6],
])("writes brokers' settings as %s", (_, text, depth) => {
  const lines = settingLines(read({ file: text }).sources.brokers, 'brokers', SETTINGS)
  const { server } = read({ file: text + indented(lines, depth) })
  expect(server).toMatchObject({ minInsyncReplicas: 2, uncleanLeaderElectionEnable: true })
})

it("writes a topic's and a producer's settings", () => {
  const topic = 'apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: { name: t }\nspec:\n  config:\n'
  const lines = settingLines(read({ k: STRIMZI, topic }).sources.topics, 'topics', SETTINGS, 't')
  const p = settingLines(undefined, 'producer', { acks: '1' }).join('\n')
  const cluster = read({ k: STRIMZI, topic: topic + indented(lines, 4), p })
  expect([cluster.topics[0]!.configs, cluster.producer.acks]).toEqual([SETTINGS, 1])
})

it('writes commands for what no file can change', () => {
  expect(settingLines(undefined, 'topics', SETTINGS, 'orders')).toEqual([
    expect.stringMatching(/^kafka-configs.* --alter .* orders --add-config min.insync.replicas=2,unclean\S+=true$/),
  ])
  expect(settingLines(undefined, 'brokers', { 'eligible.leader.replicas.version': '1' })).toEqual([
    expect.stringMatching(/^kafka-features.* upgrade --feature eligible.leader.replicas.version=1$/),
  ])
})

it('reassigns a Strimzi topic, whose operator refuses another number of replicas', () => {
  const settings = { 'replication.factor': '3', 'min.insync.replicas': '2' }
  expect(settingLines({ format: 'strimzi', files: [] }, 'topics', settings, 't')).toEqual([
    'min.insync.replicas: 2',
    expect.stringMatching(/^kafka-reassign-partitions/),
  ])
})
