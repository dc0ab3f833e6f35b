/** Tests how responses are read from pieces of bytes. */
import { expect, it } from 'vitest'
import { decodeResponse } from '../../../../src/service/hosting/requests/http-messages.ts'

const CHUNKED = 'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n'

it.each<[string[], object | undefined]>([
  [['HTTP/1.1 202 Accepted\r\nContent-Le'], undefined],
  [['HTTP/1.1 100 Continue\r\n\r\n'], undefined],
  [['HTTP/1.1 103 Hints\r\nLink: a\r\n\r\n', 'HTTP/1.1 204 No Content\r\n\r\n'], { status: 204, isComplete: true }],
  [['HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\né'], { body: 'é', isComplete: false }],
  [[CHUNKED, '2\r\nab\r\n'], { status: 201, body: 'ab', isComplete: false }],
  [[CHUNKED, '2\r\nab\r\n4\r\n\r\né\r\n0\r\n\r\n'], { body: 'ab\r\né', isComplete: true }],
])('reads %j', (pieces, expected) => {
  expect(decodeResponse(pieces.map(text => Buffer.from(text)))).toEqual(expected && expect.objectContaining(expected))
})
