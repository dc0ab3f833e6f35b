/**
 * Removes login credentials from the bytes that a real process sends to Kafka or to a database, so that no password
 * gets into the recording. Each protocol has its own filter.
 */
import { randomBytes } from 'node:crypto'
import { isBadRequest } from '../../../../kafka/wire/gateway-connection.ts'
import { Authentication } from '../../../../kafka/wire/sasl/authentication.ts'
import { sizeOf as sizeOfMessage } from '../../../databases/mongodb/messages.ts'
import { COMMAND, packets, payloadOf, Reader, readLogin, sizeOf } from '../../../databases/mysql/packets.ts'
import { encodeCommand, parseCommand, sizeOfCommand, toBytes } from '../../../databases/redis/resp.ts'
import { Framer, type SizeOf } from '../../../databases/stores/framer.ts'
import type { Wire } from '../contract.ts'
import { type LoginClient, MongodbLogin } from './mongodb-login.ts'

/** @returns what enters the simulation in place of these bytes */
type Filter = (chunk: Uint8Array) => readonly Uint8Array[]

/** Matches PostgreSQL's SSLRequest and GSSENCRequest. The client waits for the response, so each is a whole chunk. */
const ASKS_TO_ENCRYPT = /^0000000804d216(?:2f|30)$/
/** In a MySQL login, this many bytes (capabilities and character set) come before the user name. */
const MYSQL_LOGIN_HEAD = 32

export const WITHOUT_LOGINS: Readonly<Record<Wire['protocol'], (client: LoginClient) => Filter>> = {
  kafka: withoutSasl,
  // The simulated server never asks for a password. TLS is declined here, because the server cannot speak it.
  postgres: client => chunk => {
    if (chunk.length !== 8 || !ASKS_TO_ENCRYPT.test(Buffer.from(chunk).toString('hex'))) return [chunk]
    client.write(Buffer.from('N'))
    return []
  },
  mysql() {
    let count = 0
    return byMessage(sizeOf, packet => withoutMysqlLogin(packet, count++ === 0))
  },
  redis: () => byMessage(sizeOfCommand, withoutRedisLogin),
  mongodb(client) {
    const login = new MongodbLogin(client)
    return byMessage(sizeOfMessage, message => login.filter(message))
  },
}

/** Filters each whole message. Messages that arrive together stay together, so a fault does not split a pipeline. */
function byMessage(size: SizeOf, filter: (message: Buffer) => Buffer | undefined): Filter {
  const framer = new Framer(size)
  return chunk => {
    const kept: Buffer[] = []
    framer.push(chunk)
    for (let message = framer.next(); message !== undefined; message = framer.next()) {
      const filtered = filter(message)
      if (filtered !== undefined) kept.push(filtered)
    }
    return kept.length === 0 ? [] : [Buffer.concat(kept)]
  }
}

function withoutSasl(client: LoginClient): Filter {
  const authentication = new Authentication({
    users: undefined,
    scramPasswords: client.passwords,
    randomBytes,
    write: client.write,
    end(reason) {
      client.tell(`the broker refused to log the service in: ${reason}`)
      client.end()
    },
  })
  return chunk => {
    try {
      return authentication.push(chunk)
    } catch (error) {
      if (!isBadRequest(error)) throw error
      client.end()
      return []
    }
  }
}

/** Masks the credentials but keeps the command, so that the server's responses to a pipeline keep their order. */
function withoutRedisLogin(message: Buffer): Buffer {
  if (!/auth/i.test(message.toString('latin1'))) return message
  const command = parseCommand(message)
  const name = command[0]?.toLowerCase()
  const at = command.findIndex(word => word.toLowerCase() === 'auth')
  if (at < 0 || (name !== 'auth' && name !== 'hello')) return message
  return toBytes(encodeCommand(command.map((word, index) => (index > at && index <= at + 2 ? 'masked' : word))))
}

/**
 * Replaces the login by `root` without a password. The salt is fixed, so even a hash would help to guess a password.
 */
function withoutMysqlLogin(packet: Buffer, isFirst: boolean): Buffer {
  const payload = payloadOf(packet)
  const sequence = packet[3]!
  const asRoot = (head: number, database: string): Buffer =>
    packets([Buffer.concat([payload.subarray(0, head), Buffer.from(`root\0\0${database}\0`)])], sequence)
  if (isFirst) return asRoot(MYSQL_LOGIN_HEAD, readLogin(payload)?.database ?? '')
  if (sequence !== 0 || payload[0] !== COMMAND.changeUser) return packet
  const reader = new Reader(payload, 1)
  reader.terminated()
  reader.counted()
  return asRoot(1, reader.terminated())
}
