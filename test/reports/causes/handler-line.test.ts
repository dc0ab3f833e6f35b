/** Tests that the cause of a repeated record names the handler, and not the call that starts the consumer. */
import { expect, it } from 'vitest'
import { handlerLine } from '../../../reports/causes/suites/handler-line.ts'

it.each([
  ['consumer.run({\n  autoCommit: false,\n  eachMessage: apply,\n})', 'a.js:3'],
  ['consumer.run({ eachBatch })', 'a.js:1'],
  ['consumer.run(options)\nother.run({ eachMessage })', 'a.js:1'],
  [undefined, 'a.js:1'],
])('in %j it is %s', (text, line) => {
  expect(handlerLine('a.js:1', () => text)).toBe(line)
})
