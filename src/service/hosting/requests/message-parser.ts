/** Parses the HTTP/1.1 messages that one side of a connection sends, however the bytes are cut. */
import { HTTPParser } from 'http-parser-js'

// The default drops the highest bit of each byte in a header.
HTTPParser.encoding = 'latin1'

interface ParsedMessage {
  readonly method: string
  readonly url: string
  readonly status: number
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer[]
  isComplete: boolean
}

export class MessageParser {
  /** The messages whose headers have arrived. Only the last can be incomplete, and the others may be removed. */
  readonly messages: ParsedMessage[] = []
  private readonly parser: InstanceType<typeof HTTPParser>

  constructor(type: 'REQUEST' | 'RESPONSE') {
    this.parser = new HTTPParser(type)
    // With this form of the callbacks, the parser accepts any method and gives its name.
    this.parser.onHeadersComplete = ({ method, url, statusCode, headers: namesAndValues }) => {
      const headers = Object.fromEntries(
        namesAndValues.flatMap((name, at) => (at % 2 === 0 ? [[name.toLowerCase(), namesAndValues[at + 1]!]] : [])),
      )
      // The parser knows `chunked` only as the sole transfer coding.
      if (/,\s*chunked$/i.test(headers['transfer-encoding'] ?? '')) Object.assign(this.parser, { isChunked: true })
      this.messages.push({ method: String(method), url, status: statusCode, headers, body: [], isComplete: false })
    }
    this.parser.onBody = piece => this.messages.at(-1)!.body.push(piece)
    this.parser.onMessageComplete = () => (this.messages.at(-1)!.isComplete = true)
  }

  /** @returns false if the bytes are not HTTP */
  read(bytes: Uint8Array): boolean {
    const result = this.parser.execute(Buffer.from(bytes))
    // Only syntax errors have a code. The parser also mistakes a large body for large headers, but then goes on.
    return typeof result === 'number' || !('code' in result)
  }
}
