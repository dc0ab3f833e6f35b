/** What services can send to others must be the same on all versions of Node, and in all builds of the harness. */
import { expect, it } from 'vitest'
import { output, trial } from '../programs.ts'

it('stacks contain the code of the service, without the harness and lines of Node', async () => {
  const lines = await output(`
const { EventEmitter } = require('events')
new EventEmitter().on('x', () => print(new Error('event').stack)).emit('x')
setTimeout(() => print(new Error('timer').stack), 1)
require('net').connect(1, 'alone').on('error', ({ stack }) => print(stack))
try { JSON.parse('{"a":1 x') } catch ({ message }) { print(message) }
try { Buffer.alloc('x') } catch ({ stack }) { print(stack.split('\\n')[0]) }
`)
  const text = lines.join('\n').replace(/alone-\d+/g, 'alone')
  expect(text).toMatch(/^Error: event\n    at \/app\/alone\.cjs:4:40\n    at \/app\/alone\.cjs:4:67\n/)
  expect(text).toContain('Error: timer\n    at /app/alone.cjs:5:24\n')
  expect(text).toContain('Error: connect ECONNREFUSED')
  expect(text).not.toMatch(/src\/|\.ts:|node:|line 1 column/)
  expect(text).toContain(`Expected ',' or '}' after property value in JSON at position 7\n`)
  expect(text).toContain('TypeError [ERR_INVALID_ARG_TYPE]: The "size" argument')
})

it('a loop of timers whose deadline was never set, or of immediates, takes virtual time but few events', async () => {
  const { lines, run, simulation } = trial({
    timers: `let polls = 0; const poll = () => { polls++; setTimeout(poll, -1 - Date.now()) }; poll()
      setTimeout(() => { print(polls); process.exit() }, 5000)`,
    immediates: `const from = Date.now(); const poll = () => Date.now() - from < 20 ? setImmediate(poll) : print('done'); poll()`,
  })
  await run()
  expect(Number(lines['timers']![0])).toBeGreaterThan(10)
  expect(Number(lines['timers']![0])).toBeLessThan(25)
  expect(lines['immediates']).toEqual(['done'])
  expect(simulation.now).toBeGreaterThan(5_000_000)
})

it('short sleeps are exact, and keep their order with other timers when a long chain is slowed down', async () => {
  const lines = await output(`(async () => {
    const sleep = ms => new Promise(done => setTimeout(done, ms))
    const time = async count => { const from = Date.now(); while (count-- > 0) await sleep(0); return Date.now() - from }
    print(await time(5000), await time(10))
    setTimeout(print, 20, 'long'); setTimeout(print, 20, 'second'); sleep(1).then(() => print('short'))
  })()`)
  expect(lines).toEqual(['5000 500', 'short', 'long', 'second'])
})
