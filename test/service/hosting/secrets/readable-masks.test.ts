/** A failure stays readable with its masks, and says how to remove them. */
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  addSecret,
  declareHarmless,
  forgetSecrets,
  masked,
  maskedOutput,
  maskedSentences,
} from '../../../../src/base/secrets/secrets.ts'
import { explainMasks } from '../../../../src/service/hosting/secrets/explain-masks.ts'
import { Masks } from '../../../../src/service/hosting/secrets/masks.ts'
import { RunCredentials } from '../../../../src/service/hosting/secrets/run-credentials.ts'
import { noteFolderOf } from '../../../../src/service/hosting/secrets/secret-references.ts'
import { withMaskedNames } from '../../../../src/stored/migrations/point-names.ts'
import { GUARD } from '../../../long.ts'

beforeEach(forgetSecrets)
afterEach(forgetSecrets)

const add = (file: string, name: string, ...values: readonly string[]): void =>
  values.forEach(value => addSecret({ name, value, source: `file:/shop/${file}` }))

it('different values have different masks, and the same value has one', () => {
  add('accounts.json', 'id', 'DUMMY1', 'DUMMY2')
  add('.env', 'FIRST', 'DUMMY1')
  for (const value of ['1234', '5678']) addSecret({ name: 'pin', value, source: 'file:/shop/a.jsonl', isWeak: true })
  expect(masked('DUMMY2 DUMMY1 DUMMY2 pin=5678 pin=1234')).toBe('[id~2] [id] [id~2] pin=[pin~2] pin=[pin]')
  expect(masked(masked('pin=5678'))).toBe('pin=[pin~2]')
})

it('the masks of logins do not depend on earlier runs', () => {
  const shownAfter = (...tokens: readonly string[]): string => {
    new RunCredentials(false).add(tokens.map(token => ['token', token]))
    return masked(tokens.join())
  }
  expect([shownAfter('DUMMY1', 'DUMMY2'), shownAfter('DUMMY3', 'DUMMY1')]).toEqual(Array(2).fill('[token],[token~2]'))
})

it.each([
  [
    'BILLING_URL',
    'https://billing.example/api/v1/',
    'https://store.example/api/v1/a',
    'https://store.example/api/v1/a',
  ],
  ['BILLING_URL', 'https://billing.example/oauth2/token', 'POST /oauth2/token', 'POST /oauth2/token'],
  ['BILLING_URL', 'https://billing.example/api/v1/', 'https://billing.example/api/v1/a', '[BILLING_URL]/a'],
  ['BILLING_URL', 'https://billing.example/a/T0K3N1/', 'POST /a/T0K3N1/b', 'POST /[BILLING_URL]/b'],
  ['SLACK_URL', 'https://chat.example/a/471108154298765', 'POST /a/471108154298765', 'POST /[SLACK_URL]'],
  ['SLACK_URL', 'https://chat.example/a/qzxkwvbnmrtplsd', 'POST /a/qzxkwvbnmrtplsd', 'POST /[SLACK_URL]'],
  ['WEBHOOK_URL', 'https://chat.example/hooks/sesame', 'POST /hooks/sesame', 'POST /[WEBHOOK_URL]'],
])('with %s=%s, %s is shown as %s', (name, value, text, expected) => {
  add('.env', name, value)
  expect(masked(text)).toBe(expected)
})

it('a recording shows an ordinary path, and a released token that masks it still finds its injection point', () => {
  const masks = new Masks([['BILLING_URL', 'https://billing.example/api/v1/']])
  const point = 'before POST /api/v1/orders'
  const stored = [[{ fault: 'kill', point: 'before POST /[BILLING_URL.path]/orders' }]] as const
  expect(masks.hide(point)).toBe(point)
  expect(withMaskedNames(stored, [point], { masks, settings: [] })).toEqual([[{ fault: 'kill', point }]])
})

it('a plain word is masked in data, but not where the harness uses it', GUARD, () => {
  add('.env', 'DB_PASSWORD', 'record')
  add('.env', 'DOOR', 'swordfish')
  const sentence = 'The record `a record` of swordfish went to /record/1.'
  const shown = 'The record `a [DB_PASSWORD]` of [DOOR] went to /[DB_PASSWORD]/1.'
  expect(maskedSentences({ title: sentence, key: 'record', evidence: ['a record'] })).toEqual({
    title: shown,
    key: '[DB_PASSWORD]',
    evidence: ['a [DB_PASSWORD]'],
  })
  expect([maskedOutput(shown), masked('a record')]).toEqual([shown, 'a [DB_PASSWORD]'])
})

it('a noun that the harness counts stays', GUARD, () => {
  add('.env', 'MODE', 'record', 'trials')
  expect(maskedSentences('1 record, in 3 trials.')).toBe('1 record, in 3 trials.')
})

it("a word of the harness is masked in a service's sentence", GUARD, () => {
  add('.env', 'DB_PASSWORD', 'admin')
  expect(maskedSentences('login failed with admin for app')).toBe('login failed with [DB_PASSWORD] for app')
})

it('a secret is masked as a key and as a state, unless the harness has that name', GUARD, () => {
  add('.env', 'DOOR', 'winter-garden', 'crash', 'clientId')
  expect(masked({ 'winter-garden': 1, state: 'winter-garden', kind: 'crash', clientId: 'crash' })).toEqual({
    '[DOOR]': 1,
    state: '[DOOR]',
    kind: 'crash',
    clientId: '[DOOR~2]',
  })
})

it('one line names the sources of the masks, and its advice removes them', () => {
  noteFolderOf('shop', '/shop')
  add('accounts.json', 'id', 'DUMMY1', 'DUMMY2')
  add('.env', 'API_KEY', 'DUMMY3')
  const explained = (title: string) => explainMasks({ title }, { workload: 'shop', operations: [] }).join()
  const text = 'DUMMY3 DUMMY1 DUMMY2 [other]'
  expect(explained(masked(text))).toBe(
    'Masked: [API_KEY] from .env; [id], [id~2] from accounts.json. ' +
      "If accounts.json holds no secret, add to the definition: `harmless: ['accounts.json']`",
  )
  declareHarmless(['accounts.json'], '/shop')
  expect(masked(text)).toBe('[API_KEY] DUMMY1 DUMMY2 [other]')
  expect(explained(masked(text))).not.toContain("['")
  expect(explained('[other]')).toBe('')
})

it('a value stays masked if only one of its sources is harmless', () => {
  add('accounts.json', 'id', 'DUMMY1')
  add('.env', 'API_KEY', 'DUMMY1')
  declareHarmless(['id'], '/shop')
  expect(masked('DUMMY1')).toBe('[API_KEY]')
})
