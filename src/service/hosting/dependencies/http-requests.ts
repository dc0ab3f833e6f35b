/** Parses HTTP/1.1 requests incrementally from the bytes that a service sends over one connection. */
import { MessageParser } from '../requests/message-parser.ts'

export interface ReadRequest {
  readonly method: string
  /** The path includes the query. */
  readonly path: string
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly bytes: Buffer
}

const STATUS = /^(?:HTTP\/1\.[01] 10[023].*?\r\n\r\n)*HTTP\/1\.[01] ([2-5]\d\d)/s

/** Returns the final status, after any 1xx responses, if these bytes begin a response. */
export function statusIn(bytes: Uint8Array): number | undefined {
  const [, status] = STATUS.exec(Buffer.from(bytes.subarray(0, 256)).toString('latin1')) ?? []
  return status === undefined ? undefined : Number(status)
}

export class RequestReader {
  /** False once the connection uses another protocol, from the start or after an upgrade. */
  private isHttp = true
  private readonly parser = new MessageParser('REQUEST')

  /** @returns the requests that these bytes complete */
  read(bytes: Uint8Array): ReadRequest[] {
    this.isHttp &&= this.parser.read(bytes)
    const { messages } = this.parser
    const requests: ReadRequest[] = []
    while (messages[0]?.isComplete === true) {
      const { method, url, headers, body } = messages.shift()!
      if (url.startsWith('/') && !('upgrade' in headers)) {
        requests.push({ method, path: url, headers, bytes: Buffer.concat(body) })
      } else {
        this.isHttp = false
        messages.length = 0
      }
    }
    return requests
  }
}
