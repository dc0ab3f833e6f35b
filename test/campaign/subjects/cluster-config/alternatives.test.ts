/** An assumption makes a requirement unknown only if the verdict depends on it, and a flag or a file settles it. */
import { expect, it } from 'vitest'
import { checkAlternatives } from '../../../../src/campaign/subjects/cluster-config/alternatives.ts'
import type { ClusterFacts, FailureGroup } from '../../../../src/config/described-cluster.ts'
import { LONG } from '../../../long.ts'
import { trialsOf } from './described.ts'
import { type Files, read } from '../../../formats/cluster/cluster-files.ts'
import { broker, combined, described, VOTERS } from '../../../formats/cluster/server-files.ts'

const SAFE = ['default.replication.factor=3', 'min.insync.replicas=2']
const ELR_ON = { 'eligible.leader.replicas.version': '1' }
const OLD = { release: '3.9', brokers: 3 }
const NEW = { release: '4.1', brokers: 3, set: ELR_ON }
const plain = { a: combined(1, ...SAFE) }
const onlyBroker = { a: broker(1, ...SAFE) }
const onlyTopics = { t: described('t', ['1,2,3']) + described('__consumer_offsets', ['1,2,3']) }
const created = { ...onlyBroker, c: 'services:\n  i: { image: tools, command: kafka-topics --create --topic t }' }
const ownImage = {
  c: `services:
  k:
    image: shop/kafka
    environment:
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: ${VOTERS}
      KAFKA_DEFAULT_REPLICATION_FACTOR: 3`,
}
const INTERNAL = { 'offsets.topic.replication.factor': '3', 'transaction.state.log.replication.factor': '3' }

it.each<[string, Files, ClusterFacts, ClusterFacts, Files?]>([
  ['elr', plain, {}, OLD],
  ['elr', plain, { release: '4.1' }, NEW],
  ['controllers', onlyTopics, OLD, { controllers: 3 }],
  ['controller-setting', onlyBroker, NEW, { set: { ...ELR_ON, 'min.insync.replicas': '2' } }],
  ['controller-setting', onlyBroker, NEW, {}, { c: broker(101, ...SAFE).replace('=broker', '=controller') }],
  ['controller-setting', created, { ...OLD, set: { 'min.insync.replicas': '2' } }, {}, onlyTopics],
  ['image', ownImage, OLD, { set: { 'default.replication.factor': '3' } }],
])('a guess about %s can be settled (%#)', (code, files, facts, moreFacts, moreFiles = {}) => {
  expect(read(files, facts).guesses).toMatchObject([{ code }])
  expect(read({ ...files, ...moreFiles }, { ...facts, ...moreFacts }).guesses).toEqual([])
})

it.each<[string, FailureGroup, 'valid' | 'invalid', string, Files, ClusterFacts]>([
  ['no release', 'broker', 'valid', 'valid', plain, {}],
  ['no release', 'lag', 'invalid', 'unknown', plain, {}],
  ['no release', 'power', 'invalid', 'invalid', plain, {}],
  ['a possible upgrade', 'lag', 'valid', 'unknown', plain, { release: '4.1' }],
  ['no voters', 'broker', 'valid', 'unknown', onlyTopics, OLD],
  ['no file of a controller', 'lag', 'valid', 'unknown', onlyBroker, NEW],
  ['a topic without a factor', 'broker', 'valid', 'unknown', created, OLD],
  ['an unknown image', 'broker', 'valid', 'unknown', ownImage, { ...OLD, set: INTERNAL }],
])('with %s, %s that is %s as assumed is %s', LONG, async (_, group, verdict, expected, files, facts) => {
  const assumed = { requirement: group, verdict, reasons: [] }
  const requirement = { group, isOnlyLoss: group !== 'broker' }
  expect(await checkAlternatives(requirement, assumed, trialsOf(read(files, facts)))).toMatchObject({
    verdict: expected,
  })
})
