/** Requests are found in a connection's bytes, however these are cut. */
import { expect, it } from 'vitest'
import { RequestReader, statusIn } from '../../../../src/service/hosting/dependencies/http-requests.ts'

const REQUESTS =
  'GET /a?b HTTP/1.1\r\nHost: crm:80\r\n\r\n' +
  'PUT /b HTTP/1.1\r\nContent-Length: 5\r\n\r\nhe\r\no' +
  'POST /c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n2;x\r\nab\r\n0\r\nSum: 1\r\n\r\n' +
  'DELETE /d HTTP/1.1\r\n\r\n'

it.each([1, 7, REQUESTS.length])('reads requests that come %i bytes at a time', size => {
  const reader = new RequestReader()
  const pieces = REQUESTS.match(new RegExp(`.{1,${size}}`, 'gs'))!
  const requests = pieces.flatMap(piece => reader.read(Buffer.from(piece)))
  expect(requests.map(({ method, path, bytes }) => [method, path, bytes.toString()])).toEqual([
    ['GET', '/a?b', ''],
    ['PUT', '/b', 'he\r\no'],
    ['POST', '/c', '0123456789ab'],
    ['DELETE', '/d', ''],
  ])
  expect(requests[0]!.headers).toEqual({ host: 'crm:80' })
})

it('reads a chunked body that has a further transfer coding, and goes on', () => {
  const packed = 'POST /a HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n'
  const [request, ...others] = new RequestReader().read(Buffer.from(packed + REQUESTS))
  expect(request!.bytes.toString()).toBe('ab')
  expect(others).toHaveLength(4)
})

it('reads a large body, any method and a header in Latin-1, and goes on', () => {
  const reader = new RequestReader()
  const large = `QUERY /a HTTP/1.1\r\nName: Zoë\r\nContent-Length: 200000\r\n\r\n${'x'.repeat(200_000)}`
  const [request] = reader.read(Buffer.from(large, 'latin1'))
  expect(request).toMatchObject({ method: 'QUERY', headers: { name: 'Zoë' } })
  expect(request!.bytes).toHaveLength(200_000)
  expect(reader.read(Buffer.from(REQUESTS))).toHaveLength(4)
})

it.each(['\0\0\0\x08', 'GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n'])('finds no request after %j', start => {
  const reader = new RequestReader()
  expect([start, REQUESTS].flatMap(text => reader.read(Buffer.from(text)))).toEqual([])
})

it('takes only a final status', () => {
  const texts = ['HTTP/1.1 100 Continue\r\n\r\n', 'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\n', '{}']
  expect(texts.map(text => statusIn(Buffer.from(text)))).toEqual([undefined, 201, undefined])
})
