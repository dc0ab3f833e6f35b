/** Tests that `trial init` copies no confidential value of a `.env`, and keeps the harmless ones. */
import { afterEach, expect, it } from 'vitest'
import type { CliOutput } from '../../src/cli/output.ts'
import { assumptionsOf, tellLacks } from '../../src/cli/init/tell-service.ts'
import { configText } from '../../src/init/config-text.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { findServices } from '../../src/init/project/survey.ts'

afterEach(forgetSecrets)

type Texts = Readonly<Record<string, string>>

function initWith(values: Texts, file = '.env', more: Texts = {}) {
  const reads = Object.keys(values).map(name => `use(process.env.${name})`)
  const [service] = findServices(
    projectOf({
      'index.js': `const { Kafka } = require('kafkajs')
        consumer.subscribe({ topic: process.env.INPUT ?? 'orders' })
        ${reads.join('\n')}`,
      [file]: Object.entries(values)
        .map(([name, value]) => `${name}="${value}"`)
        .join('\n'),
      ...more,
    }),
  )
  const learned = surmiseService(service!)
  const told = assumptionsOf(learned)
  return { env: learned.draft.env, told, written: [configText(learned.draft, './'), ...told].join('\n') }
}

it('keeps the name of a local host', () => {
  expect(initWith({ LEDGER_HOST: 'ledger' }).env).toEqual({ LEDGER_HOST: 'ledger' })
})

it('masks the values in a line to write, but not the names of its fields', () => {
  initWith({ FOLDER: 'migrations' })
  const lines: string[] = []
  const print = (text: string): void => void lines.push(text)
  const output = { line: print, row: print } as CliOutput
  tellLacks(output, ["  postgres: { migrations: './migrations' },", 'no migrations'])
  expect(lines).toEqual(["  postgres: { migrations: './[FOLDER]' },", 'no [FOLDER]'])
})

const CONFIDENTIAL: readonly (readonly [name: string, value: string, placeholder: string])[] = [
  ['STRIPE_SK', 'DUMMY', 'secret'],
  ['DB_PWD', 'DUMMY', 'secret'],
  ['HASH_SALT', 'DUMMY', 'secret'],
  ['ANYTHING', 'DUMMY', 'anything'],
  ['SLACK_URL', 'https://hooks.example.test/services/DUMMY', 'https://slack-url.example/slack-url'],
  ['WEBHOOK', 'https://DUMMY.example.test/', 'https://webhook.example/'],
  ['MAPS_URL', 'http://localhost:81?key=DUMMY', 'http://localhost:81?key=secret'],
  ['MAIL_URL', 'smtp://me:DUMMY@mail.test:25', 'smtp://mail-url.example:25'],
  ['AUTH_HEADER', 'Bearer DUMMY', 'Bearer secret'],
  ['SENDER', 'DUMMY@shop.test', 'sender@example.com'],
  ['DOOR_PIN', '4711', '9999'],
  ['ACCOUNT', '471147114711', '999999999999'],
  ['CIPHER', '4711'.repeat(7) + 'beef', 'a'.repeat(32)],
  ['GROUP_TOKEN', 'DUMMY', 'secret'],
]

it.each(['.env', '.env.local', 'production.env', '.env.district'])('replaces and names the values of %s', file => {
  const { env, told, written } = initWith(Object.fromEntries(CONFIDENTIAL), file)
  expect(env).toEqual(Object.fromEntries(CONFIDENTIAL.map(([name, , placeholder]) => [name, placeholder])))
  expect(written).not.toMatch(/DUMMY|4711/)
  for (const [name] of CONFIDENTIAL) expect(told.at(-1)).toContain(name)
})

it('keeps what is plainly harmless', () => {
  const values = {
    TOKEN_TTL_SECONDS: '3600',
    PARTITION_KEY: 'customerId',
    BYPASS_CACHE: 'true',
    RETENTION_MS: '604800000',
    DEAD_LETTER_TOPIC: 'orders.dead',
    LOG_LEVEL: 'info',
    STOCK_URL: 'http://stock:8080',
    STORE: 'file:./data/a.db',
  }
  expect(initWith(values).env).toEqual(values)
})

it('takes the value of an example in place of a confidential one', () => {
  const { env } = initWith({ REGION: 'DUMMY' }, '.env', { '.env.example': 'REGION=eu' })
  expect(env).toEqual({ REGION: 'eu' })
})

it('writes no credential of a compose file or a start script, and keeps their other values', () => {
  const { written } = initWith({}, '.env', {
    'index.js': `require('kafkajs'); consumer.subscribe({ topic: 'orders' })
      use(process.env.PARTNER, process.env.CHAT, process.env.STORAGE, process.env.LOGIN_URL)`,
    'package.json': '{ "scripts": { "start": "API_TOKEN=DUMMY node index.js --password DUMMY --region=eu-west-1" } }',
    'compose.yml': [
      'services:\n  shop:\n    environment:',
      'PARTNER: Bearer DUMMY',
      'CHAT: https://chat.test/hooks/DUMMYhook0',
      'STORAGE: Name=a;AccountKey=DUMMY',
      'LOGIN_URL: https://id.test/oauth2/v1beta1',
    ].join('\n      '),
  })
  expect(written).not.toContain('DUMMY')
  for (const kept of ['--region=eu-west-1', 'https://id.test/oauth2/v1beta1']) expect(written).toContain(kept)
})
