/** Credentials are recognised by their values, and known secrets in the spellings of any encoder. */
import { afterEach, describe, expect, it } from 'vitest'
import { secretsIn } from '../../../../../src/base/secrets/credentials.ts'
import { addSecret, forgetSecrets, masked } from '../../../../../src/base/secrets/secrets.ts'
import { maskedCall } from '../../../../../src/service/hosting/process/secrets/masked-call.ts'
import { Masks } from '../../../../../src/service/hosting/secrets/masks.ts'
import { valuesOfCommand, WrittenValues } from '../../../../../src/init/written-values.ts'

afterEach(forgetSecrets)

const KEY = 'DUMMYb81kkQp02Lm'

it.each([
  ['STRIPE_KEY_LIVE', 'sk_live_', KEY],
  ['API_TOKEN_PROD', '', '0123456789abcdef'],
  ['PARTNER_AUTH', '', '/Zx8+1kk/Qp02Lm7w=='],
  ['PARTNER', '', '3f2a9c1e-77b0-4d2a-9e51-0c6b1a2d3e4f'],
  ['ERP_LOGIN', 'bob:', KEY],
  ['SIGNER', '', 'Zx81k-kQp0_2Lm7w'],
  ['HEADERS', 'Authorization=Bearer ', KEY],
  ['BUS', 'nats://bus:4222?auth=', KEY],
])('the generated part of %s is neither written, shown nor recorded', (name, start, secret) => {
  const setting = { name, value: start + secret, isPrivate: false }
  const written = new WrittenValues([setting]).setting(name, setting.value)
  const masks = new Masks(secretsIn(setting).map(text => [name, text]))
  for (const text of [written, masked(setting.value), masks.hide(setting.value)]) expect(text).not.toContain(secret)
})

it.each([
  [`python m.py --api-key ${KEY} -v`, 'python m.py --api-key secretAAAAAAAAAA -v'],
  ['python app.py --password app', 'python app.py --password secret'],
  [`root:${KEY}@tcp(db:3306)/x`, 'root:secretAAAAAAAAAA@tcp(db:3306)/x'],
  ['root:sesame@tcp(db:3306)/x', 'root:secret@tcp(db:3306)/x'],
])('only the credential in the argument %s is replaced', (word, expected) => {
  const words = ['sh', '-c', word]
  expect(new WrittenValues(valuesOfCommand(words)).words(words)).toEqual(['sh', '-c', expected])
})

it.each([
  'org.apache.kafka.common.serialization.ByteArrayDeserializer',
  'com.shop.Ec2ToS3Job',
  'Log4j2OAuth2ClientConfiguration',
  'target/orders-1.0.0-3f2a9c1e77b0.jar',
  '/opt/builds/3f2a9c1e77b04d2a/bin/app',
  'shop.b2b.orders.v2-eu-west-1',
  'app --topic orders-3f2a9c1e77b04d2a --api-key $API_KEY',
  'java -XX:+UseG1GC -Xmx512m -XX:MaxRAMPercentage=75.0',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  '2026-01-01T00:00:00.000Z',
])('%s stays', value => {
  const written = new WrittenValues(valuesOfCommand([value], { A: value }))
  expect([written.setting('A', value), ...written.words([value]), masked(value)]).toEqual([value, value, value])
})

it('a generated value in a query stays if no setting has it, since it may be data for a check', () => {
  const call = { method: 'GET', url: `http://a/?order=${KEY}`, headers: {}, bytes: Buffer.alloc(0), body: '' }
  expect(maskedCall(call, new Masks([])).url).toBe(call.url)
})

describe.each([
  ['s3cr<t&Pa55', String.raw`s3cr\u003ct\u0026Pa55`],
  ['s3cr<t&Pa55', String.raw`s3cr\\u003Ct&Pa55`],
  ['pässw0rd😀', String.raw`p\u00e4ssw0rd\ud83d\ude00`],
  ['/b/cd+ef/gh12XY', String.raw`\/b\/cd+ef\/gh12XY`],
  ['ab/cd+ef/gh12XY', 'ab/cd%2Bef/gh12XY'],
  ['p%25 w\\ä!(x)%', 'p%2525+w%5c%c3%a4%21(x)%25'],
])('%s as %s', (secret, spelled) => {
  it('is masked in output', () => {
    addSecret({ name: 'S', value: secret, source: 'environment' })
    expect(masked(`a "${spelled}" \\u003c${spelled}`)).toBe('a "[S]" \\u003c[S]')
  })

  it('has a mask of its own in a recording, which a later process reveals', () => {
    const masks = new Masks([['S', secret]])
    const hidden = masks.hide(`a/${spelled}`)
    expect(hidden).toMatch(/^a\/\[S[\w.~]*\]$/)
    expect(hidden).not.toBe(masks.hide(Buffer.from(`a/${secret}`).toString('latin1')))
    expect(new Masks([['S', secret]]).reveal(hidden)).toBe(`a/${spelled}`)
  })
})

it('the scheme of a secret URL is no secret', () => {
  const url = 'postgresql://app@localhost:5432/app'
  const text = 'before postgres INSERT bills'
  addSecret({ name: 'DATABASE_URL', value: url, source: 'environment' })
  expect([masked(text), new Masks([['DATABASE_URL', url]]).hideInName(text)]).toEqual([text, text])
  expect(masked(url)).toBe('[DATABASE_URL]')
})
