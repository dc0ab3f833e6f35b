/** A native add-on stops a service only when it is called. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Host, project } from './project.ts'

const PACKAGES = {
  'node_modules/finder/index.js': `module.exports = folder => require(folder + '/hash.node')`,
  'node_modules/compiled/index.js': `const { hash } = require('finder')(__dirname); exports.hash = text => hash(text)`,
  'node_modules/compiled/hash.node': '',
  'node_modules/eager/index.js': `require('compiled').hash('set up')`,
  'node_modules/missing/index.js': `module.exports = require('./build/Release/missing')`,
  'node_modules/declared/package.json': `{"type":"module","main":"index.js","gypfile":true}`,
  'node_modules/declared/index.js': `export function resize() {}; throw new Error('No native build was found')`,
  'node_modules/probing/index.js': `try { module.exports = require('finder')(__dirname) } catch { exports.mask = () => 'fallback' }`,
  'node_modules/probing/hash.node': '',
  'node_modules/optional/index.js': `try { require('./native'); exports.kind = 'native' } catch { exports.kind = 'script' }`,
  'node_modules/optional/native.js': `require('missing')`,
  'node_modules/broken/index.js': `require('probing'); throw new Error('broken')`,
}

const printed = (name: string, source: string): Promise<string[]> =>
  new Host().run(join(project({ ...PACKAGES, [name]: source }), name))

it.each(['main.mjs', 'main.cts'])('%s imports add-ons, and is refused when it calls one', async name => {
  const source = `import compiled from 'compiled'; import { Encoder } from 'missing'; import * as images from 'declared'
    class Own extends Encoder {}
    print('started')
    for (const call of [() => compiled.hash('a'), () => new Own(), () => images.resize()])
      try { call() } catch (error) { print(error.message) }`
  expect(await printed(name, source)).toEqual([
    'started',
    'refused the native add-on compiled (hash)',
    'refused the native add-on missing (Encoder)',
    'refused the native add-on declared (resize)',
  ])
})

it('code that expects an add-on to be missing takes its fallback', async () => {
  const source = `require('missing')
    print(require('probing').mask(), require('optional').kind)
    try { require('missing') } catch ({ code }) { print(code) }
    import('declared').catch(({ message }) => print(message))`
  expect(await printed('main.cjs', source)).toEqual([
    'fallback script',
    'MODULE_NOT_FOUND',
    'No native build was found',
  ])
})

it('a package that calls an add-on when it loads is refused only when it is used', async () => {
  expect(await printed('main.cjs', `const eager = require('eager'); print('started'); eager.run()`)).toEqual([
    'started',
    'Error : refused the native add-on eager (run)',
  ])
})

it('other errors of packages are not hidden', async () => {
  expect(await printed('main.cjs', `require('broken')`)).toEqual(['Error : broken'])
})
