/** Which findings fail a session of `trial serve --strict`. */
import { expect, it } from 'vitest'
import { strictVerdict } from '../../../src/cli/serve/report-session.ts'

it('fails with --strict for what the configuration allows, but not for a known issue', () => {
  const verdicts = (['known', 'allowed'] as const).map(status =>
    [false, true].map(isStrict => strictVerdict({ verdict: 'valid', findings: [{ status }] }, isStrict)),
  )
  expect(verdicts).toEqual([
    ['valid', 'valid'],
    ['valid', 'invalid'],
  ])
})
