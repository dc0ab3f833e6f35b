/** Clusters from Strimzi's resources. */
import { expect, it } from 'vitest'
import { trialError } from '../../trial-error.ts'
import { assumedIn, doubtsIn, layoutOf, read } from './cluster-files.ts'
import { described } from './server-files.ts'

const resource = (kind: string, name: string, spec: string, more = ''): string => `---
apiVersion: kafka.strimzi.io/v1
kind: ${kind}
metadata: { name: ${name}, labels: { strimzi.io/cluster: shop }, ${more} }
spec: { ${spec} }
`
const kafka = (spec = ''): string => resource('Kafka', 'shop', `kafka: { version: 4.1.0, ${spec} }`)
const pool = (name: string, roles: string, replicas: number, spec = '', more = ''): string =>
  resource('KafkaNodePool', name, `roles: [${roles}], replicas: ${replicas}, ${spec}`, more)
const NODES = pool('nodes', 'controller, broker', 3)
const RACK = 'rack: { topologyKey: topology.kubernetes.io/zone }'

it('reads what Helm renders', () => {
  const foreign =
    '---\n# Source: a.yaml\n---\nkind: Secret\nmetadata: { name: s, name: s }\ndata: { a: "{{ hunter2 }}" }\n'
  const topic = resource('KafkaTopic', 't', 'topicName: Orders_1, partitions: 6, config: { flush.messages: 1 }')
  const config = 'config: { default.replication.factor: 3, min.insync.replicas: "2" }'
  const cluster = read({ k: foreign + NODES + kafka(`${RACK}, ${config}`) + topic })
  expect(layoutOf(cluster)).toEqual([0, 1, 2].map(id => `broker-${id}+controller@zone-${id + 1}`))
  expect(cluster).toMatchObject({
    release: '4.1',
    doubts: [{ code: 'zones' }],
    sources: { topics: { format: 'strimzi' } },
  })
  expect(cluster.server).toEqual({ defaultReplicationFactor: 3, minInsyncReplicas: 2 })
  expect(cluster.topics).toEqual([
    { name: 'Orders_1', partitions: 6, replicationFactor: 3, configs: { 'flush.messages': '1' } },
  ])
  expect(assumedIn(cluster)).toEqual(expect.arrayContaining(['zones', 'elr']))
  expect(JSON.stringify(cluster)).not.toContain('hunter2')
})

it('reads a list with ZooKeeper and ephemeral storage', () => {
  const spec = { kafka: { replicas: 2, storage: { type: 'ephemeral' } }, zookeeper: { replicas: 3 } }
  const items = [{ apiVersion: 'kafka.strimzi.io/v1beta2', kind: 'Kafka', metadata: { name: 'shop' }, spec }]
  const cluster = read({ k: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
  expect(layoutOf(cluster).join()).toBe('broker-0,broker-1,zookeeper-201,zookeeper-202,zookeeper-203')
  expect(cluster.servers.map(server => server.isEphemeral === true)).toEqual([true, true, false, false, false])
  expect(cluster.server.zookeeper).toEqual({ initLimit: 5, syncLimit: 2 })
})

it('gives pools their ids and zones', () => {
  const term = '{ matchExpressions: [{ key: topology.kubernetes.io/zone, operator: In, values: [west] }] }'
  const affinity = `nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [${term}] } }`
  const ids = 'annotations: { strimzi.io/next-node-ids: "[10-19]" }'
  const pools =
    pool('c', 'controller', 1) + pool('b', 'broker', 2, `template: { pod: { affinity: { ${affinity} } } }`, ids)
  expect(layoutOf(read({ k: kafka(RACK) + pools }, { zones: 1 }))).toEqual([
    'broker-10@west',
    'broker-11@west',
    'controller-0@west',
  ])
})

it('doubts the placement if pods are spread, but Kafka does not know their zones', () => {
  const spread = 'template: { pod: { topologySpreadConstraints: [{ topologyKey: topology.kubernetes.io/zone }] } }'
  expect(doubtsIn(read({ k: kafka(spread) + NODES }, { zones: 3 }))).toEqual([])
  const { doubts } = read({ k: kafka(spread) + NODES, t: described('t', ['0,1']) }, { zones: 2 })
  expect(doubts).toMatchObject([
    { code: 'shared-zones', topics: ['t'] },
    { code: 'rack-awareness', exceptTopics: ['t'] },
  ])
  expect(doubtsIn(read({ k: kafka() + NODES }, { zones: 2 }))).toEqual(['rack-awareness'])
})

it('has no ELR with an older metadata version', () => {
  expect(read({ k: kafka('metadataVersion: 4.0-IV3') + NODES }).server.eligibleLeaderReplicasEnable).toBe(false)
})

it('accepts an internal topic with more replicas than brokers', () => {
  const k = kafka('config: { offsets.topic.replication.factor: 5 }') + NODES
  expect(read({ k }).server.offsetsTopicReplicationFactor).toBe(5)
})

it.each([
  ['a template that is valid YAML', 'kind: Kafka\nspec:\n  replicas: {{ .Values.replicas }}\n', 'k:3', 'template'],
  ['another template', '{{- if .Values.on }}\nkind: Kafka\n{{- end }}\n', 'k:1', 'template'],
  ['two clusters', kafka() + NODES + kafka(), 'k:12', 'k:2'],
  ['a Kafka without pools', kafka(), 'k:2'],
  ['pools without a Kafka', NODES, 'k:2'],
  ['no controller', kafka() + pool('b', 'broker', 3), 'k:2'],
  ['too many replicas', kafka() + NODES + resource('KafkaTopic', 't', 'replicas: 4'), 'k:12'],
  ['an invalid config', kafka() + NODES + resource('KafkaTopic', 't', 'config: { flush.ms: soon }'), 'k:15'],
])('refuses %s', (_, k, ...named) => expect(() => read({ k })).toThrow(trialError('input', ...named)))
