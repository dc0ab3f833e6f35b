/** Runs the same probes in Node and in a trial, for each built-in module and global that the simulation replaces. */
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import { join } from 'node:path'
import querystring from 'node:querystring'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { REFUSED } from '../../../../src/service/hosting/node/builtins/builtins.ts'
import { REFUSED_GLOBALS } from '../../../../src/service/hosting/node/builtins/globals.ts'
import { withoutWarnings } from '../../../../src/service/hosting/node/builtins/without-warnings.ts'
import { GLOBAL_PROBES, MODULE_PROBES } from './builtin-probes.ts'
import { folder, output } from './programs.ts'

const HELPERS = `
// Node's private modules of TLS work only after the public one has loaded.
require('tls')
const { once } = require('events')
const { inspect, isDeepStrictEqual: same, promisify } = require('util')
const sleep = ms => new Promise(done => setTimeout(done, ms))
const file = name => require('path').join(__dirname, 'probed', name)
const shared = () => new Int32Array(new SharedArrayBuffer(4))
async function serving(server, use) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return use(server.address().port).finally(() => server.close())
}
const connectTwice = close =>
  serving(require('net').createServer(peer => peer.on('error', () => {}).resume().end('hello')), async port => {
    const [socket, seen] = [new (require('net').Socket)(), []]
    for (const _ of [1, 2]) {
      const signal = AbortSignal.timeout(5000)
      socket.connect(port, '127.0.0.1').write('hi')
      seen.push(String(await once(socket, 'data', { signal })), socket.remotePort === port)
      close(socket)
      await once(socket, 'close', { signal })
    }
    return seen
  })
async function probe(index, evaluate) {
  const result = await evaluate().then(inspect, error => 'throws ' + error.name + ' ' + error.code)
  console.log('probe', index, JSON.stringify(result))
}`

/** A global that this version of Node lacks has nothing to be compared with. */
const PROBES = [
  ...Object.entries(MODULE_PROBES).map(([name, codes]) => ({ subject: `require('node:${name}')`, codes })),
  ...Object.entries(GLOBAL_PROBES).flatMap(([name, codes]) => (name in globalThis ? [{ subject: name, codes }] : [])),
].flatMap(({ subject, codes }) => codes.map(code => `(m => ${code})(${subject})`))

const resultsIn = (lines: readonly string[]) =>
  Object.fromEntries(
    lines.flatMap(line => {
      const [, index, result] = /^probe (\d+) (.*)/.exec(line) ?? []
      return result === undefined ? [] : [[PROBES[Number(index)], JSON.parse(result)]]
    }),
  )

it('each probe gives the same result in Node and in a trial', async () => {
  const calls = PROBES.map((code, index) => `await probe(${index}, async () => ${code})`)
  const program = `${HELPERS}\n;(async () => {\n${calls.join('\n')}\n})()`
  mkdirSync(join(folder, 'probed'))
  // A trial can read the files that Node writes, but not the reverse, so it runs first.
  const simulated = resultsIn(await output(program))
  const file = join(folder, 'probes.cjs')
  writeFileSync(file, program)
  const { stdout } = await promisify(execFile)(process.execPath, [file], { timeout: 60_000 })
  const real = resultsIn(stdout.split('\n'))
  const differing = PROBES.filter(code => simulated[code] !== real[code])
  expect(differing.map(code => `${code}: Node: ${real[code]}; trial: ${simulated[code]}`)).toEqual([])
  expect(Object.keys(simulated)).toHaveLength(PROBES.length)
})

it('each replaced module and global has a probe', async () => {
  // Programs share `node:querystring` with this test, so they can hand over their built-ins to compare identities.
  const modules = builtinModules.filter(name => !name.startsWith('node:') && !REFUSED.has(name))
  const own = { modules: {} as Record<string, unknown>, globals: {} as Record<string, unknown> }
  Object.assign(querystring, { own })
  await output(`
    const { own } = require('querystring')
    for (const name of ${JSON.stringify(modules)}) own.modules[name] = require(name)
    for (const name of Object.getOwnPropertyNames(globalThis)) own.globals[name] = globalThis[name]`)
  Reflect.deleteProperty(querystring, 'own')

  const real = createRequire(import.meta.url)
  const replacedModules = modules.filter(name => own.modules[name] !== withoutWarnings(() => real(name)))
  const replacedGlobals = Object.keys(own.globals).filter(
    name => !REFUSED_GLOBALS.includes(name) && !Object.is(own.globals[name], Reflect.get(globalThis, name)),
  )
  expect(replacedModules.sort()).toEqual(Object.keys(MODULE_PROBES).sort())
  expect(replacedGlobals).toContain('Date')
  expect(replacedGlobals.filter(name => !(name in GLOBAL_PROBES))).toEqual([])
})
