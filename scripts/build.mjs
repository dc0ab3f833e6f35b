/**
 * `npm run build`: writes the program and its type declarations into `dist`. Does nothing when the last build is up to
 * date. Compares the contents of files, so a `dist` that was edited, copied or partly deleted is never accepted. The
 * build does not check types, because `npm run typecheck` does.
 */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { refusesNode } from '../bin/node-version.js'

const SOURCE_FOLDERS = ['src', 'checkers', 'workloads', 'reports', 'bench', 'compat']
const PROGRAM_BUNDLER = 'scripts/bundle-program.mjs'
const PRUNER = 'scripts/prune-declarations.mjs'
const ENTRIES = 'scripts/program-entries.json'
const TOOLS = ['typescript', 'rolldown', 'zod'].map(name => `node_modules/${name}/package.json`)
/** Files other than the sources that affect the output. */
const SETTINGS = [
  'tsconfig.json',
  'tsconfig.build.json',
  'scripts/build.mjs',
  PROGRAM_BUNDLER,
  PRUNER,
  ENTRIES,
  ...TOOLS,
]
/** The script of the report page runs in browsers and is bundled into one file. */
const CLIENT = 'reports/page/client'
const CLIENT_BUNDLER = 'scripts/bundle-client.mjs'
const CLIENT_OUTPUT = [`${CLIENT}.js`, `${CLIENT}.css`, 'reports/page/buttons.js']
/** Folder below `dist` for the state of the build; not part of the package. */
const NOTES = '.build'
const COMPILER = 'node_modules/typescript/bin/tsc'
/** The compiler is written in Go, and would spend half of its time on collecting garbage that fits into memory. */
const COMPILER_ENV = { GOGC: 'off', GOMEMLIMIT: '1GiB' }

/** Compiles the project below `root`. @returns the exit code of the compiler */
export async function build(root) {
  if (refusesNode()) return 64
  if (!existsSync(join(root, COMPILER))) {
    console.error('error: the compiler is not installed\nhint: run `npm ci`')
    return 64
  }
  const dist = join(root, 'dist')
  const stamp = join(dist, NOTES, 'stamp.json')
  const files = SOURCE_FOLDERS.flatMap(folder => filesBelow(root, folder)).filter(
    path => !path.startsWith('reports/runs/'),
  )
  const client = files.filter(path => path.startsWith(`${CLIENT}/`))
  const sources = files.filter(path => path.endsWith('.ts') && !client.includes(path))
  /** Finished modules, which are copied as they are. */
  const modules = files.filter(path => path.endsWith('.mjs'))
  const bundler = client.length === 0 ? [] : [CLIENT_BUNDLER]
  const input = hashOf(root, [...sources, ...modules, ...client, ...SETTINGS, ...bundler])
  const last = readJson(stamp)
  const isWhole = last.output === outputOf(dist)
  if (isWhole && last.input === input) return 0

  rmSync(stamp, { force: true })
  if (!isWhole) rmSync(join(dist, NOTES), { recursive: true, force: true })
  const statuses = await Promise.all([writeDeclarations(root), run(join(root, PROGRAM_BUNDLER))])
  const failed = statuses.find(status => status !== 0)
  if (failed !== undefined) return failed
  const declarations = readJson(join(dist, NOTES, 'declarations.json')).files
  removeLeftovers(dist, declarations, modules)
  for (const path of modules) cpSync(join(root, path), join(dist, path))
  for (const path of declarations) fixDeclarations(join(dist, path))
  const bundled = client.length === 0 ? 0 : await run(join(root, CLIENT_BUNDLER))
  const status = bundled === 0 ? await run(join(dist, 'src/stored/write-build-id.js')) : bundled
  if (status === 0) writeFileSync(stamp, JSON.stringify({ input, output: outputOf(dist) }))
  return status
}

async function writeDeclarations(root) {
  const status = await run(join(root, COMPILER), ['-p', join(root, 'tsconfig.build.json')], COMPILER_ENV)
  return status === 0 ? run(join(root, PRUNER)) : status
}

/**
 * Sends the output of the script to stderr, because stdout belongs to the command that starts the build. @returns its
 * exit code, or 1 when it was killed
 */
async function run(script, args = [], env = {}) {
  const child = spawn(process.execPath, [script, ...args], { stdio: ['ignore', 2, 2], env: { ...env, ...process.env } })
  const [status] = await once(child, 'exit')
  return status ?? 1
}

/** Paths relative to `root`, with slashes, sorted. */
function filesBelow(root, folder) {
  const path = join(root, folder)
  if (!existsSync(path)) return []
  return readdirSync(path, { withFileTypes: true })
    .flatMap(entry => {
      const name = folder === '.' ? entry.name : `${folder}/${entry.name}`
      return entry.isDirectory() ? filesBelow(root, name) : [name]
    })
    .sort()
}

function hashOf(root, paths) {
  const hash = createHash('sha256')
  for (const path of paths) {
    const content = readFileSync(join(root, path))
    hash.update(`${path}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex')
}

function outputOf(dist) {
  return hashOf(
    dist,
    filesBelow(dist, '.').filter(path => !path.startsWith(`${NOTES}/`)),
  )
}

function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    return {}
  }
}

/** Deletes the declarations that no public type needs, and the output of sources that no longer exist. */
function removeLeftovers(dist, declarations, modules) {
  const program = readJson(join(dist, NOTES, 'program.json')).files ?? []
  const expected = new Set([...declarations, ...program, ...modules, ...CLIENT_OUTPUT])
  for (const path of filesBelow(dist, '.')) {
    if (!path.startsWith(`${NOTES}/`) && !expected.has(path)) rmSync(join(dist, path))
  }
}

const TYPED_ARRAYS = /\b((?:Big)?(?:Ui|I)nt\d+(?:Clamped)?Array|Float\d+Array|DataView)<ArrayBuffer(?:Like)?>/g
/** Without `export {}` a declaration file exports all that it declares. */
const NO_INFER = 'type NoInfer<T> = [T][T extends unknown ? 0 : never];\nexport {};\n'

/**
 * Fixes three forms that the compiler writes into declarations. Some tools cannot resolve `./x.ts`, TypeScript before
 * 5.7 does not know `Int32Array<ArrayBuffer>`, and before 5.4 not `NoInfer`.
 */
function fixDeclarations(path) {
  const text = readFileSync(path, 'utf8')
  const lacksNoInfer = text.includes('NoInfer<') && !text.includes(NO_INFER)
  const fixed = (lacksNoInfer ? text + NO_INFER : text)
    .replace(/(\bfrom |\bimport\()(["'])(\.\.?\/[^"']+)\.ts\2/g, '$1$2$3.js$2')
    .replace(TYPED_ARRAYS, '$1')
    // No editor shows the comment of a module or of a private member, and tabs make the package smaller.
    .replace(/^\/\*\*(?:(?!\*\/)[^])*\*\/\n(?=import )/, '')
    .replace(/^ +\/\*\*(?:(?!\*\/)[^])*\*\/\n(?= +private )/gm, '')
    .replace(/^(?: {4})+/gm, indent => '\t'.repeat(indent.length / 4))
  if (fixed !== text) writeFileSync(path, fixed)
}

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href) {
  process.exitCode = await build(fileURLToPath(new URL('..', import.meta.url)))
}
