import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LONG } from '../../../../long.ts'
import { byNode, Host, project } from './project.ts'

const BSON = createRequire(import.meta.url).resolve('bson')

it.each([
  ['tr46', 'whatwg-url/lib/url-state-machine.js'],
  ['@mongodb-js/saslprep', 'mongodb/lib/cmap/auth/scram.js'],
])('loads %s when %s calls it, and at once for anyone else', async (name, user) => {
  const program = `const tables = require('${name}'); print('required'); print(tables.map('A'), tables.map('B'))`
  const folder = project({
    [`node_modules/${name}/index.js`]: `print('loaded'); exports.map = text => text.toLowerCase()`,
    [`node_modules/${user}`]: program,
    'main.js': program,
  })
  const host = new Host()
  expect(await host.run(join(folder, 'node_modules', user))).toEqual(['required', 'loaded', 'a b'])
  expect(await host.run(join(folder, 'main.js'))).toEqual(['loaded', 'required', 'a b'])
})

it('allocates the buffer of bson once, and no bytes of one incarnation reach the next', LONG, async () => {
  const serialize = `require(${JSON.stringify(BSON)}).serialize`
  const folder = project({
    'first.js': `print(${serialize}({ text: 'x'.repeat(1000) }).length)`,
    'second.js': `print(${serialize}({ a: null, b: [0, ''], c: {}, d: new Date(0) }).toString('hex'))`,
  })
  const host = new Host()
  // An earlier test file of this worker may have allocated the buffer, so only the second incarnation is counted.
  expect(await host.run(join(folder, 'first.js'))).toEqual(byNode(folder, 'first.js'))
  const alloc = vi.spyOn(Buffer, 'alloc')
  onTestFinished(() => alloc.mockRestore())
  expect(await host.run(join(folder, 'second.js'))).toEqual(byNode(folder, 'second.js'))
  expect(alloc.mock.calls.filter(([size]) => size > 2 ** 24)).toEqual([])
})
