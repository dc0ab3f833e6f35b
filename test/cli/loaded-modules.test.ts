/** Tests that the entry of the command line loads little, so that `--version` and `--help` are quick. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { MAIN } from './run-cli.ts'
import { LONG } from '../long.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Imports that load something: those of types are erased, and `import()` comes later. */
const STATIC_IMPORT = /^(?:import|export) (?!type\b)(?:[\w*{},\s]*? from )?'([^']+)'/gm

/** The compiled files that load together with the command line, by their paths. */
function compiledWith(path: string, found = new Set<string>()): ReadonlySet<string> {
  if (found.has(path)) return found
  found.add(path)
  for (const [, name] of readFileSync(path, 'utf8').matchAll(/^import (?:[^'";]* from )?"(\.[^"]+)";$/gm))
    compiledWith(resolve(dirname(path), name!), found)
  return found
}

/** Our files and the packages that load together with the entries. */
function loadedWith(...entries: string[]): string[] {
  const found = new Set(entries.map(entry => resolve(ROOT, entry)))
  for (const path of found) {
    if (!path.endsWith('.ts')) continue
    for (const [, name] of readFileSync(path, 'utf8').matchAll(STATIC_IMPORT))
      if (!name!.startsWith('node:')) found.add(name!.startsWith('.') ? resolve(dirname(path), name!) : name!)
  }
  return [...found].map(path => (path.endsWith('.ts') ? relative(ROOT, path) : path))
}

describe('the entry of the command line', () => {
  it('loads commander and a few files of its own, nothing of cluster, simulator, workloads or checkers', () => {
    const loaded = loadedWith('src/cli/main.ts')
    expect(loaded.filter(path => !path.endsWith('.ts'))).toEqual(['commander'])
    expect(loaded).toContain('src/cli/output.ts')
    const allowed = [
      ...['cli', 'replay', 'base'].map(folder => `src/${folder}/`),
      ...['thrown-at', 'user-place'].map(name => `workloads/user/scripts/${name}.ts`),
      'commander',
    ]
    expect(loaded.filter(path => !allowed.some(start => path.startsWith(start)))).toEqual([])
    expect(loaded.length).toBeLessThanOrEqual(36)
  })

  it('is as small when compiled, because the rest is in other files', LONG, () => {
    const loaded = [...compiledWith(MAIN)]
    expect(loaded.length).toBeGreaterThan(2)
    expect(loaded.reduce((bytes, path) => bytes + statSync(path).size, 0)).toBeLessThan(80_000)
    // Parts must not import the entry: tests run it again and again beside the parts that stay loaded.
    const parts = join(dirname(MAIN), '../parts')
    const all = readdirSync(parts).filter(name => name.endsWith('.js'))
    expect(all.flatMap(name => [...compiledWith(join(parts, name))]).filter(path => path === MAIN)).toEqual([])
  })

  it('loads the parsers of source code and builds only for init and doctor, which read a project', LONG, () => {
    const parsersOf = (...entries: string[]) =>
      loadedWith(...entries).filter(name => /^(?:@lezer|@rgrove|smol-toml)/.test(name))
    const commands = readdirSync(join(ROOT, 'src/cli/commands')).map(name => `src/cli/commands/${name}`)
    const entries = [...commands, 'src/index.ts', 'src/api/vitest/index.ts']
    const readers = ['src/cli/commands/init.ts', 'src/cli/commands/doctor.ts']
    expect(parsersOf(...entries.filter(entry => !readers.includes(entry)))).toEqual([])
    for (const reader of readers) expect(parsersOf(reader)).not.toEqual([])
  })

  it('loads the rest with a command', () => {
    expect(loadedWith('src/cli/commands/run.ts').length).toBeGreaterThan(100)
  })
})
