/** Programs in JavaScript must print in the loader what they print in Node. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { byNode, Host, project } from './project.ts'

const PROGRAMS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'live bindings, cycles and hoisted functions': {
    'main.mjs': `import { count, more } from './count.mjs'
      import * as all from './cycle-a.mjs'
      more(); print(count); more(); print(count, Object.keys(all), all[Symbol.toStringTag])`,
    'count.mjs': `export let count = 0; export function more() { count++ }`,
    'cycle-a.mjs': `import { b } from './cycle-b.mjs'
      export function early() { return 'early' }
      export const a = 'a' + b; export { early as z, a as 'with-dash' }; export default class {}
      print('a', a)`,
    'cycle-b.mjs': `import { early, a } from './cycle-a.mjs'
      export const b = early()
      try { print(a) } catch (error) { print(error.name) }`,
  },
  'await outside of functions, anywhere': {
    'main.mjs': `import { first } from './first.mjs'; import { second } from './second.mjs'
      print(first, second); for await (const one of [1, 2]) print(one)`,
    'first.mjs': `print('first begins'); export const first = await new Promise(done => setTimeout(done, 5, 'first')); print('first ends')`,
    'second.mjs': `import './plain.mjs'; print('second'); export const second = 'second'`,
    'plain.mjs': `print('plain')`,
  },
  'await as the default export': {
    'main.mjs': `import a from './a.mjs'; import b from './b.mjs'; import url from './url.mjs'
      print(a, b, url === new URL('./url.mjs', import.meta.url).href)`,
    'a.mjs': `import { build } from './build.mjs'; export default await build()`,
    'b.mjs': `import { build } from './build.mjs'\nexport default await build;`,
    'build.mjs': `export const build = async () => 'built'`,
    'url.mjs': `export default import.meta.url`,
  },
  'names of functions and the value of this': {
    'main.mjs': `import f, { g, tag } from './f.mjs'
      import h from './h.mjs'; import K from './k.mjs'
      const a = 1
      g()
      tag\`x\`
      if (a) g(); else g()
      print(f.name, h.name, K.name, typeof require, typeof module, this)
      const { o } = { o: { g, f } }; print(Object.keys(o), new K().x)
      switch (a) { case 1: g() }
      const local = g => g; print(local(3)); print([f, h].map(g => g.name))`,
    'f.mjs': `export default function () {}; export function g() { print('this', this) }; export const tag = function () { print('tag', this) }`,
    'h.mjs': `export default () => {}`,
    'k.mjs': `export default class { x = (1, 2) }`,
  },
  'export *': {
    'main.mjs': `import * as all from './index.mjs'; import { one, own } from './index.mjs'
      print(Object.keys(all), one, own, all.common.x, all.nested.two)`,
    'index.mjs': `export * from './one.mjs'; export * from './two.mjs'; export const own = 'own'
      export * as nested from './two.mjs'; export { default as common } from './common.cjs'`,
    'one.mjs': `export const one = 1, own = 'hidden'; export default 5`,
    'two.mjs': `export * from './index.mjs'; export const two = 2`,
    'common.cjs': `exports.x = 'x'`,
  },
  'a name that is missing': {
    'main.mjs': `print('never'); import { nothing } from './one.mjs'; print(nothing)`,
    'one.mjs': `print('never'); export const one = 1`,
  },
  'import.meta': {
    'main.mjs': `const { url, dirname, filename } = import.meta
      print(url, dirname, filename, import.meta.resolve('./x.mjs'), import.meta.resolve('fs'), import.meta.resolve('one'))`,
    'node_modules/one/package.json': `{"exports":{"import":"./esm.mjs","require":"./common.cjs"}}`,
    'node_modules/one/esm.mjs': '',
  },
  'conditional exports, #imports and self-references': {
    'package.json': `{"name":"me","exports":{".":"./self.cjs","./deep/*":"./lib/*.cjs","./closed/*":null},"imports":{"#own":{"require":"./a.cjs","default":"./b.mjs"},"#x/*":"./lib/*.cjs","#pkg":"dual"}}`,
    'main.mjs': `import which from 'dual'; import own from '#own'; import self from 'me'; import deep from 'me/deep/x'; import x from '#x/x'
      import pkg from '#pkg'; print(which, own, self, deep, x, pkg, (await import('dual/sub')).default)
      const refuse = async id => { try { await import(id) } catch ({ code, message }) { print(code, message) } }
      await refuse('dual/none'); await refuse('me/closed/x'); await refuse('#none'); await refuse('nothing'); await refuse('./none.mjs'); await refuse('./lib')
      await refuse('old/sub'); print((await import('old')).default)
      await import('./common.cjs')`,
    'common.cjs': `print(require('dual'), require('#own'), require('me'), require('me/deep/x'), require('#x/x'), require('old/sub'), require('./lib/x.cjs'), require('./folder'))
      for (const id of ['dual/none', '#none', 'nothing', './none'])
        try { require(id) } catch ({ code, message }) { print(code, message) }`,
    'self.cjs': `module.exports = 'self'`,
    'a.cjs': `module.exports = 'a'`,
    'b.mjs': `export default 'b'`,
    'lib/x.cjs': `module.exports = 'x'`,
    'folder/package.json': `{"main":"./start"}`,
    'folder/start.js': `module.exports = 'folder'`,
    'node_modules/dual/package.json': `{"exports":{".":{"import":"./esm.mjs","require":"./common.cjs"},"./sub":{"browser":"./no.js","node":{"import":"./esm.mjs"}}}}`,
    'node_modules/dual/esm.mjs': `export default 'esm'`,
    'node_modules/dual/common.cjs': `module.exports = 'common'`,
    'node_modules/old/index.js': `module.exports = 'old'`,
    'node_modules/old/sub.js': `module.exports = 'old/sub'`,
  },
  'CommonJS from ES modules': {
    'main.mjs': `import one, { a } from './one.cjs'; import * as all from './one.cjs'; import data from './data.json' with { type: 'json' }
      import fs, { readFileSync } from 'node:fs'; import { createRequire } from 'node:module'
      const require = createRequire(import.meta.url)
      print(one.a, a, all.default === one, data.x, fs.readFileSync === readFileSync, require('./one.cjs') === one, require('./data.json').x)
      import('./data.json', { with: { type: 'json' } }).then(({ default: { x } }) => print(x))`,
    'one.cjs': `Object.defineProperty(exports, '__esModule', { value: true }); exports.a = 1; exports.default = 'default'`,
    'data.json': `{"x":7}`,
  },
  'the main module of CommonJS': {
    'main.js': `#!/usr/bin/env node
      print(require.main === module, module.id, module.parent, this === exports, module.paths[0], __filename, __dirname)
      const one = require('./one'); print(one.loaded, require('./one') === one, module.children.length)
      delete require.cache[require.resolve('./one')]; print(require('./one') === one)
      import('./two.mjs').then(({ two }) => print(two)); const text = "import('x')"
      print(require.resolve('./one', { paths: [__dirname] }), require.resolve('fs'), text)
      try { require('./bad.json') } catch ({ name }) { print(name) }
      try { require('./throws') } catch ({ message }) { print(message) }
      try { require('./throws') } catch ({ message }) { print(message) }`,
    'one.js': `print(require.main === module, module.parent.id); exports.loaded = module.loaded`,
    'two.mjs': `export const two = 2`,
    'throws.js': `print('throws'); throw new Error('x')`,
    'bad.json': `{`,
  },
  'one copy by the condition module-sync, and one for each query': {
    'package.json': `{"imports":{"#dual":{"module-sync":"./sync.mjs","import":"./other.mjs","require":"./other.cjs"}}}`,
    'main.mjs': `import { createRequire } from 'node:module'; import { state } from '#dual'
      const [a, b, again] = [await import('./sync.mjs?a'), await import('./sync.mjs?b'), await import('./sync.mjs?a')]
      print(createRequire(import.meta.url)('#dual').state === state, a === b, a === again, a.url)`,
    'sync.mjs': `export const state = {}, { url } = import.meta`,
    'other.mjs': `export const state = {}`,
    'other.cjs': `exports.state = {}`,
  },
  'names that hide imported ones': {
    'main.mjs': `import { a, b } from './ab.mjs'
      function hoisted(x = a) { if (x) { var a = 'var' } return [x, a] }
      try { throw 'caught' } catch (a) { print(a, b) }
      for (const a of ['of']) print(a); for (let b = 0; b < 1; b++) print(b)
      switch (a) { case 'a': const a = 'case'; print(a) }
      a: { print(hoisted(), (function a() { return typeof a })(), class a { static b = typeof a }.b); break a }
      print(JSON.stringify({ a, [b]: b, c: { a: 1 }.a }), (({ a = b }) => a)({}), await
        a)`,
    'ab.mjs': `export const a = 'a', b = 'b'`,
  },
  'require of an ES module': {
    'main.cjs': `print(Object.keys(require('./a.mjs')))`,
    'a.mjs': `export const x = 1; export default 2`,
  },
  'a cycle in CommonJS': {
    'main.cjs': `exports.early = 1; const { seen } = require('./other.cjs'); print(seen)`,
    'other.cjs': `exports.seen = Object.keys(require('./main.cjs'))`,
  },
  'a missing module': { 'main.cjs': `require('./a')`, 'a.js': `require('nothing/here')` },
  'modules without an extension or type': {
    'main.js': `import { x } from './x.js'; print(x, typeof require)`,
    'x.js': `export const x = await 1`,
  },
}

for (const [name, files] of Object.entries(PROGRAMS))
  it(name, async () => {
    const folder = project(files)
    const entry = Object.keys(files).find(file => file.startsWith('main.'))!
    const expected = byNode(folder, entry)
    const host = new Host()
    expect(expected.length).toBeGreaterThan(0)
    expect(await host.run(join(folder, entry))).toEqual(expected)
    // A second incarnation runs everything anew.
    expect(await host.run(join(folder, entry))).toEqual(expected)
  })

it('follows the links of pnpm and of workspaces', async () => {
  const folder = project({
    'main.mjs': `import { name } from 'linked'; print(name)`,
    'node_modules/.pnpm/linked@1/node_modules/linked/package.json': `{"type":"module","exports":"./x.js"}`,
    'node_modules/.pnpm/linked@1/node_modules/linked/x.js': `import two from 'two'; export const name = import.meta.url + two`,
    'node_modules/.pnpm/linked@1/node_modules/two/index.js': `module.exports = __filename`,
  })
  symlinkSync('.pnpm/linked@1/node_modules/linked', join(folder, 'node_modules/linked'))
  const expected = byNode(folder, 'main.mjs')
  expect(expected[0]).toContain('.pnpm')
  expect(await new Host().run(join(folder, 'main.mjs'))).toEqual(expected)
})
