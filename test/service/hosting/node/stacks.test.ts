/** Tests that the stacks of errors do not depend on whether a run is traced: services write them into records. */
import { expect, it } from 'vitest'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { output } from './programs.ts'

const FAILS = `
const { EventEmitter } = require('events')
const show = name => console.log(name, new Error(name).stack.replaceAll(__filename, 'file').split('\\n').join(' | '))
setTimeout(() => show('timer'), 10)
setImmediate(() => show('immediate'))
process.nextTick(() => show('tick'))
new EventEmitter().on('event', () => show('event')).emit('event')
Promise.resolve().then(() => show('promise'))
require('fs').readFile('/data/none', () => show('file'))
require('http').get('http://example.com/', () => show('response'))
`

it('shows the same stacks with and without a trace', async () => {
  const plain = await output(FAILS)
  expect(plain).toHaveLength(7)
  expect(await output(FAILS, { simulation: { trace: new ColumnarTrace() } })).toEqual(plain)
})
