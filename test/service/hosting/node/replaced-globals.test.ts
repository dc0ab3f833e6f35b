/** Tests that a bare name refers to the global object of its service, also after the service has changed that. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folder, output, trial } from './programs.ts'

it('follows every global that can be replaced', async () => {
  const [listed] = await output('print(Object.getOwnPropertyNames(globalThis))')
  const names = (JSON.parse(listed!) as string[]).filter(
    name => !['undefined', 'NaN', 'Infinity', 'eval'].includes(name),
  )
  expect(names).toEqual(expect.arrayContaining(['fetch', 'Promise', 'Buffer', 'Response']))
  const lines = await output(`const scope = globalThis, ignored = []
for (const [name, read] of [${names.map(name => `['${name}', () => ${name}]`).join()}]) {
  const before = scope[name]
  scope[name] = 'replaced'
  if (read() !== 'replaced') ignored.push(name)
  scope[name] = before
}
print(ignored)`)
  expect(lines).toEqual(['[]'])
})

it.each([
  ['reads.cjs', 'exports.read = () => fetch'],
  ['reads.mjs', 'export const read = () => fetch'],
  ['reads.cts', 'export const read = (): unknown => fetch'],
  ['reads.mts', 'export const read = (): unknown => fetch'],
  ['function.cjs', `exports.read = new Function('return fetch')`],
  ['eval.cjs', `exports.read = eval('() => fet' + 'ch')`],
  ['vm.cjs', `exports.read = require('vm').runInThisContext('() => fetch')`],
])('follows each kind of change in %s, which was loaded before', async (name, text) => {
  mkdirSync(join(folder, 'globals'), { recursive: true })
  writeFileSync(join(folder, 'globals', name), text)
  const lines = await output(`const { read } = require('./globals/${name}')
let held = 5
print([
  () => { global.fetch = 1 },
  () => { fetch = 2 },
  Function('({ fetch } = { fetch: 3 })'),
  () => Object.defineProperty(globalThis, 'fetch', { value: 4 }),
  () => Object.defineProperty(globalThis, 'fetch', { get: () => held, set(value) { held = value } }),
  () => Object.assign(globalThis, { fetch: 6 }),
  () => delete globalThis.fetch,
].map(change => (change(), String(read()))).join())`)
  expect(lines).toEqual(['1,2,3,4,5,6,undefined'])
})

it('finds a new global that was defined and not assigned', async () => {
  expect(await output(`Object.defineProperty(globalThis, 'defined', { value: 1 }); print(defined)`)).toEqual(['1'])
})

it('changes nothing for other processes and for the harness', async () => {
  const before = [escape, btoa]
  const later = 'setTimeout(() => print(typeof escape, typeof btoa), 100)'
  const { lines, run } = trial({ one: `escape = globalThis.btoa = 1; ${later}`, other: later })
  await run()
  expect(lines).toEqual({ one: ['number number'], other: ['function function'] })
  expect([escape, btoa]).toEqual(before)
})
