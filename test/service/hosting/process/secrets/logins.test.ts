/** Logins succeed, and leave nothing in what is recorded, however their bytes arrive. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { expect, it } from 'vitest'
import { WITHOUT_LOGINS } from '../../../../../src/service/hosting/process/secrets/logins.ts'
import type { Document } from '../../../../../src/service/databases/mongodb/documents.ts'
import { decode, encode } from '../../../../../src/service/databases/mongodb/messages.ts'
import { command, COMMAND, packets, payloadOf, readLogin } from '../../../../../src/service/databases/mysql/packets.ts'
import { encodeCommand, parseCommand } from '../../../../../src/service/databases/redis/resp.ts'

function connect(protocol: keyof typeof WITHOUT_LOGINS) {
  const responses: Buffer[] = []
  const write = (bytes: Uint8Array): void => void responses.push(Buffer.from(bytes))
  const filter = WITHOUT_LOGINS[protocol]({ passwords: ['other', 'DUMMY'], write, tell() {}, end() {} })
  const send = (bytes: Buffer | string): Buffer =>
    Buffer.concat([...Buffer.from(bytes)].flatMap(byte => filter(Uint8Array.of(byte))))
  const ask = (body: Document): Document => {
    expect(send(encode(body))).toHaveLength(0)
    return decode(responses.pop()!)!.body
  }
  return { send, ask }
}

it.each([
  ['AUTH DUMMY', 'AUTH masked'],
  ['auth me DUMMY', 'auth masked masked'],
  ['HELLO 3 AUTH me DUMMY SETNAME a', 'HELLO 3 AUTH masked masked SETNAME a'],
  ['SET auth a', 'SET auth a'],
])('Redis gets %s as %s', (sent, expected) => {
  const { send } = connect('redis')
  for (const bytes of [encodeCommand(sent.split(' ')), `${sent}\r\n`])
    expect(parseCommand(send(bytes)).join(' ')).toBe(expected)
})

it('MySQL gets only the options and the database of a login', () => {
  const { send } = connect('mysql')
  const user = 'DUMMY\0\x05DUMMYshop\0mysql_clear_password\0'
  const login = Buffer.concat([Buffer.of(8, 2), Buffer.alloc(30), Buffer.from(user)])
  const first = send(packets([login], 1))
  const changed = send(packets([command(COMMAND.changeUser, user)], 0))
  expect(readLogin(payloadOf(first))).toEqual(readLogin(login))
  expect(`${first}${changed}`.match(/DUMMY|shop/g)).toEqual(['shop', 'shop'])
  const query = packets([command(COMMAND.query, 'select 1')], 0)
  expect(send(query)).toEqual(query)
})

it('MongoDB gets no part of a login', () => {
  const { send, ask } = connect('mongodb')
  const hello = { hello: 1, saslSupportedMechs: 'admin.me', speculativeAuthenticate: { saslStart: 1 } }
  expect(send(encode(hello))).toEqual(encode({ hello: 1 }))
  expect(ask({ saslStart: 1, mechanism: 'PLAIN', payload: Buffer.from('\0me\0any') })).toMatchObject({ done: true })
  expect(ask({ saslStart: 1, mechanism: 'GSSAPI' })).toMatchObject({ codeName: 'AuthenticationFailed' })
})

it.each([
  ['1', createHash('md5').update('me:mongo:DUMMY').digest('hex'), { done: true }],
  ['256', 'DUMMY', { done: true }],
  ['256', 'unknown', { codeName: 'AuthenticationFailed' }],
])("MongoDB's SCRAM-SHA-%s with %s gives %o", (bits, password, expected) => {
  const { ask } = connect('mongodb')
  const hash = `sha${bits}`
  const start = { saslStart: 1, mechanism: `SCRAM-SHA-${bits}`, options: { skipEmptyExchange: true } }
  const challenge = String(ask({ ...start, payload: Buffer.from('n,,n=me,r=a') })['payload'])
  const [nonce, salt, count] = challenge.split(',').map(field => field.slice(2))
  const salted = pbkdf2Sync(password, Buffer.from(salt!, 'base64'), Number(count), bits === '1' ? 20 : 32, hash)
  const key = createHmac(hash, salted).update('Client Key').digest()
  const final = `c=biws,r=${nonce}`
  const signature = createHmac(hash, createHash(hash).update(key).digest()).update(`n=me,r=a,${challenge},${final}`)
  const proof = Buffer.from(signature.digest().map((byte, at) => byte ^ key[at]!)).toString('base64')
  expect(ask({ saslContinue: 1, payload: Buffer.from(`${final},p=${proof}`) })).toMatchObject(expected)
})
