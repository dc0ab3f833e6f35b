/**
 * Tests `scripts/build.mjs`: it keeps a build that is up to date, repairs an incomplete build, and deletes the output
 * of removed sources.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { LONG } from '../long.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const { build } = (await import('../../scripts/build.mjs' as string)) as { build: (root: string) => number }

const folders: string[] = []
let root = ''

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'kafka-trial-build-'))
  folders.push(root)
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  for (const name of ['tsconfig.json', 'tsconfig.build.json', 'scripts/build.mjs', 'scripts/bundle-program.mjs']) {
    write(name, readFileSync(join(ROOT, name), 'utf8'))
  }
  write('package.json', '{ "type": "module" }')
  write('src/trial/write-build-id.ts', 'export {}\n')
  write('src/index.ts', `import { two } from './two.ts'\nexport const one = two\n`)
  write('src/vitest/index.ts', `export { two } from '../two.ts'\n`)
  write('src/two.ts', 'export const two = new Uint8Array(2)\n')
  expect(build(root)).toBe(0)
})
afterAll(() => folders.forEach(folder => rmSync(folder, { recursive: true, force: true })))

it('writes declarations that TypeScript 5.0 reads', () => {
  expect(read('dist/src/index.d.ts')).toBe('export declare const one: Uint8Array;\n')
})

it('declares NoInfer where a declaration uses it, once', LONG, () => {
  write('src/two.ts', 'export const two = <T>(value: T, _other: NoInfer<T>): T => value\n')
  expect(build(root)).toBe(0)
  write('src/index.ts', 'export const one = 1\n')
  expect(build(root)).toBe(0)
  expect(read('dist/src/two.d.ts').match(/^type NoInfer<T>/gm)).toHaveLength(1)
})

it('bundles what entries share into one file, with a source map', () => {
  expect(read('dist/src/index.js')).toContain('from "./parts/two.js"')
  expect(read('dist/src/vitest/index.js')).toContain('from "../parts/two.js"')
  const { sources, sourcesContent } = JSON.parse(read('dist/src/parts/two.js.map')) as Record<string, string[]>
  expect([sources, sourcesContent]).toEqual([['../../../src/two.ts'], ['export const two = new Uint8Array(2)\n']])
})

it('leaves alone what is up to date', () => {
  const before = statSync(join(root, 'dist/src/index.js')).mtimeMs
  expect(build(root)).toBe(0)
  expect(statSync(join(root, 'dist/src/index.js')).mtimeMs).toBe(before)
})

it('compiles what has changed, and deletes what a deleted source has left', LONG, () => {
  write('src/index.ts', 'export const one = 1\n')
  rmSync(join(root, 'src/two.ts'))
  rmSync(join(root, 'src/vitest/index.ts'))
  expect(build(root)).toBe(0)
  expect(read('dist/src/index.js')).toContain('const one = 1;')
  for (const left of ['src/two.d.ts', 'src/parts/two.js', 'src/parts/two.js.map', 'src/vitest/index.js'])
    expect(existsSync(join(root, 'dist', left)), left).toBe(false)
})

it('fixes a file of dist that was edited or deleted', LONG, () => {
  write('dist/src/index.js', 'broken')
  rmSync(join(root, 'dist/src/parts/two.js'))
  expect(build(root)).toBe(0)
  expect(read('dist/src/index.js')).toContain('const one = two')
  expect(read('dist/src/parts/two.js')).toContain('new Uint8Array(2)')
})

it('fails again and again while a type is wrong', LONG, () => {
  write('src/index.ts', 'export const one: string = 1\n')
  expect([build(root), build(root)]).not.toContain(0)
  write('src/index.ts', 'export const one = 1\n')
  expect(build(root)).toBe(0)
})
