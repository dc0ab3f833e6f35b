/** Masked calls hold no secret, and keep all that the check and the tokens depend on. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { forgetSecrets } from '../../../../src/base/secrets/secrets.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { type Call, maskedCall, originalCall } from '../../../../src/service/hosting/process/secrets/masked-call.ts'
import { Masks } from '../../../../src/service/hosting/secrets/masks.ts'
import { secretsInData } from '../../../../src/trial/process/recording-warnings.ts'
import { messageOfCall } from '../../../../src/service/hosting/injection/statement-messages.ts'
import { withMaskedNames } from '../../../../src/stored/migrations/point-names.ts'
import { idsIn, sideEffectOfCall } from '../../../../src/service/side-effects.ts'
import { resolveService } from '../../../../src/service/definition/resolve-service.ts'

const SECRETS = [
  ['HOOK', 'https://chat.test/hooks/DUMMY1'],
  ['HOOK', 'https://chat.test/hooks/DUMMY2'],
  ['ERROR_HOOK', 'https://chat.test/dummy'],
  ['OTHER_HOOK', 'https://chat.test/DUMMY3/dead-letters'],
  ['ODD_HOOK', 'https://chat.test/hooks/DUMMY1234567x'],
  ['API_KEY', 'DUMMY+key4'],
  ['PASSWORD', 'DUMMYpäss'],
  ['FIRST', 'order-1'],
  ['INPUT', 'orders'],
] as const
const URLS = SECRETS.slice(0, 5).map(([, url]) => url)
const masks = new Masks(SECRETS, ['orders'])
const settings = SECRETS.map(([name, value]) => ({ name, value, source: 'environment' as const, isPrivate: true }))

function callOf(url: string, headers: Call['headers'] = {}, body: string | Buffer = ''): Call {
  return { method: 'POST', url, headers, bytes: Buffer.from(body), body: body.toString() }
}
const recorded = (...args: Parameters<typeof callOf>): Call => maskedCall(callOf(...args), masks)

it('sinks stay apart, and only that of dead letters is named like one', () => {
  const sinks = URLS.map(url => sideEffectOfCall(recorded(url)).sink)
  expect(sinks.join()).not.toMatch(/dummy|chat/i)
  expect(new Set(sinks).size).toBe(URLS.length)
  expect(sinks.map(sink => /dead|error/i.test(sink))).toEqual([false, false, false, true, false])
})

it('an ordinary path is masked only at the host of its URL', () => {
  expect(recorded('https://store.test/dummy').url).toBe('https://store.test/dummy')
  expect(masks.reveal(recorded('https://chat.test/dummy').url)).toBe('https://chat.test/dummy')
})

it('ids and topics stay, and credentials of unknown origin do not', () => {
  const headers = { cookie: 'DUMMY', 'x-order': 'DUMMY%201000002', authorization: '4711' }
  const call = recorded('http://me:DUMMY@a/orders/order-1000001?token=DUMMYquery', headers, 'DUMMYpäss 1000003')
  const { text, sink } = sideEffectOfCall(call)
  expect(text).not.toMatch(/DUMMY|4711/)
  expect([sink, ...idsIn(text)]).toEqual(['POST http://a/orders/order-{id}', 1_000_001, 1_000_002, 1_000_003])
})

it.each(['idempotency-key', 'x-own'])('values of %s are equal exactly if they were', name => {
  const values = ['a', 'b', 'DUMMY1', 'DUMMY2', 'DUMMY+key4', 'DUMMY%2Bkey4']
  const all = [...values, ...values].map(value => recorded('http://a/', { [name]: value }).headers[name])
  expect(new Set(all).size).toBe(values.length)
})

it('a compressed body is masked, and its binary parts stay', () => {
  const body = (text: string): Buffer => Buffer.from(`\xff\0${text}\x80`, 'latin1')
  const { bytes } = recorded('http://a/', { 'content-encoding': 'gzip' }, gzipSync(body('DUMMY+key4')))
  expect(gunzipSync(bytes)).toEqual(body('[API_KEY]'))
})

it.each(URLS)("the user's check gets the call to %s as it was sent, also from a stored recording", url => {
  const sent = callOf(`${url}?key=DUMMY%2Bkey4`, { authorization: 'Bearer DUMMY+key4' }, '["DUMMYpäss"]')
  const call = maskedCall(sent, masks)
  expect(originalCall(call, masks)).toBe(sent)
  expect(originalCall({ ...call, headers: { ...call.headers } }, masks)).toEqual(sent)
})

const resolved = (point: string, known: string): string =>
  withMaskedNames([[{ fault: 'kill', point }]], [known], { masks, settings })[0]![0]!.point

it.each([
  ['/hooks/DUMMY2', '/hooks/DUMMY2'],
  ['/hooks/DUMMY{id}x', '/hooks/DUMMY1234567x'],
  ['/botAPI_KEY/{id}', '/botDUMMY%2Bkey4/1000001'],
  ['/mails', '/mails'],
])('the released name POST %s and its new one resolve', (released, path) => {
  const name = `before ${messageOfCall(recorded(`https://chat.test${path}`), () => true).name} #2 for orders`
  expect([resolved(`before POST ${released} #2 for orders`, name), resolved(name, name)]).toEqual([name, name])
})

it('the path of a name that does not resolve is not shown', () => {
  expect(resolved('before POST /hooks/FORMER', 'before OffsetCommit')).not.toContain('FORMER')
})

it('a credential in a statement is reported by its name', ({ onTestFinished }) => {
  onTestFinished(forgetSecrets)
  const definition = resolveService({ name: 'a', feeds: [], env: Object.fromEntries(SECRETS) })
  const warningsFor = (sql: string) => {
    const inputs = [[0, 'service', 'a', { kind: 'data', id: 1, bytes: Buffer.from(sql).toString('base64') }]]
    return secretsInData({ served: { inputs } } as unknown as Plan, { definition, folder: import.meta.dirname })
  }
  expect(warningsFor("insert into orders values ('DUMMYpäss')")).toEqual([expect.stringContaining('PASSWORD')])
  expect(warningsFor("insert into orders values ('order-1')")).toEqual([])
})
