/**
 * Tests `scripts/build.mjs`: it keeps a build that is up to date, repairs an incomplete build, and deletes the output
 * of removed sources.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { LONG } from '../long.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const { build } = (await import('../../scripts/build.mjs' as string)) as { build: (root: string) => Promise<number> }

const folders: string[] = []
let root = ''

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'kafka-trial-build-'))
  folders.push(root)
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  const scripts = ['build.mjs', 'bundle-program.mjs', 'prune-declarations.mjs', 'program-entries.json'].map(
    name => `scripts/${name}`,
  )
  for (const name of ['tsconfig.json', 'tsconfig.build.json', ...scripts]) {
    write(name, readFileSync(join(ROOT, name), 'utf8'))
  }
  write('package.json', '{ "type": "module" }')
  write('src/stored/write-build-id.ts', 'export {}\n')
  write('src/index.ts', `import { two } from './two.ts'\nexport const one = two\n`)
  write('src/api/vitest/index.ts', `export { two } from '../../two.ts'\n`)
  write('src/two.ts', 'export const two = new Uint8Array(2)\n')
  expect(await build(root)).toBe(0)
})
afterAll(() => folders.forEach(folder => rmSync(folder, { recursive: true, force: true })))

it('writes declarations that TypeScript 5.0 reads', LONG, () => {
  expect(read('dist/src/index.d.ts')).toBe('export declare const one: Uint8Array;\n')
})

it('keeps only the declarations that public types refer to', LONG, async () => {
  write('src/shape.ts', 'export interface Shape { size: number }\n')
  write('src/inner.ts', `import type { Shape } from './shape.ts'\nexport const make = (): Shape => ({ size: 1 })\n`)
  write('src/index.ts', `import { make } from './inner.ts'\nexport const one = make()\n`)
  expect(await build(root)).toBe(0)
  const kept = ['index', 'inner', 'shape', 'two'].filter(name => existsSync(join(root, `dist/src/${name}.d.ts`)))
  expect(kept).toEqual(['index', 'shape', 'two'])
})

it('drops the exports of a module that no public type refers to, with their imports', LONG, async () => {
  write('src/shape.ts', 'export type Hidden = 1\n/** In µm. */\nexport type Size = 2\n')
  const exports = 'export const other: Hidden = 1\nexport const two: Width = 2\n'
  write('src/two.ts', `import type { Hidden, Size as Width } from './shape.ts'\n${exports}`)
  expect(await build(root)).toBe(0)
  expect(read('dist/src/shape.d.ts')).toBe('/** In µm. */\nexport type Size = 2;\n')
  expect(read('dist/src/two.d.ts')).toBe(
    `import type { Size as Width } from './shape.js';\nexport declare const two: Width;\n`,
  )
})

it('declares NoInfer where a declaration uses it, once', LONG, async () => {
  write('src/two.ts', 'export const two = <T>(value: T, _other: NoInfer<T>): T => value\n')
  expect(await build(root)).toBe(0)
  write('src/index.ts', 'export const one = 1\n')
  expect(await build(root)).toBe(0)
  expect(read('dist/src/two.d.ts').match(/^type NoInfer<T>/gm)).toHaveLength(1)
})

it('bundles what entries share into one file, with a source map that embeds no source', LONG, () => {
  expect(read('dist/src/index.js')).toContain('from "./parts/two.js"')
  expect(read('dist/src/api/vitest/index.js')).toContain('from "../../parts/two.js"')
  const { sources, sourcesContent } = JSON.parse(read('dist/src/parts/two.js.map')) as Record<string, string[]>
  expect([sources, sourcesContent]).toEqual([['../../../src/two.ts'], undefined])
})

it('maps a call to its own line when the bundler has joined several lines', LONG, async () => {
  write('src/two.ts', 'export const two = (text: string) =>\n  text\n    .trim()\n    .repeat(2)\n')
  expect(await build(root)).toBe(0)
  const lines = read('dist/src/parts/two.js').split('\n')
  const joined = lines.findIndex(line => line.includes('text.trim().repeat(2)'))
  const map = new SourceMap(JSON.parse(read('dist/src/parts/two.js.map')))
  const entries = ['trim', 'repeat'].map(call => map.findEntry(joined, lines[joined]!.indexOf(call)))
  expect(entries).toMatchObject([{ originalLine: 2 }, { originalLine: 3 }])
})

it('leaves alone what is up to date', LONG, async () => {
  const before = statSync(join(root, 'dist/src/index.js')).mtimeMs
  expect(await build(root)).toBe(0)
  expect(statSync(join(root, 'dist/src/index.js')).mtimeMs).toBe(before)
})

it('compiles what has changed, and deletes what a deleted source has left', LONG, async () => {
  write('src/index.ts', 'export const one = 1\n')
  rmSync(join(root, 'src/two.ts'))
  rmSync(join(root, 'src/api/vitest/index.ts'))
  expect(await build(root)).toBe(0)
  expect(read('dist/src/index.js')).toContain('const one = 1;')
  for (const left of ['src/two.d.ts', 'src/parts/two.js', 'src/parts/two.js.map', 'src/api/vitest/index.js'])
    expect(existsSync(join(root, 'dist', left)), left).toBe(false)
})

it('fixes a file of dist that was edited or deleted', LONG, async () => {
  write('dist/src/index.js', 'broken')
  rmSync(join(root, 'dist/src/parts/two.js'))
  expect(await build(root)).toBe(0)
  expect(read('dist/src/index.js')).toContain('const one = two')
  expect(read('dist/src/parts/two.js')).toContain('new Uint8Array(2)')
})

it('fails again and again while a source cannot be parsed', LONG, async () => {
  write('src/index.ts', 'export const one = (\n')
  expect([await build(root), await build(root)]).not.toContain(0)
  write('src/index.ts', 'export const one = 1\n')
  expect(await build(root)).toBe(0)
})
