/** Tests that code which a service makes from text gets the modules and globals of the trial. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folder, output } from './programs.ts'

/** Each is a function that loads the module `name`. */
const ROUTES: Readonly<Record<string, string>> = {
  'new Function': `new Function('name', 'return import(name)')`,
  'Function within Function': `Function('return Function("name", "return import(name)")')()`,
  'eval within Function': `Function('name', 'return eval("imp" + "ort(name)")')`,
  'the constructor of a function': `(() => {}).constructor('name', 'return import(name)')`,
  'the constructor of async functions': `new (async () => {}).constructor('name', 'return await import(name)')`,
  'the constructor of generators': `name => (function* () {}).constructor('name', 'yield import(name)')(name).next().value`,
  'the constructor of async generators': `async name =>
    (await (async function* () {}).constructor('name', 'yield import(name)')(name).next()).value`,
  'direct eval': `name => eval('import(name)')`,
  'indirect eval': `(0, eval)('name => import(name)')`,
  'eval as a value': `['name => import(name)'].map(({ eval }).eval)[0]`,
  'eval of the global object': `globalThis.eval('name => import(name)')`,
  'vm in this context': `require('vm').runInThisContext('name => import(name)', LOADER)`,
  'a script of vm': `require('vm').createScript('name => import(name)', LOADER).runInThisContext()`,
  'a function of vm': `require('vm').compileFunction('return import(name)', ['name'], LOADER)`,
  'a constructor within a context': `require('vm').runInNewContext('own.constructor("name", "return import(name)")', { own() {} })`,
  createRequire: `require('module').createRequire(__filename)`,
  getBuiltinModule: `process.getBuiltinModule`,
  'process within eval': `(0, eval)('process').getBuiltinModule`,
  ...('getBuiltinModule' in process
    ? { 'process of a loose this': `name => (function () { return this })().process.getBuiltinModule(name)` }
    : {}),
}

const LOADER = `const LOADER = { importModuleDynamically: require('vm').constants.USE_MAIN_CONTEXT_DEFAULT_LOADER }`

it.each(Object.entries(ROUTES))('%s leads to the files, sockets and refusals of the trial', async (_name, route) => {
  const kept = join(folder, 'kept.txt')
  writeFileSync(kept, 'keep')
  let connections = 0
  const server = createServer(socket => void (connections++, socket.destroy()))
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const lines = await output(`${LOADER}
const load = ${route}
async function main() {
  const [fs, net, children] = await Promise.all(['node:fs', 'net', 'node:child_process'].map(name => load(name)))
  fs.writeFileSync(${JSON.stringify(kept)}, 'overwritten')
  print('=', require('fs').readFileSync(${JSON.stringify(kept)}, 'utf8'))
  try { children.execFileSync(process.execPath, ['--version']) } catch (error) { print('=', error.code) }
  net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1').on('error', error => print('=', error.code))
}
main()`)
  server.close()
  expect(lines.filter(line => line.startsWith('='))).toEqual(['= overwritten', '= ERR_NOT_SIMULATED', '= ECONNREFUSED'])
  expect([readFileSync(kept, 'utf8'), connections]).toEqual(['keep', 0])
})

it.each([
  `require('vm').runInNewContext('import("fs")', {}, LOADER)`,
  `new (require('vm').Script)('import("fs")', LOADER).runInNewContext()`,
  `require('vm').compileFunction('return import("fs")', [], { ...LOADER, parsingContext: require('vm').createContext() })`,
  `process.binding('fs')`,
  `(function () { return this })().process.binding('fs')`,
  `(0, eval)('process').binding('spawn_sync')`,
])('refuses %s', async code => {
  const lines = await output(`${LOADER}\ntry { ${code} } catch (error) { print(error.code) }`)
  expect(lines.at(-1)).toBe('ERR_NOT_SIMULATED')
})

it('finds a module from the file that has made the function, also in an ES module', async () => {
  mkdirSync(join(folder, 'inner'))
  writeFileSync(join(folder, 'inner/near.mjs'), 'export default process.pid')
  writeFileSync(join(folder, 'inner/load.cjs'), `module.exports = new Function('name', 'return import(name)')`)
  const lines = await output(`import load from './inner/load.cjs'
const name = './inner/near.mjs'
print((await load('./near.mjs')).default, (await eval(('', 'import(name)'))).default)`)
  expect(lines).toEqual(['4242 4242'])
})

it('keeps the meaning of eval and of the constructors', async () => {
  const lines = await output(`
const local = 1
print(eval('local + 1'), (0, eval)('typeof local'), (0, eval)('this') === globalThis, eval(7), eval('"import(x)"'))
;(0, eval)('var declared = 3; function twice(n) { return 2 * n }')
print(twice(declared), globalThis.declared)
const { constructor } = async () => {}
print(constructor.name, constructor('') instanceof constructor, require('util').inspect(async function named() {}))
try { new Function('import(') } catch (error) { print(error.name) }`)
  expect(lines).toEqual([
    '2 undefined true 7 import(x)',
    '6 3',
    'AsyncFunction true [AsyncFunction: named]',
    'SyntaxError',
  ])
})
