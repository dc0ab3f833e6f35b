/** Tests that a line in a helper is shown with the lines that called it. */
import { expect, it } from 'vitest'
import { callersOfHelper } from '../../reports/callers.ts'
import { terminalDigest } from '../../reports/text/terminal-digest.ts'
import type { Timeline } from '../../reports/trace/timeline/timeline.ts'
import { LONG } from '../long.ts'
import { run, SERVICE, service } from './planted-mistakes.ts'

it.each([
  ['another line calls it', ['a.js:2'], ['a.js:1']],
  ['its caller is a helper too', ['a.js:1', 'a.js:6'], ['a.js:1', 'a.js:5']],
  ['it has one use', ['a.js:1', 'a.js:5', 'a.js:9'], []],
  ['another stack is only shorter', ['a.js:1'], []],
])('chooses the callers of a line if %s', (_, other, shown) => {
  const events = [['a.js:1', 'a.js:5', 'a.js:9'], other].map(callers => ({ source: 'db.js:3', callers }))
  expect(callersOfHelper({ event: 0, source: 'db.js:3' }, { events } as unknown as Timeline)).toEqual(shown)
})

it('names the caller of a helper for HTTP in the cause and in its step', LONG, async () => {
  const refused = {
    when: { on: { kind: 'dependency-used', name: 'call' }, nth: 2, after: 0 },
    action: { kind: 'http-error', target: SERVICE, operation: 'call', error: '503', once: true, durationUs: 0 },
  } as const
  const { causes, model } = await run('k', [refused], service({ entry: '../service/programs/helper.cjs', writes: [] }))
  const line = { source: expect.stringMatching(/helper.cjs:5$/), callers: [expect.stringMatching(/helper.cjs:16$/)] }
  expect(causes).toMatchObject([{ code: 'swallowed-error', ...line }])
  expect(model.verdict.whatHappened).toContainEqual(expect.objectContaining(line))
  expect(terminalDigest(model, null).match(/^(?:>.*503| +cause).*helper.cjs:16/gm)).toHaveLength(2)
})
