/** Tests what is read from the files of a real server, and what a power failure takes from them. */
import { rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { cutPower } from '../../../src/backend/kafka/jvm/power-cut.ts'
import { ServerObserver } from '../../../src/backend/kafka/observe/server-observer.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import {
  encodeMetadataRecord,
  type MetadataRecord,
  metadataRecord,
} from '../../../src/kafka/protocol/metadata-records.ts'
import { buildRaftControlBatch } from '../../../src/kafka/protocol/records/raft-control-records.ts'
import { append, batchAt, logDir, segmentOf } from './log-folders.ts'

const METADATA = '__cluster_metadata-0'
const topicId = 'AAAAAAAAAAAAAAAAAAAABQ'
const SIZE = batchAt(0, 0).length

/** Node 1, which leads the quorum or not, and is a broker with a replica of orders-0. */
function server(quorumLeader: number, leader: number) {
  const dir = logDir()
  const seen: Observation[] = []
  const shared = { endOffset: 0 }
  const start = () => new ServerObserver({ nodeId: 1, logDir: dir, metadata: shared, observe: one => seen.push(one) })
  let observer = start()
  let offset = 1
  const write = (...records: MetadataRecord[]): void => {
    const values = records.map(record => ({ timestamp: 1, key: null, value: encodeMetadataRecord(record) }))
    append(dir, METADATA, [batchAt(offset, 1, { records: values })])
    offset += records.length
  }
  const change = { type: 'leader-change', message: { leaderId: quorumLeader } } as const
  append(dir, METADATA, [buildRaftControlBatch({ timestamp: 1, baseOffset: 0, leaderEpoch: 1, records: [change] })])
  const register = () => write(metadataRecord('RegisterBrokerRecord', { brokerId: 1, brokerEpoch: offset }))
  register()
  write(
    metadataRecord('TopicRecord', { name: 'orders', topicId }),
    metadataRecord('PartitionRecord', {
      topicId,
      partitionId: 0,
      replicas: [1, 2, 3],
      isr: [1, 2],
      leader,
      leaderEpoch: 0,
    }),
  )
  return {
    dir,
    write,
    register,
    restart: () => void (observer = start()),
    responded: (request: object, response: object) => {
      const frame = { apiKey: ApiKey.Produce, apiVersion: 13, correlationId: 1, clientId: null }
      observer.responded({ ...frame, isResponse: false, body: request }, { ...frame, isResponse: true, body: response })
    },
    /** What is new since the last call. */
    scan: (): Observation[] => (observer.scan(), seen.splice(0)),
  }
}

const kinds = (events: readonly Observation[]): string[] => events.map(({ kind }) => kind)
const elect = (leader: number) =>
  metadataRecord('PartitionChangeRecord', { topicId, partitionId: 0, leader, isr: [leader] })

describe('the files of a real server', () => {
  it('tell what the active controller decides, and nothing of a controller that follows', () => {
    const active = server(1, 2)
    const first = ['raft-role', 'controller-active', 'broker-registered', 'partition-registered', 'became-follower']
    expect(kinds(active.scan())).toEqual(first)
    active.write(elect(3))
    expect(active.scan()).toMatchObject([
      { kind: 'leader-elected', topic: 'orders', leader: 3, previousLeader: 2, leaderEpoch: 1, reason: 'unclean' },
      { kind: 'partition-registered', leader: 3, isr: [3] },
      { kind: 'became-follower', leader: 3 },
    ])
    expect(kinds(server(9, 2).scan())).toEqual(['became-follower'])
  })

  it('show an append once it is whole, and its acknowledgement raises the high watermark', () => {
    const { dir, scan, responded } = server(9, 1)
    scan()
    const batch = batchAt(0, 0)
    append(dir, 'orders-0', [batch.subarray(0, 30)])
    expect(scan()).toEqual([])
    append(dir, 'orders-0', [batch.subarray(30)])
    expect(scan()).toMatchObject([{ kind: 'log-append', asLeader: true, batch: { baseOffset: 0 } }])
    const response = { responses: [{ topicId, partitionResponses: [{ index: 0, errorCode: 0, baseOffset: 0 }] }] }
    responded({ acks: 1 }, response)
    expect(scan()).toEqual([])
    responded({ acks: -1 }, response)
    expect(scan()).toMatchObject([{ kind: 'high-watermark', offset: 1, asLeader: true }])
  })

  it('show a truncation although the log has grown again, and tell it from retention', () => {
    const { dir, scan } = server(9, 2)
    append(dir, 'orders-0', [batchAt(0, 0)])
    append(dir, 'orders-0', [batchAt(1, 0), batchAt(2, 0)], 1)
    scan()
    truncateSync(segmentOf(dir, 'orders-0', 1), SIZE)
    append(dir, 'orders-0', [batchAt(2, 1), batchAt(3, 1)], 1)
    expect(scan()).toMatchObject([
      { kind: 'log-truncate', endOffset: 2, previousEnd: 3 },
      { kind: 'log-append', asLeader: false, batch: { baseOffset: 2, leaderEpoch: 1 } },
      { kind: 'log-append', batch: { baseOffset: 3 } },
    ])
    rmSync(segmentOf(dir, 'orders-0'))
    expect(scan()).toMatchObject([{ kind: 'log-start', offset: 1, previous: 0 }])
  })

  it('give a restarted broker no role before its new registration', () => {
    const { dir, scan, restart, write, register } = server(9, 1)
    append(dir, 'orders-0', [batchAt(0, 0)])
    writeFileSync(join(dir, 'orders-0', 'partition.metadata'), `version: 0\ntopic_id: ${topicId}`)
    scan()
    restart()
    write(metadataRecord('NoOpRecord', {}))
    expect(scan()).toMatchObject([{ kind: 'log-loaded', cleanShutdown: false, endOffset: 1 }])
    write(elect(2))
    register()
    expect(scan()).toMatchObject([{ kind: 'became-follower', leader: 2, logEndOffset: 1 }])
  })
})

it('a power failure takes only what lies above the recovery point, and nothing of the metadata log', () => {
  const dir = logDir()
  const batches = [batchAt(0, 0), batchAt(1, 0), batchAt(2, 0)]
  const partitions = ['orders-0', 'orders-1', METADATA]
  for (const partition of partitions) append(dir, partition, batches)
  writeFileSync(join(dir, 'recovery-point-offset-checkpoint'), '0\n1\norders 0 2\n')
  expect(cutPower(dir, (_, partition) => (partition === 'orders-1' ? 5 : 0))).toBe(4 * SIZE - 5)
  expect(partitions.map(partition => statSync(segmentOf(dir, partition)).size)).toEqual([2 * SIZE, 5, 3 * SIZE])
})
