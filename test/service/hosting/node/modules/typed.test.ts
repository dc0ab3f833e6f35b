/** TypeScript runs without being compiled, as runners of TypeScript do it. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Host, project } from './project.ts'

async function printed(files: Readonly<Record<string, string>>): Promise<string[]> {
  const folder = project(files)
  const entry = Object.keys(files).find(file => /(?:^|\/)main\./.test(file))!
  return (await new Host().run(join(folder, entry))).map(line => line.replaceAll(folder, ''))
}

const METADATA = `
  const known = new Map()
  Reflect.metadata = (key, value) => (target, name) => void known.set(\`\${(target.prototype ? target : target.constructor).name}.\${name ?? ''} \${key}\`, value)
  module.exports = { known }`

it('decorators get the types of parameters and fields', async () => {
  expect(
    await printed({
      'tsconfig.json': `{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true, /* as Nest */ "target": "ES2021", } }`,
      'main.ts': `import { known } from './metadata'
import { Injectable, Inject, Field } from './decorators'
import { Counter, type Shape } from './counter'
@Injectable()
export class Orders {
  @Field() name: string
  @Field() private readonly other!: Counter
  plain: number
  constructor(private readonly counter: Counter, @Inject('x') public readonly shape: Shape) {}
  @Field() order(value: number): void {}
}
const orders = new Orders(new Counter(), {})
print([...known].map(([key, value]) => key + ' ' + [value].flat().map(one => one?.name)).join('; '))
print(Object.keys(orders))`,
      'metadata.js': METADATA,
      'counter.ts': `export class Counter { n = 1 }; export interface Shape {}`,
      'decorators.ts': `export const Injectable = (): ClassDecorator => () => {}
        export const Inject = (token: string): any => (target: any, key: any, index: number) => print('inject', token, index)
        export const Field = (): any => () => {}`,
    }),
  ).toEqual([
    'inject x 1',
    'Orders.name design:type String; Orders.other design:type Counter; Orders.order design:returntype ; ' +
      'Orders.order design:paramtypes Number; Orders.order design:type Function; Orders. design:paramtypes Counter,Object',
    'counter,shape',
  ])
})

it('names of files, paths and baseUrl of tsconfig.json', async () => {
  expect(
    await printed({
      'package.json': `{"type":"module"}`,
      'base.json': `{"compilerOptions":{"baseUrl":"./src","paths":{"@lib/*":["lib/*"],"@one":["lib/one.ts"]}}}`,
      'tsconfig.json': `{"extends":"./base"}`,
      'src/main.ts': `import { a } from './a.js'; import { b } from './b'; import { one } from '@one'; import * as lib from '@lib/one'; import { deep } from 'deep'
        import data from './data.json'; enum Level { Low = 1, High }; namespace N { export const x = 1 }
        print(a, b, one, lib.one === one, deep, data.x, Level[2], N.x, await Promise.resolve(3), typeof require)`,
      'src/a.ts': `export const a: string = 'a'`,
      'src/b/index.ts': `export const b = 'b' satisfies string`,
      'src/lib/one.ts': `export const one = { one: 1 as const }`,
      'src/deep/index.tsx': `export const deep = <T,>(x: T): T => x; deep.toString = () => 'deep'`,
      'src/data.json': `{"x":1}`,
    }),
  ).toEqual(['a b [object Object] true deep 1 High 1 3 undefined'])
})

it('TypeScript for CommonJS sees its variables, and can call what it imports whole', async () => {
  expect(
    await printed({
      'main.ts': `import * as make from './make.js'; import again from './make.js'; import old = require('./old'); import compiled from './compiled.js'
        import { type T, fn } from './typed'; export { T } from './typed'
        print(require.main === module, __filename, make(1), again(2), make.extra, old.name, new old().x, compiled, fn())
        print(Object.keys(require('./typed')), require('./typed').__esModule, require('./old') === old)`,
      'make.js': `module.exports = n => 'made ' + n; module.exports.extra = 'extra'`,
      'compiled.js': `exports.__esModule = true; exports.default = 'compiled'`,
      'old.ts': `class Old { x = 'x' }; export = Old`,
      'typed.ts': `export type T = string; export const fn = () => require.main === module`,
    }),
  ).toEqual(['true /main.ts made 1 made 2 extra Old x compiled false', 'fn true true'])
})

it('errors name the line in the source', async () => {
  const source = `import { one } from './one'
