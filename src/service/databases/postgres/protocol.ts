/**
 * Builds and parses messages of PostgreSQL's wire protocol, version 3. A message has a type letter, a four-byte length,
 * and its content. A client's startup message has no type letter.
 */

export interface Message {
  readonly type: string
  /** The whole message. */
  readonly bytes: Uint8Array
}

export function message(type: string, ...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const content = Buffer.concat(parts.map(part => (typeof part === 'string' ? Buffer.from(`${part}\0`) : part)))
  const head = Buffer.alloc(5)
  head.write(type)
  head.writeInt32BE(content.length + 4, 1)
  return Buffer.concat([head, content])
}

export const queryMessage = (sql: string): Uint8Array => message('Q', sql)

/** Splits bytes into messages. @returns the messages that are complete, and the rest */
export function splitMessages(bytes: Uint8Array): { readonly messages: readonly Message[]; readonly rest: Uint8Array } {
  const messages: Message[] = []
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 0
  while (at + 5 <= view.length) {
    const end = at + 1 + view.readInt32BE(at + 1)
    if (end > view.length) break
    messages.push({ type: String.fromCharCode(view[at]!), bytes: view.subarray(at, end) })
    at = end
  }
  return { messages, rest: view.subarray(at) }
}

/** Reads consecutive zero-terminated strings, starting at offset `from`. */
export function textsOf(bytes: Uint8Array, from: number): string[] {
  return Buffer.from(bytes.buffer, bytes.byteOffset + from, bytes.length - from)
    .toString()
    .split('\0')
}

export function errorMessage(severity: 'ERROR' | 'FATAL', code: string, text: string): Uint8Array {
  return message('E', `S${severity}`, `V${severity}`, `C${code}`, `M${text}`, Uint8Array.of(0))
}

/** Returns the tags of the CommandComplete messages, such as `INSERT 0 1`. */
export const commandTags = (messages: readonly Message[]): string[] =>
  messages.flatMap(({ type, bytes }) => (type === 'C' ? [textsOf(bytes, 5)[0]!] : []))

/** Fields of an error or a notice, by their letter: `C` is the code, `M` the text. */
export function errorFields({ bytes }: Message): ReadonlyMap<string, string> {
  return new Map(textsOf(bytes, 5).map(field => [field.slice(0, 1), field.slice(1)]))
}

/**
 * A client's first message may have one of these codes in place of a protocol version, to request TLS or GSS
 * encryption, or to cancel a statement.
 */
export const ASKS_FOR_TLS = 80_877_103
export const ASKS_TO_ENCRYPT: ReadonlySet<number> = new Set([ASKS_FOR_TLS, 80_877_104])
export const CANCELS = 80_877_102
const VERSION_3 = 196_608

export function startupParameters(request: Uint8Array): Map<string, string> {
  const texts = textsOf(request, 8)
  const parameters = new Map<string, string>()
  for (let at = 0; texts[at]; at += 2) parameters.set(texts[at]!, texts[at + 1] ?? '')
  return parameters
}

export function startupMessage(parameters: ReadonlyMap<string, string>, version = VERSION_3): Uint8Array {
  const head = Buffer.alloc(4)
  head.writeInt32BE(version)
  return message('-', head, ...[...parameters].flat(), '').subarray(1)
}
