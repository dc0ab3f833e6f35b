/** Tokens and plan files name the source of a secret in their input, and a replay reads the value from there. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest'
import {
  addSecret,
  declareHarmless,
  forgetSecrets,
  noteCode,
  noteSecretsOf,
} from '../../../../src/base/secrets/secrets.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { findReproduction } from '../../../../src/replay/reproduction.ts'
import { planFileOf } from '../../../../src/replay/run-store/write-artifacts.ts'
import { noteFileRead } from '../../../../src/service/hosting/secrets/file-settings.ts'
import {
  noteFolderOf,
  whyOtherRows,
  withLostReferences,
  withReferences,
  withSecretValues,
} from '../../../../src/service/hosting/secrets/secret-references.ts'
import { decodeToken } from '../../../../src/stored/tokens/decode-token.ts'
import { resolveToken, tokenOf } from '../../../../src/trial/input/resolve-token.ts'
import type { TrialResult } from '../../../../src/trial/trial-result.ts'
import { WORKLOADS } from '../../../../workloads/index.ts'
import { loadData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { dummiesIn } from './dummies.ts'

beforeEach(forgetSecrets)
afterEach(forgetSecrets)
afterAll(removeFolders)

const setVariable = (name: string, value: string): void => addSecret({ name, value, source: 'environment' })

const operationsWith = (value: unknown, route = 'POST /a') =>
  [{ id: 0, at: 0, client: 'caller', f: 'request', route, input: { data: storeData({ value }), seed: 1 } }] as const

const valueIn = ([{ input }]: ReturnType<typeof operationsWith>): unknown => Reflect.get(loadData(input.data), 'value')

it.each<[string, (secret: string) => unknown]>([
  ['a text', secret => secret],
  ['JSON', secret => JSON.stringify({ secret })],
  ['a URL', secret => `/a?code=${encodeURIComponent(secret)}&b=1`],
  ['bytes', secret => Buffer.from(`a ${secret}`)],
  ['base64', secret => Buffer.from(secret).toString('base64')],
  ['the name of a field', secret => ({ [secret]: [1] })],
])('a secret in %s is stored as a reference, which gets the value that its source has now', (_, dataOf) => {
  const before = 'DUMMY "one" ä/1'
  const now = 'DUMMY "two" ö/2'
  setVariable('CODE', before)
  const stored = withReferences('shop', operationsWith(dataOf(before)))
  expect(dummiesIn(JSON.stringify(stored))).toEqual([])
  expect(withSecretValues('shop', stored)).toEqual(operationsWith(dataOf(before)))
  forgetSecrets()
  setVariable('CODE', now)
  expect(withSecretValues('shop', stored)).toEqual(operationsWith(dataOf(now)))
})

it.each([
  ['4711081542', 4_711_081_542, 'POST /accounts/4711081542', '4711081542'],
  ['amqp://me:swordfish@queue', 'swordfish', 'POST /login/swordfish', 'swordfish'],
  ['fake-winter-garden', 'a fake-winter-garden', 'POST /a', 'winter'],
])('%s is not stored in %j or %s', (secret, value, route, hidden) => {
  setVariable('CODE', secret)
  const stored = withReferences('shop', operationsWith(value, route))
  const restored = withSecretValues('shop', stored)
  expect(JSON.stringify(stored)).not.toContain(hidden)
  expect([valueIn(restored), restored[0].route]).toEqual([value, route])
})

it('the name of an operation, a longer word and an ordinary path need no source', () => {
  setVariable('PERMISSION', 'read')
  setVariable('ACCOUNTS_URL', 'https://accounts.example/api/v1/')
  const operations = operationsWith({ f: 'read', read: 'already' }, 'POST /api/v1/members')
  expect(withReferences('shop', operations)).toBe(operations)
})

it('a literal of the code stays in the input, unless it is a credential', () => {
  setVariable('DB_USER', 'admin')
  setVariable('API_KEY', 'DUMMY1')
  noteCode(["fc.constantFrom('admin', 'DUMMY1')"])
  const stored = valueIn(withReferences('shop', operationsWith(['admin', 'DUMMY1'])))
  expect(stored).toEqual(['admin', '{{secret:source=environment&name=API_KEY}}'])
})

it('the plain path of a webhook gets a reference', () => {
  setVariable('WEBHOOK_URL', 'https://chat.example/open/sesame')
  expect(JSON.stringify(withReferences('shop', operationsWith('/open/sesame')))).not.toContain('sesame')
})

it('a token of real processes drops a text that no reference can restore, and its replay says so', () => {
  setVariable('API_KEY', 'DUMMY9fQ2xLw7Zp')
  const stored = withLostReferences(withReferences('shop', operationsWith(btoa('a:DUMMY9fQ2xLw7Zp'))))
  expect(valueIn(stored)).toBe('{{secret:source=none}}')
  expect(() => withSecretValues('shop', stored)).toThrow('to which a token cannot refer')
})

function cloneWith(file: string, ids: readonly string[]): string {
  const folder = emptyFolder()
  mkdirSync(dirname(join(folder, file)), { recursive: true })
  writeFileSync(join(folder, file), JSON.stringify(ids.map(id => ({ id }))))
  noteFolderOf('shop', folder)
  return folder
}

const IDS = ['0b8f6c1e-52a7-4d39-9c41-7e2d5a90f3b6', 'd41c97a2-86e0-4b5f-a3d8-19f6c07be524']

it('a value of a file is found in another clone, also if only the service reads it, and if it is harmless now', () => {
  noteFileRead(join(cloneWith('fixtures/accounts.json', IDS), 'fixtures/accounts.json'))
  const stored = withReferences('shop', operationsWith(IDS.toReversed()))
  expect(JSON.stringify(stored)).not.toContain(IDS[0])
  forgetSecrets()
  declareHarmless(['fixtures/accounts.json'], cloneWith('fixtures/accounts.json', IDS))
  expect(valueIn(withSecretValues('shop', stored))).toEqual(IDS.toReversed())
})

it('a reference reads no file outside the repository', () => {
  const other = cloneWith('accounts.json', IDS)
  const folder = cloneWith('.git/HEAD', [])
  noteFolderOf('shop', folder)
  const fields = new URLSearchParams({ source: `file:${join(other, 'accounts.json')}`, name: 'id' })
  expect(() => withSecretValues('shop', operationsWith(`{{secret:${fields}}}`))).toThrow('not available here')
})

it('a variable that has moved to a file is found, and a missing one is named', () => {
  setVariable('CODE', 'DUMMY1')
  const stored = withReferences('shop', operationsWith('DUMMY1'))
  forgetSecrets()
  expect(() => withSecretValues('shop', stored)).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringContaining('CODE from the environment') }),
  )
  addSecret({ name: 'CODE', value: 'DUMMY2', source: 'file:/project/.env' })
  expect(valueIn(withSecretValues('shop', stored))).toBe('DUMMY2')
})

const PLAN = generatePlan('a', DEFAULT_GENERATE_OPTIONS, WORKLOADS[0]!)

function tokenWith(secret: string, value: unknown, digit = '0'): string | undefined {
  forgetSecrets()
  setVariable('API_KEY', secret)
  const digests = { events: digit.repeat(16), history: digit.repeat(16), eventCount: 1 }
  return tokenOf({ ...PLAN, operations: operationsWith(value) }, digests, undefined)
}

it('a token does not depend on the value, nor on the digests that follow from it', () => {
  const token = tokenWith('DUMMY1', 'DUMMY1', '1')!
  expect(token).toBe(tokenWith('DUMMY2', 'DUMMY2', '2'))
  expect(dummiesIn(JSON.stringify(decodeToken(token)))).toEqual([])
})

it('the token of a definition with secrets has no digests, even if its input has no secret', async () => {
  const tokens = () =>
    ['1', '2'].map(digit =>
      tokenOf(PLAN, { events: digit.repeat(16), history: digit.repeat(16), eventCount: 1 }, undefined)!,
    )
  const summary = async ([first, second]: string[]) => [
    first === second,
    (await resolveToken(first!, WORKLOADS)).lacksDigests,
  ]
  expect(await summary(tokens())).toEqual([false, false])
  noteSecretsOf(PLAN.workload, [{ name: 'KAFKA_PASSWORD', value: 'DUMMY1', source: 'environment' }])
  expect(await summary(tokens())).toEqual([true, true])
})

it('there is no token if no reference can restore the text', () => {
  expect(tokenWith('DUMMY9fQ2xLw7Zp', btoa('a:DUMMY9fQ2xLw7Zp'))).toBeUndefined()
})

/** Registers the file as the only source of secrets, as a new process would. */
function fixture(file: string, content: unknown): void {
  forgetSecrets()
  const folder = emptyFolder()
  writeFileSync(join(folder, file), typeof content === 'string' ? content : JSON.stringify(content))
  noteFolderOf('shop', folder)
  noteFileRead(join(folder, file))
}

