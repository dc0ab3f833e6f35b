/** Tests which values of HTTP messages become secrets, and that a run is masked only by its own. */
import { afterEach, expect, it } from 'vitest'
import {
  forgetOldCredentials,
  forgetSecrets,
  hasCredential,
  masked,
  maskedOutput,
  addSecret,
} from '../../../../src/base/secrets/secrets.ts'
import { maskedCall } from '../../../../src/service/hosting/process/secrets/masked-call.ts'
import { Masks } from '../../../../src/service/hosting/secrets/masks.ts'
import { RunCredentials } from '../../../../src/service/hosting/secrets/run-credentials.ts'
import { RunIds } from '../../../../src/service/hosting/secrets/run-ids.ts'

afterEach(forgetSecrets)

const TOKEN = 'DUMMY7Qz81kX'
const callOf = (path: string, body = '', headers = {}, method = 'POST') => ({
  method,
  url: `https://partner.test${path}`,
  headers,
  body,
  bytes: Buffer.from(body),
})
const LOGIN = callOf('/login')

it.each([
  ['access_token', { body: `{"access_token":"${TOKEN}"}` }],
  ['access_token', { body: `scope=all&access_token=${TOKEN}` }],
  ['SessionToken', { body: `<Result><SessionToken>${TOKEN}</SessionToken></Result>` }],
  ['value', { body: `{"session":{"value":"${TOKEN}"}}` }],
  ['login', { body: `${TOKEN}\n` }],
  ['sid', { headers: { 'set-cookie': `sid=${TOKEN}; Path=/` } }],
  ['x-auth-token', { headers: { 'x-auth-token': TOKEN } }],
])('masks %s of a login that responds with %j', (name, response) => {
  new RunCredentials().gets(LOGIN, response)
  expect(masked(`got ${TOKEN}`)).toBe(`got [${name}]`)
})

it.each([
  ['api_key', callOf(`/orders/1000001?api_key=${TOKEN}`)],
  ['authorization', callOf('/orders/1000001', '', { authorization: `Bearer ${TOKEN}` })],
  ['client_secret', callOf('/login', `client_secret=${TOKEN}`)],
  ['apiKey', callOf('/orders', `{"id":1000001,"apiKey":"${TOKEN}"}`)],
])('masks %s that a call presents', (name, call) => {
  new RunCredentials().calls(call)
  expect(masked(`sent ${TOKEN}`)).toBe(`sent [${name}]`)
})

it('leaves the ids and keys in the calls of records, and in their responses', () => {
  const body = '{"id":1000001,"objectKey":"bills/7f3a9c2e","token":"card-1000001"}'
  const call = callOf('/orders?idempotencyKey=9d1b7e4a2c', body, { 'idempotency-key': '5e8c1a7b3f' })
  const response = { body: '{"paymentId":"3fa85f64-5717-4562-b3fc-2c963f66afa6","objectKey":"bills/7f3a9c2e"}' }
  const ids = new RunIds()
  ids.addSent(1000001)
  const run = new RunCredentials(true, ids)
  run.calls(call)
  run.gets(call, response)
  expect(masked([call, response])).toEqual([call, response])
})

it('masks a recorded call by the logins of its own run, and keeps different tokens apart in a body', () => {
  const run = new RunCredentials()
  const recorded = [TOKEN, `other${TOKEN.toLowerCase()}`].map(token => {
    run.gets(LOGIN, { body: `{"sid":"${token}"}` })
    return maskedCall(callOf(`/sessions/${token}`, token), new Masks([]), run.ofLogins)
  })
  expect(recorded.map(({ url }) => url)).toEqual(Array(2).fill('https://partner.test/sessions/[sid]'))
  expect(recorded[0]!.body).toMatch(/^\[masked:[a-z]+\]$/)
  expect(recorded[0]!.body).not.toBe(recorded[1]!.body)
  expect(new RunCredentials().ofLogins.hideAlike(TOKEN)).toBe(TOKEN)
  expect(hasCredential(TOKEN)).toBe(false)
})

it('forgets only old credentials of runs that are not shown again', () => {
  new RunCredentials().gets(LOGIN, { body: TOKEN })
  const run = new RunCredentials(false)
  for (let number = 1_000; number < 1_600; number++) run.gets(LOGIN, { body: `{"token":"DUMMY${number}x"}` })
  forgetOldCredentials()
  expect(masked(`${TOKEN} DUMMY1000x DUMMY1599x`)).toBe('[login] DUMMY1000x [token~600]')
})

it('filters credentials from output, but no plain word that a command may have', () => {
  addSecret({ name: 'DB_NAME', value: 'trial', source: 'environment' })
  addSecret({ name: 'DB_PASSWORD', value: 'sesame', source: 'environment' })
  expect(maskedOutput('npx trial replay sesame')).toBe('npx trial replay [DB_PASSWORD]')
})
