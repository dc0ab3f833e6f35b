/** An exposure is reported exactly when a replica that may be elected lacks committed records. */
import { expect, test } from 'vitest'
import type { Observation } from '../../src/simulator/api/observation.ts'
import { Exposure } from '../../src/nemesis/exposure.ts'

const NAMES = { topic: 't', topicId: 'T', partition: 0 }
const host = (id: number): string => `broker-${id}`

/** Three brokers that are up and in the ISR, led by the first. */
function cluster() {
  const exposure = new Exposure(host)
  const tell = (event: object, node: string): string | undefined =>
    exposure.follow({ ...NAMES, ...event } as unknown as Observation, node, node === 'controller')
  const append = (id: number, offset: number, leaderEpoch: number, asLeader = false) =>
    tell({ kind: 'log-append', asLeader, batch: { baseOffset: offset, lastOffset: offset, leaderEpoch } }, host(id))
  const commit = (id: number, offset: number, leaderEpoch: number) =>
    tell({ kind: 'high-watermark', asLeader: true, offset, leaderEpoch }, host(id))
  const register = (isr: number[], elr: number[] = []) =>
    tell({ kind: 'partition-registered', replicas: [1, 2, 3], isr, elr }, 'controller')
  const truncate = (id: number, endOffset: number) => tell({ kind: 'log-truncate', endOffset }, host(id))
  const unfence = (id: number) => tell({ kind: 'broker-unfenced', brokerId: id, brokerEpoch: 1 }, 'controller')
  for (const id of [1, 2, 3]) unfence(id)
  expect(register([1, 2, 3])).toBeUndefined()
  return { tell, append, commit, register, truncate, unfence }
}

test('whoever is in the ISR or the ELR without what is committed is exposed', () => {
  const { append, commit, register } = cluster()
  for (const id of [1, 2]) expect(append(id, 0, 0)).toBeUndefined()
  expect(commit(1, 1, 0)).toBe('broker-3')
  expect(register([1, 2])).toBeUndefined()
  expect(register([1], [2])).toBeUndefined()
  expect(register([1], [3])).toBe('broker-3')
})

test('so is who is about to join, and who cuts its log too far', () => {
  const { tell, append, commit, register, truncate } = cluster()
  register([1, 2])
  for (const id of [1, 2]) append(id, 0, 0)
  expect(commit(1, 1, 0)).toBeUndefined()
  const propose = () =>
    tell({ kind: 'isr-proposed', change: 'expand', leaderEpoch: 0, isr: [1, 2, 3], committed: [1, 2] }, host(1))
  expect(propose()).toBe('broker-3')
  append(3, 0, 0)
  expect(propose()).toBeUndefined()
  expect(truncate(2, 0)).toBe('broker-2')
})

test('another record at the same offset is not what is committed, even below later ones that agree', () => {
  const { append, commit, register } = cluster()
  register([1, 2])
  append(3, 0, 0)
  for (const id of [1, 2]) append(id, 0, 2)
  commit(1, 1, 2)
  for (const id of [1, 2, 3]) append(id, 1, 3)
  commit(1, 2, 3)
  expect(register([1, 2, 3])).toBe('broker-3')
})

test('nobody is exposed who is down, until the controller has it back', () => {
  const { tell, append, commit, unfence } = cluster()
  tell({ kind: 'process-stopped', how: 'crash' }, host(3))
  for (const id of [1, 2]) append(id, 0, 0)
  expect(commit(1, 1, 0)).toBeUndefined()
  expect(unfence(3)).toBe('broker-3')
})
