/** Requests are cut out of the bytes of a connection wherever TCP has divided them. */
import { describe, expect, it } from 'vitest'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'

function framed(...payloads: readonly string[]): Buffer {
  return Buffer.concat(
    payloads.map(payload => {
      const frame = Buffer.alloc(4 + payload.length)
      frame.writeInt32BE(payload.length)
      frame.write(payload, 4)
      return frame
    }),
  )
}

describe('a frame splitter', () => {
  it('returns the same requests for any division of the bytes', () => {
    const bytes = framed('one', '', 'three and more', 'x')
    for (let size = 1; size <= bytes.length; size++) {
      const splitter = new FrameSplitter()
      const found: string[] = []
      for (let at = 0; at < bytes.length; at += size)
        for (const frame of splitter.push(bytes.subarray(at, at + size)))
          found.push(Buffer.from(frame).toString('latin1', 4))
      expect(found, `in parts of ${size}`).toEqual(['one', '', 'three and more', 'x'])
    }
  })

  it('refuses lengths that Kafka refuses, such as those of an HTTP request', () => {
    expect(() => new FrameSplitter().push(Buffer.from('GET / HTTP/1.1'))).toThrow(RangeError)
    expect(() => new FrameSplitter().push(Buffer.from([255, 255, 255, 255]))).toThrow(RangeError)
  })
})
