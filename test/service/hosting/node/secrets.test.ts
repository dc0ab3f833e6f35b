/** Tests which values become secrets when a service reads files, and in which forms they are masked. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { addSecret, forgetSecrets, keepVisible, masked } from '../../../../src/base/secrets/secrets.ts'
import { folder, output } from './programs.ts'
import { shortened } from '../../../../src/base/text/shortened.ts'

afterEach(forgetSecrets)

const read = (file: string): string => `const text = require('fs').readFileSync('${file}', 'utf8')`

/** The program prints the value of `KEY`. */
async function shown(file: string, content: string, program: string, environment = {}): Promise<readonly string[]> {
  writeFileSync(join(folder, file), content)
  return masked(await output(program, { environment }))
}

it.each([
  ['.env.passed', 'KEY=Dummy00', `print(process.env.OTHER)`, { OTHER: 'Dummy00' }],
  ['.env', 'export KEY="Dummy01" # live', `${read('.env')}; print(text.split('"')[1])`],
  [
    '.env.local',
    '\uFEFFKEY=Dummy02\r\n',
    `require('fs').createReadStream('.env.local', 'utf8').on('data', text => print(text.trim().slice(4)))`,
  ],
  ['.env.cr', 'KEY=sesame\rPORT=1\r', `${read('.env.cr')}; print(text.slice(4, 10))`],
  ['production.env', 'KEY: Dummy03', `${read('production.env')}; print(text.slice(5))`],
  ['loaded.txt', 'KEY=Dummy04', `process.loadEnvFile('loaded.txt'); print(process.env.KEY)`],
  ['settings.cfg', 'KEY=Dummy05', `${read('settings.cfg')}; print(process.env.KEY = text.slice(4))`],
])('masks what a service gets from %s', async (file, content, program, environment?: object) => {
  expect(await shown(file, content, program, environment)).toEqual(['[KEY]'])
})

it('masks the value that a service decrypts from a file, as the second value of its name', async () => {
  const program = `${read('.env.vault')}; print(process.env.KEY = 'Dummy06')`
  expect(await shown('.env.vault', 'KEY=encrypted', program)).toEqual(['[KEY~2]'])
})

it.each([
  ['.env.example', 'SHOWN=Example1'],
  ['.env.harmless', 'TOKEN_TTL_SECONDS=3600\nOUT_TOPIC=invoices\nLOG_LEVEL=debug'],
  ['notes.txt', 'SHOWN=Example2'],
])('leaves what stands in %s', async (file, content) => {
  expect(await shown(file, content, `${read(file)}; print(text)`)).toEqual(content.split('\n'))
})

const PASSWORD = 'p@ss "w/0rd+ä'
const base64 = (text: string): string => Buffer.from(text).toString('base64')

it.each([
  ['https://hooks.shop.test/services/T0K3N1', 'POST https://hooks.shop.test/services/T0K3N1?a=1', 'POST [S]?a=1'],
  ['https://hooks.shop.test/services/T0K3N2', 'path: /services/T0K3N2, src/services', 'path: /[S], src/services'],
  ['https://maps.test?key=T0K3N3&lang=en', '{"key":"T0K3N3","lang":"en"}', '{"key":"[S]","lang":"en"}'],
  ['amqp://me:hun%40ter@queue', 'password hun@ter', 'password [S]'],
  ['Bearer abcdef', 'token abcdef, Bearer other', 'token [S], Bearer other'],
  [`Basic ${base64('me:sesame')}`, 'open sesame', 'open [S]'],
  ['Server=db;Password=swordfish', 'Server says swordfish', 'Server says [S]'],
  ['-----BEGIN KEY-----\nMIIEvQIBADAN\n-----END KEY-----', 'MIIEvQIBADAN', '[S]'],
  [PASSWORD, `?p=${encodeURIComponent(PASSWORD)}`, '?p=[S]'],
  [PASSWORD, new URLSearchParams({ p: PASSWORD }).toString(), 'p=[S]'],
  [PASSWORD, JSON.stringify({ p: PASSWORD }), '{"p":"[S]"}'],
  [PASSWORD, JSON.stringify(JSON.stringify(PASSWORD)), '"\\"[S]\\""'],
  [PASSWORD, `0x${Buffer.from(PASSWORD).toString('hex')}`, '0x[S]'],
  ['sk_live_0123456789', 'cut: sk_live_012', 'cut: [S]'],
  ['sk_live_0123456789', 'cut: sk_li… 80 bytes', 'cut: [S]… 80 bytes'],
  ['paymentservice', 'table payments, table payments_lock, payments', 'table payments, table payments_lock, payments'],
  ['paymentservice', shortened('name paymentservice', 13), 'name [S]…'],
  ['correcthorse@stable', shortened('p=correcthorse%40stable', 16), 'p=[S]…'],
  ['admin', 'admin is an administrator', '[S] is an administrator'],
])('masks %s in %s', (value, text, expected) => {
  addSecret({ name: 'S', value, source: 'environment' })
  expect(masked(text)).toBe(expected)
})

it.each(['a', 'ab', 'abc'])('masks the password in the basic authentication of %s', user => {
  addSecret({ name: 'S', value: PASSWORD, source: 'environment' })
  expect(masked(base64(`${user}:${PASSWORD}`))).toMatch(/^.{2,6}\[S\].{0,3}$/)
})

it('masks keys and bytes in a copy, but neither names of the plan nor what tells events apart', () => {
  for (const value of ['Dummy07', 'crash', 'parcels']) addSecret({ name: 'S', value, source: 'environment' })
  keepVisible(['parcels'])
  const event = {
    kind: 'crash',
    line: 'crash',
    key: 'parcels-0',
    counts: { '/Dummy07': 1 },
    bytes: Buffer.from('Dummy07'),
  }
  expect(masked(event)).toEqual({ ...event, line: '[S~2]', counts: { '/[S]': 1 }, bytes: Buffer.from('[S]****') })
  expect(event.bytes.toString()).toBe('Dummy07')
})
