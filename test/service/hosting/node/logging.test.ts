/** What libraries for logging write arrives as plain lines. */
import { expect, it } from 'vitest'
import { output } from './programs.ts'

it('takes the colours out of lines', async () => {
  expect(await output(String.raw`console.log('\x1b[31mERROR\x1b[39m no table')`)).toEqual(['ERROR no table'])
})

it("writes the lines for pino's worker thread to the output", async () => {
  const lines = await output(String.raw`
    const ThreadStream = require('thread-stream')
    const stream = new ThreadStream({ filename: 'pino-pretty' })
    stream.on('ready', () => { stream.unref(); stream.write('{"msg":"booked"}\n'); stream.flush(() => stream.end()) })
    stream.on('close', () => print('closed'))`)
  expect(lines).toEqual(['{"msg":"booked"}', 'closed'])
})
