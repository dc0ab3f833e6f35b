/** The client's side of SASL PLAIN (RFC 4616) and SCRAM (RFC 5802). */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto'
import type { SaslLogin } from './client-settings.ts'

/** Kafka's ScramMechanism#minIterations and #maxIterations. Fewer would help a rogue broker to crack the password. */
const ITERATIONS = { min: 4_096, max: 16_384 }

/**
 * @param exchange sends a message, and returns the broker's response
 * @returns false if, under SCRAM, the broker has not proved that it knows the password too
 */
export async function authenticate(login: SaslLogin, exchange: (message: string) => Promise<string>): Promise<boolean> {
  const { mechanism, username, password } = login
  if (mechanism === 'PLAIN') return exchange(`\0${username}\0${password}`).then(() => true)
  const [hash, length] = mechanism === 'SCRAM-SHA-256' ? ['sha256', 32] : ['sha512', 64]
  const hmac = (key: Buffer, data: string): Buffer => createHmac(hash, key).update(data).digest()
  const nonce = randomBytes(18).toString('hex')
  const first = `n=${username.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`
  const challenge = await exchange(`n,,${first}`)
  const [, nonces = '', salt = '', rounds] = /^r=([^,]+),s=([^,]+),i=(\d+)/.exec(challenge) ?? []
  if (!nonces.startsWith(nonce) || Number(rounds) < ITERATIONS.min || Number(rounds) > ITERATIONS.max) return false
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(rounds), length, hash)
  const final = `c=biws,r=${nonces}`
  const signed = `${first},${challenge},${final}`
  const clientKey = hmac(salted, 'Client Key')
  const signature = hmac(createHash(hash).update(clientKey).digest(), signed)
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
  const answer = await exchange(`${final},p=${proof}`)
  return answer.split(',')[0] === `v=${hmac(hmac(salted, 'Server Key'), signed).toString('base64')}`
}