const EURO = { id: IDS[0], currency: 'EUR' }
const YEN = { id: IDS[1], currency: 'JPY' }
const nested = ({ id, currency }: typeof YEN) => ({ currency, cards: [{ id }] })
const toml = (...rows: (typeof YEN)[]): string =>
  rows.map(({ id, currency }) => `[[accounts]]\nid = "${id}"\ncurrency = "${currency}"\n`).join('')

it.each([
  ['two rows are swapped', 'accounts.json', [EURO, YEN], [YEN, EURO]],
  ['the only row gets another before it', 'accounts.json', [YEN], [EURO, YEN]],
  ['a field of the row changes', 'accounts.json', [EURO, YEN], [EURO, { ...YEN, currency: 'USD' }]],
  ['the rows around it are swapped', 'accounts.json', [EURO, YEN].map(nested), [YEN, EURO].map(nested)],
  [
    'two keys are swapped',
    'accounts.json',
    { a: { id: IDS[0] }, b: { id: IDS[1] } },
    { b: { id: IDS[1] }, a: { id: IDS[0] } },
  ],
  ['two sections are swapped', 'accounts.toml', toml(EURO, YEN), toml(YEN, EURO)],
])('a replay cannot pass after %s', (_, file, before, after) => {
  fixture(file, before)
  const stored = withReferences('shop', operationsWith(YEN.id))
  expect(whyOtherRows('shop', stored)).toBeUndefined()
  fixture(file, after)
  expect(whyOtherRows('shop', stored)).toEqual({ reasonCode: 'outdated-input', reason: expect.stringContaining(file) })
})

