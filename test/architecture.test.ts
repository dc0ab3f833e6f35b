/**
 * Checks the imports between folders: data flows one way, and no module imports an entry point. Also limits the length
 * of files and lines and requires a first comment that says what the file is for. `.oxlintrc.json` limits functions to
 * 70 lines and 5 parameters.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { MAY_IMPORT } from './layers.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const ROOMS = ['src', 'checkers', 'workloads', 'reports', 'bench', 'examples']

function filesBelow(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true, recursive: true })
    .filter(entry => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map(entry => relative(ROOT, join(entry.parentPath, entry.name)))
    .filter(path => !path.startsWith('reports/runs') && !path.startsWith('src/commonjs/types/'))
    .sort()
}

const files = ROOMS.flatMap(filesBelow)

/** `src/sim/kernel.ts` -> `sim`; `checkers/x/y.ts` -> `checkers`; `src/index.ts` -> `index`. */
function folderOf(path: string): string {
  // Like the other real servers, it is built on the hosts of databases, which PGlite's code must not know.
  if (path.startsWith('src/service/databases/postgres/real/')) return 'service/databases'
  const parts = path.replace(/^src\/|\.ts$/g, '').split('/')
  const folders = parts.map((_, depth) => parts.slice(0, depth + 1).join('/'))
  return folders.findLast(folder => folder in MAY_IMPORT) ?? parts[0]!
}

function importsOf(path: string): string[] {
  const text = readFileSync(join(ROOT, path), 'utf8')
  return [...text.matchAll(/(?:^|\n)\s*(?:import|export)\b[^'"]*?from '(\.[^']+)'|import\('(\.[^']+)'\)/g)].map(match =>
    relative(ROOT, resolve(ROOT, dirname(path), match[1] ?? match[2]!)),
  )
}

describe('the folders', () => {
  it('are all in the table', () => {
    expect(
      [...new Set(files.map(folderOf))].filter(
        folder => folder !== 'bench' && folder !== 'examples' && MAY_IMPORT[folder] === undefined,
      ),
    ).toEqual([])
    expect(files.length).toBeGreaterThan(200)
  })

  for (const [folder, allowed] of Object.entries(MAY_IMPORT)) {
    it(`${folder} imports only ${allowed.join(', ') || 'itself'}`, () => {
      const own = files.filter(path => folderOf(path) === folder)
      expect(own.length).toBeGreaterThan(0)
      const wrong = own.flatMap(path =>
        importsOf(path)
          .filter(target => folderOf(target) !== folder && !allowed.includes(folderOf(target)))
          .map(target => `${path} imports ${target}`),
      )
      expect(wrong).toEqual([])
    })
  }

  it('have no cycle', () => {
    const done = new Set<string>()
    const visit = (folder: string, path: readonly string[]): void => {
      expect(path, `${[...path, folder].join(' > ')}`).not.toContain(folder)
      if (done.has(folder)) return
      for (const next of MAY_IMPORT[folder] ?? []) visit(next, [...path, folder])
      done.add(folder)
    }
    for (const folder of Object.keys(MAY_IMPORT)) visit(folder, [])
  })
})

describe('a file', () => {
  const MAX_LINES = 400
  /** Lists of entries are looked up, not read from top to bottom, so they may have any length. */
  const CATALOGUES = [
    'checkers/catalogue/',
    'src/campaign/guarantee-rows.ts',
    'src/config/broker-configs.ts',
    'src/config/defects/',
    'src/config/known-issues/known-issues.ts',
    'src/plan/token/typical-settings.ts',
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
    path => !/^(?:src\/service|src\/subjects\/process|src\/init|bench|examples)\//.test(path),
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
  expect([...loaded].filter(path => /^(?:src\/(?:sim|kafka\/broker|trial)|workloads)\//.test(path))).toEqual([])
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
  const imported = ['scripts', 'test'].flatMap(folder =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter(path => /\.(?:mjs|ts)$/.test(path))
      .flatMap(path => [
        ...readFileSync(join(ROOT, folder, path), 'utf8').matchAll(/(?:from |import\()'[./]+\/dist\/([^']+)\.js'/g),
      ])
      .map(([, entry]) => entry!),
  )
  expect(imported.length).toBeGreaterThan(3)
  expect(imported.filter(entry => !entries.includes(entry))).toEqual([])
})
