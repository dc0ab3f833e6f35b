/** Builds and parses the packets of MySQL's client/server protocol, including the handshake. */

export const COMMAND = {
  quit: 1,
  use: 2,
  query: 3,
  ping: 14,
  changeUser: 17,
  prepare: 22,
  execute: 23,
  longData: 24,
  closeStatement: 25,
  resetStatement: 26,
  resetConnection: 31,
} as const

const CONNECT_WITH_DB = 0x8
const PROTOCOL_41 = 0x200
const SSL = 0x800
const SECURE_CONNECTION = 0x8000
export const MULTI_STATEMENTS = 0x1_0000
const MULTI_RESULTS = 0x6_0000
const PLUGIN_AUTH = 0x8_0000
const LONG_AUTH = 0x20_0000
/** These capabilities, such as FOUND_ROWS and IGNORE_SPACE, change what statements mean, so the server gets them. */
const PASSED_ON = 0x2107 | PROTOCOL_41 | SECURE_CONNECTION | MULTI_STATEMENTS | MULTI_RESULTS
/** Compression, local files, session tracking and DEPRECATE_EOF are not offered, so responses have one format. */
const OFFERED = PASSED_ON | CONNECT_WITH_DB | SSL | PLUGIN_AUTH | LONG_AUTH
const UTF8MB4 = 45
export const MAX_PAYLOAD = 0xff_ffff

export const sizeOf = (bytes: Buffer): number =>
  bytes.length >= 4 && bytes.length >= 4 + bytes.readUIntLE(0, 3) ? 4 + bytes.readUIntLE(0, 3) : 0

export const payloadOf = (packet: Buffer): Buffer => packet.subarray(4)

/** Frames payloads as packets, with sequence numbers that start at `first`. */
export function packets(payloads: readonly Uint8Array[], first: number): Buffer {
  return Buffer.concat(
    payloads.flatMap((payload, index) => {
      const head = Buffer.of(0, 0, 0, (first + index) & 255)
      head.writeUIntLE(payload.length, 0, 3)
      return [head, payload]
    }),
  )
}

export const command = (code: number, text = '', encoding: BufferEncoding = 'utf8'): Buffer =>
  Buffer.concat([Buffer.of(code), Buffer.from(text, encoding)])

export const okPayload = (status: number): Buffer => Buffer.of(0, 0, 0, status & 255, status >> 8, 0, 0)

export const errorPayload = (code: number, state: string, message: string): Buffer =>
  Buffer.concat([Buffer.of(255, code & 255, code >> 8), Buffer.from(`#${state}${message}`)])

export class Reader {
  at: number
  readonly bytes: Buffer

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes
    this.at = at
  }

  take(count: number): Buffer {
    return this.bytes.subarray(this.at, (this.at += count))
  }

  integer(size: number): number {
    return this.take(size).reduceRight((sum, byte) => sum * 256 + byte, 0)
  }

  /** Reads a length-encoded integer. */
  count(): number {
    const first = this.integer(1)
    return first < 252 ? first : this.integer([2, 3, 8][first - 252] ?? 0)
  }

  counted(): Buffer {
    return this.take(this.count())
  }

  terminated(): string {
    const end = this.bytes.indexOf(0, this.at)
    const text = this.take((end < 0 ? this.bytes.length : end) - this.at).toString()
    this.at++
    return text
  }
}

/** Builds the server's initial handshake. The salt is constant, since every password is accepted. */
export function greeting(version: string, connectionId: number): Buffer {
  const numbers = Buffer.alloc(31)
  numbers.writeUInt32LE(connectionId, 0)
  numbers.write('saltsalt', 4)
  numbers.writeUInt16LE(OFFERED & 0xffff, 13)
  numbers.set([UTF8MB4, 2, 0], 15)
  numbers.writeUInt16LE(OFFERED >>> 16, 18)
  numbers[20] = 21
  return Buffer.concat([command(10, `${version}\0`), numbers, Buffer.from('saltsaltsalt\0mysql_native_password\0')])
}

/** Removes TLS from a greeting, because a real client would start a real handshake. Other packets stay unchanged. */
export function withoutTls(packet: Uint8Array): Uint8Array {
  const copy = Buffer.from(packet)
  const at = copy.indexOf(0, 5) + 14
  if (copy[4] === 10) copy.writeUInt16LE(copy.readUInt16LE(at) & ~SSL, at)
  return copy
}

export interface Login {
  readonly capabilities: number
  readonly collation: number
  /** This is empty if the client names no database. */
  readonly database: string
}

export const OWN_LOGIN: Login = { capabilities: PASSED_ON, collation: UTF8MB4, database: '' }

/** Recognises an SSLRequest. Simulated TLS does not encrypt, so the plain login follows. */
export const asksForTls = (payload: Buffer): boolean => payload.length === 32

/** @returns undefined for bytes of another protocol */
export function readLogin(payload: Buffer): Login | undefined {
  const capabilities = payload.length > 32 ? payload.readUInt32LE(0) : 0
  if ((capabilities & PROTOCOL_41) === 0) return undefined
  const reader = new Reader(payload, 32)
  reader.terminated()
  reader.counted()
  return { capabilities, collation: payload[8]!, database: capabilities & CONNECT_WITH_DB ? reader.terminated() : '' }
}

/** Builds the login to the real server as root, who has no password. */
export function loginPayload({ capabilities, collation }: Login): Buffer {
  const head = Buffer.alloc(32)
  head.writeUInt32LE((capabilities & PASSED_ON) | SECURE_CONNECTION | PLUGIN_AUTH | 1, 0)
  head.writeUInt32LE(2 ** 30, 4)
  head[8] = collation
  return Buffer.concat([head, Buffer.from('root\0\0mysql_native_password\0')])
}
