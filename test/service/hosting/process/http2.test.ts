/** A process that calls with HTTP/2 is told that a trial does not have it. */
import { describe, expect, it, vi } from 'vitest'
import { NO_HTTP2 } from '../../../../src/service/hosting/process/calls.ts'
import { LONG } from '../../../long.ts'
import { withSession } from './session.ts'

const call = (url: string, options = '{}'): string => `http2.connect('${url}', ${options}).request().end()`
const tunneled = (code: string): string =>
  `http.request(process.env.HTTP_PROXY, { method: 'CONNECT', path: 'a.test:50051' })
    .on('connect', (_, socket) => ${code}).end()`

describe.skipIf(process.platform === 'win32')('HTTP/2', LONG, () => {
  it.each([
    ['directly', call('http://a.test'), true],
    ['through the proxy', tunneled(call('http://a.test', '{ createConnection: () => socket }')), true],
    ['with TLS and its own roots', call('https://a.test', '{ ca: tls.rootCertificates[0] }'), true],
    [
      'as one of two offers',
      "https.get('https://a.test', { ALPNProtocols: ['h2', 'http/1.1'] }, a => a.resume())",
      false,
    ],
  ])('%s', (_, code, isRefused) =>
    withSession({ command: [process.execPath, '-e', code], instances: 1 }, async ({ start, hosts, lines, calls }) => {
      start(hosts[0]!)
      await vi.waitUntil(() => lines.some(line => line.startsWith('ended')), 20_000)
      expect([lines.includes(NO_HTTP2), calls.length]).toEqual([isRefused, isRefused ? 0 : 1])
    }),
  )
})
