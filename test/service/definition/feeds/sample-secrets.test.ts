/** The credentials of samples reach the service, but neither output nor recorded calls. */
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it } from 'vitest'
import { forgetSecrets, masked } from '../../../../src/base/secrets/secrets.ts'
import { givenRecords, givenRoutes } from '../../../../src/init/given/given-input.ts'
import { withSamples } from '../../../../src/service/definition/feeds/samples/sampled-input.ts'
import { projectSecrets } from '../../../../src/service/hosting/secrets/project-secrets.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD } from '../../../long.ts'

afterEach(forgetSecrets)
afterAll(removeFolders)

const ID = 1_000_042
const SECRET = 'DUMMY8x7Qk2Lm9ZtAbCd'

function load(sample: object | string, ids: readonly string[] = [], input: 'feeds' | 'requests' = 'feeds') {
  const folder = emptyFolder()
  const file = join(folder, 'a.jsonl')
  writeFileSync(file, typeof sample === 'string' ? sample : JSON.stringify(sample))
  const given = withSamples({ name: 'a', [input]: [{ name: 'orders', samples: { file, ids } }] }, folder)
  const parts = Object.values(given[input]![0]!).filter(one => typeof one === 'function')
  const sent = JSON.stringify(parts.map(part => part(ID)))
  const warnings: string[] = []
  const warn = (sentence: string): void => void warnings.push(sentence)
  if (input === 'feeds') givenRecords([file], String, warn)
  else givenRoutes(`/orders=${file}`, String, warn)
  return { sent, warnings, shown: [masked(sent), projectSecrets({ feeds: [], ...given }, folder).masks.hide(sent)] }
}

it.each([
  ['value.password', { password: SECRET }],
  ['value.user.tokens.0', { user: { tokens: [SECRET] } }],
  ['value.password.string', { password: { string: SECRET } }],
  ['value.body.apiKey', { body: JSON.stringify({ apiKey: SECRET }) }],
  ['value.credentials.value', { credentials: { value: SECRET } }],
  ['value.secrets.partner', { secrets: { partner: SECRET } }],
  ['value.fields.0.value', { fields: [{ name: 'x-api-key', value: SECRET }] }],
  ['value.fields.0.Value', { fields: [{ Value: SECRET, Key: 'password' }] }],
  ['headers.Cookie', { headers: { Cookie: `theme=dark; sid=${SECRET}` }, value: {} }],
  ['value.cookies.sid', { cookies: { sid: SECRET } }],
  ['value.source', { source: `postgres://app:${SECRET}@db/app` }],
  ['headers.authorization', { headers: { authorization: `Bearer ${SECRET}` }, value: {} }],
])('a credential in %s is masked and named, also if the field gets the id', (path, sample) => {
  for (const [ids, input] of [
    [[], 'feeds'],
    [[], 'requests'],
    [[path], 'feeds'],
  ] as const) {
    forgetSecrets()
    const { sent, shown, warnings } = load(sample, ids, input)
    expect(sent).toContain(ids.length === 0 ? SECRET : 'DUMMY')
    expect([...shown, ...warnings].join()).not.toContain('DUMMY')
    expect(shown.map(text => text.includes(String(ID)))).toEqual(shown.map(() => ids.length > 0))
    expect(warnings).toEqual([expect.stringContaining(path)])
  }
})

it.each([[[]], [['key']]])('headers that the console consumer prints without a key are masked, with ids %j', ids => {
  const { sent, shown, warnings } = load(`type:paid,Authorization:Bearer ${SECRET}\t{"id":1}`, ids)
  expect(sent).toContain('DUMMY')
  expect(shown.join()).not.toContain('DUMMY')
  expect(warnings).toHaveLength(1)
})

it('hundreds of different tokens are all masked', GUARD, () => {
  const tokens = Array.from({ length: 600 }, (_, at) => createHash('md5').update(`${at}`).digest('base64url'))
  const { shown } = load({ tokens })
  expect(tokens.filter(token => shown.some(text => text.includes(token)))).toEqual([])
})

it('ids and the key of a record are no credentials', () => {
  const value = {
    tenant: '3f2a9c1e-77b0-4d2a-9e51-0c6b1a2d3e4f',
    partitionKey: 'Zx81kkQp02Lm',
    idempotencyKey: 'first',
    tokens: 1200,
  }
  const { sent, shown, warnings } = load({ topic: 'orders', key: 'Zx81kkQp02Lm', value })
  expect({ shown, warnings }).toEqual({ shown: [sent, sent], warnings: [] })
})

it.each<[unknown, unknown]>([
  ['{"cardPin":"482","cents":482}', '{"cardPin":"[cardPin]","cents":482}'],
  ['{\\"cardPin\\":\\"482\\"}', '{\\"cardPin\\":\\"[cardPin]\\"}'],
  ["{ password: 'admin', user: 'admin' }", "{ password: '[password]', user: 'admin' }"],
  ['/pay?card_pin=482&cents=482', '/pay?card_pin=[cardPin]&cents=482'],
  ["INSERT INTO t (card_pin, id) VALUES ('482', 1482)", "INSERT INTO t (card_pin, id) VALUES ('[cardPin]', 1482)"],
  [
    { cardPin: 482, offset: 482, cents: '482' },
    { cardPin: '[cardPin]', offset: 482, cents: '482' },
  ],
  [
    { column: 'card_pin', expected: '482' },
    { column: 'card_pin', expected: '[cardPin]' },
  ],
  ['SET card_pin = $1\nparams: 482', 'SET card_pin = $1\nparams: [cardPin]'],
  [Buffer.from('{"cardPin":482}'), Buffer.from('{"cardPin":***}')],
])('a weak credential is masked only in its field: %j', (text, shown) => {
  expect(load({ cardPin: '482', password: 'admin' }).sent).toContain('482')
  expect([masked(text), masked(shown)]).toEqual([shown, shown])
})
