/** Which findings fail a session of `trial serve --strict`. */
import { expect, it } from 'vitest'
import { exitCodeOf } from '../../src/cli/serve/report-session.ts'

it('fails with --strict for what the configuration allows, but not for a known issue', () => {
  const codes = (['known', 'allowed'] as const).map(status =>
    [false, true].map(isStrict => exitCodeOf({ verdict: 'valid', findings: [{ status }] }, isStrict)),
  )
  expect(codes).toEqual([
    [0, 0],
    [0, 1],
  ])
})
