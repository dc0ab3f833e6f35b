import { expect, it } from 'vitest'
import { output } from './programs.ts'

const PROGRAM = `
const crypto = require('crypto')
const data = Buffer.from('signed')
const kinds = [['rsa', { modulusLength: 1024 }], ['ec', { namedCurve: 'P-256' }], ['ec', { namedCurve: 'secp521r1' }], ['ed25519'], ['ed448']]
for (const [type, options] of kinds) {
  const { publicKey, privateKey } = crypto.generateKeyPairSync(type, options)
  const hash = type.startsWith('ed') ? null : 'sha256'
  const isValid = crypto.verify(hash, data, publicKey, crypto.sign(hash, data, privateKey))
  print(type, isValid, publicKey.export({ type: 'spki', format: 'der' }).toString('hex'))
}
crypto.generateKeyPair('x25519', {}, (_, publicKey, privateKey) => print(crypto.diffieHellman({ publicKey, privateKey }).length))
crypto.generatePrime(64, { bigint: true }, (_, prime) => print(crypto.checkPrimeSync(prime)))
crypto.randomFill(Buffer.alloc(4), (_, bytes) => print(bytes.toString('hex')))
crypto.pbkdf2('a', 'b', 1, 8, 'sha1', (_, key) => print(key.toString('hex')))
crypto.webcrypto.subtle.generateKey({ name: 'HMAC', hash: 'SHA-256' }, true, ['sign'])
  .then(key => crypto.webcrypto.subtle.exportKey('raw', key)).then(bytes => print(Buffer.from(bytes).toString('hex')))
`

const SIGNATURES = `
const crypto = require('crypto')
const data = Buffer.from('signed'), { subtle } = crypto.webcrypto
const run = async () => {
  for (const [namedCurve, hash] of [['P-256', 'sha256'], ['P-384', 'sha512'], ['secp521r1', 'sha512'], ['secp256k1', 'sha384']]) {
    const { publicKey, privateKey } = crypto.generateKeyPairSync('ec', { namedCurve })
    const signature = crypto.sign(hash, data, { key: privateKey, dsaEncoding: 'ieee-p1363' })
    print(crypto.verify(hash, data, { key: publicKey, dsaEncoding: 'ieee-p1363' }, signature), signature.toString('hex'))
    const text = crypto.createSign(hash).update('sig').update(Buffer.from('ned')).sign(privateKey.export({ type: 'pkcs8', format: 'pem' }), 'hex')
    print(crypto.createVerify(hash).update(data).verify(publicKey, text, 'hex'), text)
  }
  const rsa = { modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]), hash: 'SHA-256' }
  for (const algorithm of [{ name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }, { name: 'RSASSA-PKCS1-v1_5', ...rsa }, { name: 'Ed25519' }]) {
    const { publicKey, privateKey } = await subtle.generateKey(algorithm, false, ['sign', 'verify'])
    const signature = await subtle.sign(algorithm, privateKey, data)
    print(await subtle.verify(algorithm, publicKey, signature, data), Buffer.from(signature).toString('hex'))
  }
}
run().catch(error => print(error.stack))
`

it('signs the same in each run', async () => {
  const lines = await output(SIGNATURES)
  expect(lines.map(line => line.split(' ')[0])).toEqual(Array.from({ length: 11 }, () => 'true'))
  expect(await output(SIGNATURES)).toEqual(lines)
})

it('draws keys from the plan, and calls back in virtual time', async () => {
  const lines = await output(PROGRAM)
  expect(lines.slice(0, 5).map(line => line.split(' ', 2).join(' '))).toEqual([
    'rsa true',
    'ec true',
    'ec true',
    'ed25519 true',
    'ed448 true',
  ])
  expect(lines).toHaveLength(10)
  expect(lines).toEqual(expect.arrayContaining(['32', 'true', 'b08f749cb72e94be']))
  expect(await output(PROGRAM)).toEqual(lines)
})
