/** ZooKeeper's frames in the digest and in the trace. */
import { expect, it } from 'vitest'
import { objectFrameCodec } from '../../../../src/kafka/protocol/frame-codec.ts'
import { ZkKey } from '../../../../src/kafka/protocol/zookeeper/keys.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { describeEvent } from '../../../../reports/trace/words/describe-event.ts'
import { namesOf } from '../../../../reports/trace/words/known-names.ts'
import { LONG } from '../../../long.ts'
import { create, setData } from './ensemble.ts'
import { randomRun } from './random-run.ts'

it('a frame with other content has another hash', () => {
  const header = { apiKey: ZkKey.ZkWrite, apiVersion: 0, isResponse: false, correlationId: 1, clientId: null }
  const writes = [setData('/a', 'x'), setData('/a', 'y'), setData('/b', 'x'), setData('/a', 'x', 0), create('/a')]
  const bodies = [...writes, ...writes.map(write => ({ op: 'multi', operations: [write] }))]
  expect(new Set(bodies.map(body => objectFrameCodec.transfer({ ...header, body }).hash)).size).toBe(bodies.length)
})

it('every frame and event has words without raw values, and a label that fits', LONG, () => {
  const trace = new ColumnarTrace()
  randomRun(2, { trace })
  const names = namesOf(trace)
  const words = [...trace].flatMap(event => describeEvent(event, names) ?? [])
  const wrong = words.filter(
    ({ text, label }) => /undefined|NaN|\[object|Api\d|node \d/.test(text) || label.length > 24,
  )
  expect(wrong.slice(0, 5)).toEqual([])
  const text = words.map(one => one.text).join('\n')
  expect(Object.keys(ZkKey).filter(name => !text.includes(`sends ${name} to`))).toEqual([])
  expect(text).toMatch(/ZkWrite to \S+ multi \(check \/\w\/\w at version \d+, /)
})
