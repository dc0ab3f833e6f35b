/**
 * Checks the imports between folders: data flows one way, and no module imports an entry point. Also limits the length
 * of files and lines and requires a first comment that says what the file is for. `.oxlintrc.json` limits functions to
 * 70 lines and 5 parameters.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { LAYERS, RULES } from './layers.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const ROOMS = ['src', 'checkers', 'workloads', 'reports', 'bench', 'examples']

function filesBelow(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true, recursive: true })
    .filter(entry => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map(entry => relative(ROOT, join(entry.parentPath, entry.name)))
    .filter(path => !path.startsWith('reports/runs') && !path.startsWith('src/api/commonjs/types/'))
    .sort()
}

const files = ROOMS.flatMap(filesBelow)

const withoutSrc = (path: string): string => path.replace(/^src\//, '')
const topFolderOf = (path: string): string => path.split('/')[0]!
const layerOf = (path: string): number => LAYERS.findIndex(layer => layer.includes(topFolderOf(path)))

function isIn(path: string, folders: readonly string[]): boolean {
  const hasMatch = (prefix: string): boolean => folders.some(folder => `${prefix}${path}/`.startsWith(`${folder}/`))
  return hasMatch('') && !hasMatch('!')
}

function importsOf(path: string): string[] {
  const text = readFileSync(join(ROOT, path), 'utf8')
  return [...text.matchAll(/(?:^\s*(?:import|export)\b[^'"]*?from |^import |import\(\s*)'(\.[^']+)'/gm)].map(match =>
    relative(ROOT, resolve(ROOT, dirname(path), match[1]!)),
  )
}

describe('the folders', () => {
  const sources = files.filter(path => !isIn(path, ['bench', 'examples']))
  const paths = sources.map(withoutSrc)
  const imports = sources.flatMap(path => importsOf(path).map(to => ({ from: withoutSrc(path), to: withoutSrc(to) })))

  it('are each in one layer', () => {
    expect(LAYERS.flat().sort()).toEqual([...new Set(paths.map(topFolderOf))].sort())
  })

  it('import only from lower layers, and so have no cycle', () => {
    const between = imports.filter(({ from, to }) => topFolderOf(from) !== topFolderOf(to))
    expect(between.length).toBeGreaterThan(1_000)
    expect(between.filter(({ from, to }) => layerOf(to) <= layerOf(from))).toEqual([])
  })

  for (const { name, folders, mustNotImport } of RULES)
    it(name, () => {
      const named = [...folders, ...mustNotImport].map(folder => folder.replace('!', ''))
      expect(named.filter(folder => !paths.some(path => isIn(path, [folder])))).toEqual([])
      expect(imports.filter(({ from, to }) => isIn(from, folders) && isIn(to, mustNotImport))).toEqual([])
    })

  it('have few enough files side by side to be read as a list', () => {
    const MAX_FILES = 33
    const folders = sources.map(path => dirname(path))
    const crowded = [...new Set(folders)].filter(folder => folders.filter(other => other === folder).length > MAX_FILES)
    expect(crowded).toEqual([])
  })

  it('are drawn in the same layers on the architecture page', () => {
    const page = readFileSync(join(ROOT, 'docs/internals/architecture.md'), 'utf8')
    expect([...page.matchAll(/^│ (.+?) +│/gm)].map(([, layer]) => layer!.split(', '))).toEqual(LAYERS)
  })
})

describe('a file', () => {
  const MAX_LINES = 400
  /** Lists of entries are looked up, not read from top to bottom, so they may have any length. */
  const CATALOGUES = [
    'checkers/catalogue/',
    'src/campaign/guarantee-rows.ts',
    'src/config/settings/broker-configs.ts',
    'src/catalogue/defects/',
    'src/catalogue/known-issues/known-issues.ts',
    'src/stored/tokens/typical-settings.ts',
  ]
  const WIDE = 140
  /** Links and templates may be wide: of 1 000 lines this many. */
  const MAX_WIDE_LINES = 1.5

  it('has few lines that do not fit into a window', () => {
    const lines = files
      .filter(path => !path.includes('/generated/'))
      .flatMap(path => readFileSync(join(ROOT, path), 'utf8').split('\n'))
    const wide = lines.filter(line => line.length > WIDE).length
    expect((wide * 1_000) / lines.length).toBeLessThan(MAX_WIDE_LINES)
  })

  it('can be read at a sitting', () => {
    const long = files
      .filter(path => !path.includes('/generated/') && !CATALOGUES.some(start => path.startsWith(start)))
      .filter(path => readFileSync(join(ROOT, path), 'utf8').split('\n').length > MAX_LINES)
    expect(long).toEqual([])
    expect(CATALOGUES.filter(start => !files.some(path => path.startsWith(start)))).toEqual([])
  })

  it('says first what it is for', () => {
    const silent = files.filter(
      path => !path.includes('/generated/') && !/^(?:#!.*\n)?\/\*\*/.test(readFileSync(join(ROOT, path), 'utf8')),
    )
    expect(silent).toEqual([])
  })
})

