/** What `trial init` quotes and advises after a failed try of a real process. */
import { expect, it } from 'vitest'
import type { Draft } from '../../src/init/draft.ts'
import { whyFailed } from '../../src/init/progress.ts'
import { surveyed } from './projects.ts'

const DRAFT = { feeds: [{ topic: 'orders', fields: {} }], fields: {} } as unknown as Draft
const EXCEPTION = 'sqlalchemy.exc.OperationalError: connection refused'
const FRAMES = ['Traceback (most recent call last):', '  File "app.py", line 3, in create', '    raise error']
const CHAIN = [
  ...FRAMES,
  'psycopg2.OperationalError: connection refused',
  '',
  'The above exception was the direct cause of the following exception:',
  '',
  ...FRAMES,
  EXCEPTION,
  '(Background on this error at: https://sqlalche.me/e/20/e3q8)',
]

it.each([[CHAIN], [[...CHAIN.slice(-4), ...CHAIN]]])('quotes the exception of a Python traceback (%#)', output => {
  const nothing = { idle: [], reads: [], writes: [], places: [], instances: 2, anomaly: undefined, reason: undefined }
  expect(whyFailed(DRAFT, surveyed({ ...nothing, verdict: 'unknown', output }, DRAFT))).toContain(EXCEPTION)
})
