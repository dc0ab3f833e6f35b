/** Parses HTTP/1.1 requests incrementally from the bytes that a service sends over one connection. */

export interface ReadRequest {
  readonly method: string
  /** The path includes the query. */
  readonly path: string
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly bytes: Buffer
}

const MAY_BEGIN = /^[A-Z-]*(?: \/|$| $)/
const FIRST_LINE = /^([A-Z-]+) (\/\S*) HTTP\/1\.[01]$/
const STATUS = /^(?:HTTP\/1\.[01] 10[023].*?\r\n\r\n)*HTTP\/1\.[01] ([2-5]\d\d)/s
const MAX_HEAD = 2 ** 16

/** Returns the final status, after any 1xx responses, if these bytes begin a response. */
export function statusIn(bytes: Uint8Array): number | undefined {
  const [, status] = STATUS.exec(Buffer.from(bytes.subarray(0, 256)).toString('latin1')) ?? []
  return status === undefined ? undefined : Number(status)
}

export class RequestReader {
  /** False once the connection uses another protocol, from the start or after an upgrade. */
  private isHttp = true
  private rest: Buffer = Buffer.alloc(0)
  private head: Omit<ReadRequest, 'bytes'> | undefined = undefined
  private pieces: Buffer[] = []
  /** How many bytes of the body or of the current chunk are still to come. */
  private missing = 0
  /** The line that is expected next in a chunked body. Undefined if the body is not chunked. */
  private line: 'size' | 'end of chunk' | 'trailer' | undefined = undefined

  /** @returns the requests that these bytes complete */
  read(bytes: Uint8Array): ReadRequest[] {
    if (!this.isHttp) return []
    this.rest = Buffer.concat([this.rest, bytes])
    const requests: ReadRequest[] = []
    while ((this.head ??= this.readHead()) !== undefined && this.readBody()) {
      requests.push({ ...this.head, bytes: Buffer.concat(this.pieces.splice(0)) })
      this.head = undefined
    }
    return requests
  }

  private readHead(): RequestReader['head'] {
    this.isHttp = MAY_BEGIN.test(this.rest.toString('latin1', 0, 32))
    const text = this.isHttp ? this.upTo('\r\n\r\n') : undefined
    if (text === undefined) return void (this.isHttp &&= this.rest.length <= MAX_HEAD)
    const [first = '', ...lines] = text.split('\r\n')
    const [, method, path = ''] = FIRST_LINE.exec(first) ?? []
    const headers = Object.fromEntries(
      lines.map(line => [line.slice(0, line.indexOf(':')).toLowerCase(), line.slice(line.indexOf(':') + 1).trim()]),
    )
    if (method === undefined || 'upgrade' in headers) return void (this.isHttp = false)
    this.line = /chunked/i.test(headers['transfer-encoding'] ?? '') ? 'size' : undefined
    this.missing = this.line === undefined ? Number(headers['content-length']) || 0 : 0
    return { method, path, headers }
  }

  /** @returns whether the body is complete */
  private readBody(): boolean {
    for (;;) {
      const piece = this.rest.subarray(0, Math.max(0, this.missing))
      this.pieces.push(piece)
      this.rest = this.rest.subarray(piece.length)
      if ((this.missing -= piece.length) > 0) return false
      if (this.line === undefined) return true
      const text = this.upTo('\r\n')
      if (text === undefined) return false
      if (this.line === 'trailer' && text === '') return true
      if (this.line === 'end of chunk') this.line = 'size'
      else if (this.line === 'size')
        this.line = (this.missing = parseInt(text, 16) || 0) > 0 ? 'end of chunk' : 'trailer'
    }
  }

  private upTo(mark: string): string | undefined {
    const end = this.rest.indexOf(mark)
    if (end < 0) return undefined
    const text = this.rest.toString('latin1', 0, end)
    this.rest = this.rest.subarray(end + mark.length)
    return text
  }
}