it('a reference depends on no secret of its row, and outlasts their rotation and new rows after it', () => {
  const storedWith = (id: string | undefined, pin: string, code: string) => {
    fixture('accounts.json', [{ pin, code, ...YEN, id }])
    setVariable('CODE', code)
    return withReferences('shop', operationsWith(id))
  }
  const stored = storedWith(IDS[0], '4711', 'winter')
  expect(stored).toEqual(storedWith(IDS[1], '1234', 'summer'))
  fixture('accounts.json', [{ ...YEN, code: 'autumn', pin: '0815' }, EURO])
  expect(whyOtherRows('shop', stored)).toBeUndefined()
})

it('only a token that describes a row has the format t7, and a reference of t6 still gets its value', async () => {
  fixture('accounts.json', [EURO, YEN])
  const digests = { events: '0'.repeat(16), history: '0'.repeat(16), eventCount: 1 }
  const older = operationsWith('{{secret:source=file%3Aaccounts.json&name=id&number=2}}')
  for (const [operations, format] of [
    [operationsWith(YEN.id), 't7'],
    [older, 't6'],
  ] as const) {
    const token = tokenOf({ ...PLAN, workload: 'shop', operations }, digests, undefined)!
    const stored = decodeToken(token).plan.operations
    expect([token.slice(0, 2), withSecretValues('shop', stored)]).toEqual([format, operationsWith(YEN.id)])
    expect(whyOtherRows('shop', stored)).toBeUndefined()
  }
})

const [A, B] = IDS as [string, string]
const listOf = (...rows: readonly object[]): unknown => rows
const mapOf = (...rows: readonly object[]): unknown =>
  Object.fromEntries(rows.map(row => [Reflect.get(row, 'id'), row]))

it.each([
  ['a list', listOf, { items: [{ qty: 0 }] }, { items: [{ qty: 5 }] }],
  ['a map', mapOf, { limits: { max: 0 } }, { limits: { max: 9 } }],
])('%s within a row tells it from the others', (_, fileOf, ofFirst, ofSecond) => {
  const rows = [
    { id: A, ...ofFirst },
    { id: B, ...ofSecond },
  ]
  fixture('accounts.json', fileOf(...rows))
  const stored = withReferences('shop', operationsWith(A))
  expect(whyOtherRows('shop', stored)).toBeUndefined()
  fixture('accounts.json', fileOf(...rows.toReversed()))
  expect(whyOtherRows('shop', stored)?.reason).toContain('that row has changed')
})

it.each([
  ['sku', 'SKU10001', 'SKU10002'],
  ['key', 'gold', 'free'],
])('a replay cannot pass if only %s, which may be secret, tells the rows apart', (field, first, second) => {
  const rows = [
    { id: A, [field]: first },
    { id: B, [field]: second },
  ]
  fixture('accounts.json', rows)
  const stored = withReferences('shop', operationsWith(A))
  for (const after of [rows, rows.toReversed(), rows.slice(1)]) {
    fixture('accounts.json', after)
    expect(whyOtherRows('shop', stored)?.reason).toMatch(/accounts\.json.*`harmless`/)
  }
})

it.each([[[A, B]], [[{ ids: [A, B] }]], [[A, B].map(id => ({ id, url: `/accounts/${id}`, pin: '4711' }))]])(
  'a replay can pass if the rows of %j differ in nothing else',
  rows => {
    fixture('accounts.json', rows)
    expect(whyOtherRows('shop', withReferences('shop', operationsWith(A)))).toBeUndefined()
  },
)

it('the plan file and the token that are written of an outdated token are outdated too', async () => {
  const digests = { events: '0'.repeat(16), history: '0'.repeat(16), eventCount: 1 }
  const shop = { ...WORKLOADS.find(({ name }) => name === PLAN.workload)!, name: 'shop' }
  const file = join(emptyFolder(), 'old.trial.json')
  fixture('accounts.json', [EURO, YEN])
  const operations = PLAN.operations.slice(0, 1).map(one => ({ ...one, key: B }))
  const result = { digests, checkpoints: [], faults: [] } as unknown as TrialResult
  writeFileSync(
    file,
    JSON.stringify(planFileOf({ plan: { ...PLAN, workload: 'shop', faults: [], operations }, result })),
  )
  fixture('accounts.json', [YEN, EURO])
  const { plan, outdated } = await findReproduction(file, [shop])
  expect(outdated?.reasonCode).toBe('outdated-input')
  for (const written of [planFileOf({ plan, result }), decodeToken(tokenOf(plan, digests, undefined)!)])
    expect(whyOtherRows('shop', written.plan.operations)).toEqual(outdated)
})