it('no two files export a type of the same name', () => {
  // Service testing wraps databases and parts of Node, each with its own `Connection`, `Statement` or `Session`.
  const checked = files.filter(
    path =>
      !/^(?:src\/service|src\/(?:campaign\/subjects|trial)\/process|src\/(?:cli\/)?init|bench|examples)\//.test(path),
  )
  const declaration = /^export (?:abstract )?(?:type|interface|class) (\w+)/gm
  const filesByName = new Map<string, string[]>()
  for (const path of checked)
    for (const [, name] of readFileSync(join(ROOT, path), 'utf8').matchAll(declaration))
      filesByName.set(name!, [...(filesByName.get(name!) ?? []), path])
  expect(filesByName.size).toBeGreaterThan(1_000)
  expect([...filesByName].filter(([, paths]) => paths.length > 1)).toEqual([])
})

it('`trial check` loads no simulator, which would take most of its time', () => {
  const loaded = new Set<string>()
  const waiting = ['src/cli/commands/check.ts', 'src/cli/check/check-worker.ts']
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    if (loaded.has(path)) continue
    loaded.add(path)
    const text = readFileSync(join(ROOT, path), 'utf8')
    for (const [, target] of text.matchAll(/(?:^|\n)(?:import|export) (?!type )[^'"]*?from '(\.[^']+)'/g))
      waiting.push(relative(ROOT, resolve(ROOT, dirname(path), target!)))
  }
  expect(
    [...loaded].filter(path => /^(?:src\/(?:simulator\/kernel|kafka\/broker|trial)|workloads)\//.test(path)),
  ).toEqual([])
})

it('compiled code is bundled: sources ask `programFile` for a place, and scripts import entries of the bundle', () => {
  const placed = files.filter(
    path =>
      !path.startsWith('bench/') &&
      /import\.meta\.(?:url|dirname|filename)/.test(
        readFileSync(join(ROOT, path), 'utf8').replaceAll('createRequire(import.meta.url)', ''),
      ),
  )
  expect(placed).toEqual(['src/base/package-folder.ts'])
  const entries = JSON.parse(readFileSync(join(ROOT, 'scripts/program-entries.json'), 'utf8')) as string[]
  // A slow check may install packages below `scripts` at this moment.
  const filesBelow = (folder: string): string[] =>
    readdirSync(join(ROOT, folder), { withFileTypes: true })
      .filter(({ name }) => name !== 'node_modules' && !name.startsWith('.'))
      .flatMap(entry => (entry.isDirectory() ? filesBelow(join(folder, entry.name)) : join(folder, entry.name)))
  const imported = ['scripts', 'test'].flatMap(folder =>
    filesBelow(folder)
      .filter(path => /\.(?:mjs|ts)$/.test(path))
      .flatMap(path => [
        ...readFileSync(join(ROOT, path), 'utf8').matchAll(/(?:from |import\()'[./]+\/dist\/([^']+)\.js'/g),
      ])
      .map(([, entry]) => entry!),
  )
  expect(imported.length).toBeGreaterThan(3)
  expect(imported.filter(entry => !entries.includes(entry))).toEqual([])
})
