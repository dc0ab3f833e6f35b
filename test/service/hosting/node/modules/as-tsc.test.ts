/**
 * TypeScript does in the loader what it does when `tsc` has built it. The expected lines are those of TypeScript 5.9;
 * a slow test builds the programs, and compares again.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { PACKAGE } from '../../../../../src/base/package-folder.ts'
import { LONG } from '../../../../long.ts'
import { SHELL_ENV } from '../../../../setup/environment.ts'
import { byNode, Host, project } from './project.ts'

const NEST = { module: 'commonjs', target: 'es2021', experimentalDecorators: true, emitDecoratorMetadata: true }

interface Program {
  readonly options: object
  readonly files: Readonly<Record<string, string>>
  readonly lines: readonly string[]
}

const TYPES = {
  'src/mark.ts': `(Reflect as any).metadata = (key: string, value: any) => (_: unknown, name?: string) => {
      if (key === (name ? 'design:type' : 'design:paramtypes')) print(name, [value].flat().map(one => one?.name))
    }
    export const Mark: any = () => {}`,
  'src/types/index.ts': `export * from './all'; export { Text as Renamed, Shape as Form } from './all'`,
  'src/types/all.ts': `export enum Text { A = 'a' }; export enum Count { A, B }; export enum Mixed { A = 1, B = 'b' }
    export type Id = string & { brand: 1 }; export type State = 'on' | 'off'; export type List = Shape[]
    export const KINDS = ['a', 'b'] as const; export type Kind = (typeof KINDS)[number]
    export const Role = { A: 1 } as const; export type Role = (typeof Role)[keyof typeof Role]
    export type Relation<T> = T; export interface Shape {}; export class Repo {}`,
  'node_modules/lib/index.d.ts': `export declare enum Level { Low = 'low' }; export declare class Client {}`,
  'node_modules/lib/index.js': `exports.Level = { Low: 'low' }; exports.Client = class Client {}`,
}

const PROGRAMS: Readonly<Record<string, Program>> = {
  'metadata of imported types': {
    options: NEST,
    files: {
      ...TYPES,
      'src/main.ts': `import { Mark } from './mark'; import * as all from './types'; import { Level, Client } from 'lib'
        import { Renamed, Count, Mixed, Id, State, List, Kind, Role, Relation, Form, Repo } from './types'
        import type { Text } from './types'
        @Mark class Enums { constructor(a: Renamed, b: Count, c: Mixed, d: Text, e: all.Text, f: Count.A, g: Level) {} }
        @Mark class Aliases { constructor(a: Id, b: State, c: List, d: Kind, e: Role, f: Relation<Repo>, g: Form) {} }
        @Mark class Others { constructor(a: Repo | null, b: Date | undefined, c: Client, d: Partial<Repo>, e: Text | string) {} }`,
    },
    lines: [
      'undefined String,Number,Object,String,String,Number,String',
      'undefined String,String,Array,String,Number,Object,Object',
      'undefined Repo,Date,Client,Object,String',
    ],
  },
  'metadata of names that are a type and a value': {
    options: NEST,
    files: {
      ...TYPES,
      'src/both.ts': `export const Made = (() => class Made {})(); export type Made = InstanceType<typeof Made>
        export const Port = Symbol(); export interface Port {}`,
      'src/main.ts': `import { Mark } from './mark'; import { Made, Port } from './both'
        class Row { @Mark a: Made; @Mark b: Port }`,
    },
    lines: ['a Made', 'b Object'],
  },
  'metadata of unions with null under strict': {
    options: { ...NEST, strict: true },
    files: {
      ...TYPES,
      'src/main.ts': `import { Mark } from './mark'; class Row { @Mark a!: string | null; @Mark b?: Date }`,
    },
    lines: ['a Object', 'b Date'],
  },
  'modules that give only types and constants are not loaded': {
    options: NEST,
    files: {
      ...TYPES,
      'src/main.ts': `import { Mark } from './mark'; import { Shape, Size } from './loud'; import {} from './loud'
        import { Code } from 'codes'; export { Shape as Form } from './loud'; export { Shape }
        class Row { @Mark shape: Shape }
        print(Size.Large, Code.Bad, Code['Good'], Object.keys(exports))`,
      'src/loud.ts': `print('loaded'); export interface Shape {}; export const enum Size { Small = 3, Large }`,
      'node_modules/codes/index.d.ts': `export declare const enum Code { Bad = -1, Good = 'good' }`,
    },
    lines: ['shape Object', '4 -1 good '],
  },
  'cycles, and code between imports': {
    options: NEST,
    files: {
      'src/main.ts': `print('first'); import { A, count, more } from './a'; print('between'); import './c'
        import * as a from './a'; more(); (a as any).fixed = 2; print(A.b().name, count, a.read(), a.N.x)`,
      'src/a.ts': `import { B } from './b'; export class A { static b = () => B }; export let count = 0
        export const more = () => count++, fixed = 1, read = () => a.fixed; import * as a from './a'
        export namespace N { export const x = 'x' }`,
      'src/b.ts': `import { A } from './a'; print(A); export class B {}`,
      'src/c.ts': `print('c')`,
    },
    lines: ['first', 'undefined', 'between', 'c', 'B 1 2 x'],
  },
  'import * without esModuleInterop, import = and import()': {
    options: { module: 'commonjs', target: 'es2020' },
    files: {
      'src/main.ts': `import * as options from 'options'; import same = require('options')
        print(options.get(), same === options); import('dual').then(print)`,
      'node_modules/options/index.js': `module.exports = new (class { get() { return 'got' } })()`,
      'node_modules/dual/package.json': `{"exports":{"import":"./no.mjs","require":"./index.js"}}`,
      'node_modules/dual/index.js': `module.exports = 'required'`,
    },
    lines: ['got true', 'required'],
  },
  'fields are assigned after parameter properties': {
    options: NEST,
    files: {
      'src/main.ts': `class A { bare: 1; b = this.a + 1; constructor(private a: number) {} }; print(JSON.stringify(new A(1)))`,
    },
    lines: ['{"a":1,"b":2}'],
  },
  'nodenext defines fields, and has import = in ES modules': {
    options: { module: 'nodenext' },
    files: {
      'package.json': `{"type":"module"}`,
      'src/main.ts': `import { Base } from './base.js'; import path = require('node:path')
        class Row extends Base { id!: number }; print(new Row().id, path.posix.sep)`,
      'src/base.ts': `export class Base { constructor() { Object.assign(this, { id: 7 }) } }`,
    },
    lines: ['undefined /'],
  },
}

function written({ options, files }: Omit<Program, 'lines'>): string {
  const compilerOptions = { ...options, types: [], outDir: 'dist', rootDir: 'src' }
  return project({ 'tsconfig.json': JSON.stringify({ compilerOptions }), ...files })
}

const run = (folder: string, entry = 'src/main.ts'): Promise<string[]> => new Host().run(join(folder, entry))

it.each(Object.entries(PROGRAMS))('%s', async (_name, program) => {
  const folder = written(program)
  expect(await run(folder)).toEqual(program.lines)
})

const STANDARD = {
  options: { module: 'nodenext', target: 'es2022' },
  files: {
    'src/main.ts': `const twice = (method: () => number) => () => method() * 2
      class Handler {
        @twice handle() { return 2 }
      }
      print(new Handler().handle(), /:(\\d+):/.exec(new Error().stack!.split('\\n')[1]!)![1])`,
  },
}

it('refuses a standard decorator without a compiler, with its line', async () => {
  expect(await run(written(STANDARD))).toEqual([expect.stringMatching(/^SyntaxError ERR_NOT_SIMULATED: .*main\.ts:3 /)])
})

describe('with TypeScript 5.9', LONG, () => {
  // It is no development dependency, because its command would replace the `tsc` of this project.
  const prefix = join(PACKAGE, 'node_modules/.cache/typescript-5')
  const compiler = join(prefix, 'node_modules/typescript')
  beforeAll(() => {
    const args = ['install', '--prefer-offline', '--no-audit', '--prefix', prefix, 'typescript@5.9.3']
    execFileSync('npm', args, { env: SHELL_ENV, shell: process.platform === 'win32' })
  })

  it('the built programs print the expected lines', () => {
    const programs = Object.entries(PROGRAMS)
    const folders = programs.map(([, program]) => written(program))
    spawnSync(process.execPath, [join(compiler, 'bin/tsc'), '--build', ...folders, '--noCheck'])
    for (const [index, [name, { lines }]] of programs.entries())
      expect(byNode(folders[index]!, 'dist/main.js'), name).toEqual(lines)
  })

  it("applies a standard decorator by the project's compiler", async () => {
    const folder = written(STANDARD)
    symlinkSync(compiler, join(folder, 'node_modules', 'typescript'))
    expect(await run(folder)).toEqual(['4 5'])
  })
})

it('finds paths with an inherited baseUrl, with configDir, and in a referenced project', async () => {
  const folder = project({
    'base.json': `{"compilerOptions":{"baseUrl":"./one/src"}}`,
    'one/tsconfig.json': `{"extends":"../base.json","compilerOptions":{"paths":{"@lib/*":["lib/*"]}}}`,
    'one/src/main.ts': `import { a } from '@lib/a'; import { b } from '../../two/src/main'; print(a, b)`,
    'one/src/lib/a.ts': `export const a = 'a'`,
    'two/tsconfig.json': `{"files":[],"references":[{"path":"./tsconfig.app.json"}]}`,
    'two/tsconfig.app.json': '{"include":["src"],"compilerOptions":{"paths":{"@/*":["${configDir}/src/*"]}}}',
    'two/src/main.ts': `export { b } from '@/b'`,
    'two/src/b.ts': `export const b = 'b'`,
  })
  expect(await run(folder, 'one/src/main.ts')).toEqual(['a b'])
})

it('has import.meta.main and using on every version of Node', async () => {
  const folder = project({
    'main.mjs': `import { main } from './other.mjs'; import './script.cjs'
      await using one = { async [Symbol.asyncDispose]() { print('disposed') } }
      print(import.meta.main, main)`,
    'other.mjs': `export const { main } = import.meta`,
    'script.cjs': `{ using one = { [Symbol.dispose]: () => print('script') } }`,
  })
  expect(await run(folder, 'main.mjs')).toEqual(['script', 'true false', 'disposed'])
})

it('gives the patterns of the sources to packages that search for built files', async () => {
  const folder = written({
    options: NEST,
    files: {
      'src/main.ts': `import { sync } from 'glob'
        for (const pattern of ['../dist/**/*.entity.js', '../dist/src/db/*{.ts,.js}', __dirname + '/*.js', '*.json'])
          print(sync(pattern))`,
      'src/db/1.ts': '',
      'node_modules/glob/index.js': `exports.sync = pattern => pattern`,
    },
  })
  expect(await run(folder)).toEqual(['**/*.entity.{js,ts}', 'db/*.{js,ts}', `${folder}/src/*.{js,ts}`, '*.json'])
})

it('names the line of a call in a chain, and of a field that moves into the constructor', async () => {
  const folder = written({
    options: NEST,
    files: {
      'src/main.ts': `import { line, self } from './line'
        class A {
          constructor() { line() }
          field = line()
        }
        self(self)(new A())
        self({ line })
          .line()`,
      'src/line.ts': `export const self = (one: any) => one
        export const line = () => print(/:(\\d+):/.exec(new Error().stack!.split('\\n')[2]!)![1])`,
    },
  })
  expect(await run(folder)).toEqual(['4', '3', '8'])
})