interface Shape {
  readonly a: string
}
const text = \`two
lines\`
@mark
class Failing {
  private readonly a: string =
    'x'
  constructor(readonly shape: Shape, @mark b?: Date) { one(text) }
  run<T extends Shape>(
    shape: T,
  ): void {
    throw new Error('line 15')
  }
}
function mark(..._: unknown[]): any {}
try { new Failing({ a: '' }).run({ a: '' }) } catch (error) { print((error as Error).stack!.split('\\n')[1]) }
try { one() } catch (error) { print((error as Error).stack!.split('\\n')[1]) }`
  const [first, second] = await printed({
    'main.ts': source,
    'one.ts': `type A = {\n  a: 1\n}\nexport function one(a?: unknown) {\n  if (!a) throw new Error('line 5')\n}`,
  })
  expect(first).toMatch(/Failing\.run \(\/main\.ts:15:/)
  expect(second).toMatch(/one \(\/one\.ts:5:/)
})

it('refuses what is no TypeScript, with its place', async () => {
  expect((await printed({ 'main.ts': `const a = 1\nconst b = = 2` }))[0]).toMatch(
    /^SyntaxError : Unexpected token .*main\.ts:2/,
  )
})

it('a stub replaces a module, and may load it', async () => {
  const folder = project({
    'main.mjs': `import { send } from 'mail'; import { readFile } from 'node:fs'; print(send(), readFile)`,
    'node_modules/mail/index.js': `exports.send = () => 'real'`,
    'mail.ts': `import { send as real } from 'mail'; let sent = 0; export const send = (): string => \`not \${real()} \${++sent}\``,
    'fs.js': `exports.readFile = 'none'`,
  })
  const host = new Host()
  const standIns = { mail: join(folder, 'mail.ts'), fs: join(folder, 'fs.js') }
  expect(await host.run(join(folder, 'main.mjs'), standIns)).toEqual(['not real 1 none'])
  expect(await host.run(join(folder, 'main.mjs'), standIns)).toEqual(['not real 1 none'])
})

it.each([{ main: 'lib/index.js' }, { exports: './lib/index.js' }])(
  'runs the sources of a package of the workspace that is not built, with %j',
  async manifest => {
    const folder = project({
      'main.ts': `import { topic } from 'events-of-shop'; print(topic)`,
      'events/package.json': JSON.stringify(manifest),
      'events/tsconfig.json': JSON.stringify({ compilerOptions: { outDir: './lib' } }),
      'events/src/index.ts': `export const topic: string = 'orders'`,
    })
    symlinkSync(join(folder, 'events'), join(folder, 'node_modules', 'events-of-shop'))
    expect(await new Host().run(join(folder, 'main.ts'))).toEqual(['orders'])
  },
)

it('takes the source for a built file that an alias leads to and that is not there', async () => {
  const files = {
    'package.json': '{}',
    'tsconfig.json': JSON.stringify({ compilerOptions: { outDir: './dist', module: 'commonjs' } }),
    'src/main.ts': `print(require(__dirname.replace(/src$/, 'dist/topics')).topic)`,
    'src/topics.ts': `export const topic: string = 'orders'`,
  }
  expect(await printed(files)).toEqual(['orders'])
})

it('recognizes an ES module in a package without a type, also when it has import()', async () => {
  const files = {
    'main.js': `import { sep } from 'node:path'\nprint(sep)\nexport const later = () => import('x')`,
    'package.json': '{}',
  }
  expect(await printed(files)).toEqual(['/'])
})
