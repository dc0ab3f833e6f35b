/** The ports of a served cluster and of its control port do not overlap. */
import { expect, it } from 'vitest'
import { serveRequestOf } from '../../../src/cli/serve/serve-request.ts'
import { portsFrom } from '../../../src/backend/served/free-ports.ts'
import { trialError } from '../../trial-error.ts'

const request = (port: string, controlPort: string) =>
  serveRequestOf([], {
    port,
    controlPort,
    brokers: '3',
    topic: [],
    set: [],
    user: [],
    faults: 'none',
    out: 'x',
  } as any)

it('refuses a control port that is the port of a broker', () => {
  expect(() => request('9092', '9094')).toThrow(trialError('usage', '--control-port 9094'))
  expect(request('9092', '9095').controlPort).toBe(9095)
  expect(request('0', '9094').controlPort).toBe(9094)
})

it('chooses free ports beside those that are taken', async () => {
  const first = await portsFrom(0, 3)
  const second = await portsFrom(0, 3, [first[1]!])
  expect(second).not.toContain(first[1])
})
