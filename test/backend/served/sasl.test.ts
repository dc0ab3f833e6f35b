/** Clients log in with SASL as at a broker of Kafka, and nothing of it reaches the cluster. */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { decodeResponse, encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { Authentication } from '../../../src/kafka/wire/sasl/authentication.ts'
import type { Users } from '../../../src/kafka/wire/sasl/exchange.ts'

function client(users?: Users) {
  const answers: Uint8Array[] = []
  const ends: string[] = []
  const authentication = new Authentication({
    users,
    randomBytes,
    write: bytes => void answers.push(bytes),
    end: reason => void ends.push(reason),
  })
  const ask = (apiKey: number, apiVersion: number, body: object): any => {
    const passed = authentication.push(
      encodeFrame({ apiKey, apiVersion, isResponse: false, correlationId: 7, clientId: 'test', body }),
    )
    expect(passed).toEqual([])
    return decodeResponse(answers.pop()!, apiKey, apiVersion).body
  }
  return {
    authentication,
    answers,
    ends,
    handshake: (mechanism: string, version = 1) => ask(ApiKey.SaslHandshake, version, { mechanism }),
    authenticate: (token: string) => {
      const { errorCode, errorMessage, authBytes } = ask(ApiKey.SaslAuthenticate, 2, { authBytes: Buffer.from(token) })
      return { errorCode, errorMessage, text: Buffer.from(authBytes).toString() }
    },
  }
}

const USERS = new Map([['ann,a', 'se=cret']])

/** The client's side of SCRAM, after RFC 5802. */
function logIn(hash: 'sha256' | 'sha512', password: string, { authenticate }: ReturnType<typeof client>) {
  const bare = 'n=ann=2Ca,r=abc'
  const first = authenticate(`n,,${bare}`)
  const [, nonce = '', salt = '', iterations] = /^r=(abc.+),s=(.+),i=(\d+)$/.exec(first.text) ?? []
  const salted = pbkdf2Sync(
    password,
    Buffer.from(salt, 'base64'),
    Number(iterations),
    hash === 'sha256' ? 32 : 64,
    hash,
  )
  const hmac = (key: Uint8Array, text: string): Buffer => createHmac(hash, key).update(text).digest()
  const clientKey = hmac(salted, 'Client Key')
  const signed = `${bare},${first.text},c=biws,r=${nonce}`
  const signature = hmac(createHash(hash).update(clientKey).digest(), signed)
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
  const last = authenticate(`c=biws,r=${nonce},p=${proof}`)
  return { last, expected: `v=${hmac(hmac(salted, 'Server Key'), signed).toString('base64')}` }
}

describe('SASL', () => {
  it('lets everybody in with PLAIN when no users are given', () => {
    const { handshake, authenticate, ends } = client()
    expect(handshake('PLAIN')).toEqual({ errorCode: 0, mechanisms: ['PLAIN', 'OAUTHBEARER'] })
    expect(authenticate('\0somebody\0anything')).toEqual({ errorCode: 0, errorMessage: '', text: '' })
    expect(ends).toEqual([])
  })

  it('refuses a wrong password and closes the connection', () => {
    const { handshake, authenticate, ends } = client(USERS)
    handshake('PLAIN')
    expect(authenticate('\0ann,a\0wrong')).toMatchObject({ errorCode: 58 })
    expect(ends).toHaveLength(1)
  })

  for (const hash of ['sha256', 'sha512'] as const)
    it(`proves with SCRAM (${hash}) that both sides know the password`, () => {
      const right = client(USERS)
      right.handshake(`SCRAM-SHA-${hash.slice(3)}`)
      const { last, expected } = logIn(hash, 'se=cret', right)
      expect(last).toEqual({ errorCode: 0, errorMessage: '', text: expected })

      const wrong = client(USERS)
      wrong.handshake(`SCRAM-SHA-${hash.slice(3)}`)
      expect(logIn(hash, 'secret', wrong).last.errorCode).toBe(58)
      expect(wrong.ends).toHaveLength(1)
    })

  it('names the mechanisms to a client that asks for another', () => {
    const { handshake, ends } = client()
    expect(handshake('GSSAPI')).toEqual({ errorCode: 33, mechanisms: ['PLAIN', 'OAUTHBEARER'] })
    expect(ends).toEqual(['SASL mechanism GSSAPI is not supported'])
  })

  it('takes no bearer token when users are given, because it proves no password', () => {
    const { handshake, ends } = client(USERS)
    expect(handshake('OAUTHBEARER')).toEqual({
      errorCode: 33,
      mechanisms: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
    })
    expect(ends).toHaveLength(1)
  })

  it('takes tokens without headers after version 0 of the handshake, and then requests for the cluster', () => {
    const { handshake, authentication, answers } = client()
    handshake('PLAIN', 0)
    const token = Buffer.from('\0\0\0\u0005\0ann\0')
    const request = encodeFrame({
      apiKey: ApiKey.ApiVersions,
      apiVersion: 0,
      isResponse: false,
      correlationId: 8,
      clientId: 'test',
      body: {},
    })
    expect(authentication.push(Buffer.concat([token, request])).map(bytes => Buffer.from(bytes))).toEqual([
      Buffer.from(request),
    ])
    expect(answers).toEqual([Buffer.alloc(4)])
  })
})
