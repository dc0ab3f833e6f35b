/**
 * Checks the imports between folders: data flows one way, and no module imports an entry point. Also limits the length
 * of files and lines and requires a first comment that says what the file is for. `.oxlintrc.json` limits functions to
 * 70 lines and 5 parameters.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const ROOMS = ['src', 'checkers', 'workloads', 'reports', 'bench', 'examples']

const BASE = ['base', 'secrets', 'sql', 'sweep']
const GROUND = [...BASE, 'sim-api', 'config', 'kafka/protocol']
const CLUSTER = [
  ...GROUND,
  'kafka/rpc',
  'kafka/storage',
  'kafka/metadata',
  'kafka/raft',
  'kafka/controller',
  'kafka/coordinator',
  'kafka/broker',
  'kafka/client',
]
const ZOOKEEPER_MODE = ['kafka/zookeeper/ensemble', 'kafka/zookeeper/metadata', 'kafka/zookeeper/controller']
const SERVICE_GROUND = [...GROUND, 'kafka/client', 'history', 'checkers', 'kafka/wire', 'workloads']
const SERVICE_PARTS = ['service', 'service/traffic', 'service/databases', 'service/observation']
const RUNTIMES = ['service/runtime/node', 'service/runtime/process']
const REAL_KAFKA = ['backend/kafka', 'backend/kafka/jvm']
const DATABASE_ENGINES = ['service/databases/postgres', 'service/databases/sqlite']
/** Folder -> other folders that it may import. A subfolder that is listed does not count as part of its parent. */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  base: [],
  secrets: [],
  sql: [],
  sweep: ['base'],
  'sim-api': [...BASE, 'config'],
  config: [...BASE],
  formats: [...BASE],
  'subjects/cluster-config/files': [...BASE, 'config', 'formats'],
  'kafka/protocol': [...BASE, 'sim-api'],
  history: [...BASE],
  'backend/processes': [...BASE],
  trace: [...BASE, 'sim-api', 'kafka/protocol'],
  sim: [...BASE, 'sim-api', 'config', 'trace'],
  'kafka/rpc': GROUND,
  'kafka/storage': GROUND,
  'kafka/metadata': GROUND,
  'kafka/quota': [...GROUND, 'kafka/rpc', 'kafka/metadata'],
  'kafka/raft': [...GROUND, 'kafka/rpc', 'kafka/storage', 'kafka/metadata'],
  'kafka/controller': [...GROUND, 'kafka/rpc', 'kafka/storage', 'kafka/metadata', 'kafka/quota', 'kafka/raft'],
  'kafka/zookeeper/ensemble': GROUND,
  'kafka/zookeeper/metadata': [...GROUND, 'kafka/metadata', 'kafka/zookeeper/ensemble'],
  'kafka/zookeeper/controller': [
    ...GROUND,
    'kafka/rpc',
    'kafka/metadata',
    'kafka/zookeeper/ensemble',
    'kafka/zookeeper/metadata',
  ],
  'kafka/coordinator': [...GROUND, 'kafka/rpc', 'kafka/storage', 'kafka/metadata'],
  'kafka/broker': [
    ...GROUND,
    'kafka/rpc',
    'kafka/storage',
    'kafka/metadata',
    'kafka/quota',
    'kafka/raft',
    'kafka/controller',
    'kafka/coordinator',
    ...ZOOKEEPER_MODE,
  ],
  'kafka/client': [...GROUND, 'kafka/rpc'],
  nemesis: [...BASE, 'sim-api', 'config', 'kafka/protocol'],
  plan: [...BASE, 'config', 'kafka/protocol', 'trace', 'nemesis'],
  checkers: [...GROUND, 'history'],
  'kafka/wire': [...GROUND, 'kafka/client', 'history'],
  workloads: [...GROUND, 'kafka/client', 'history', 'checkers', 'subjects/cluster-config/files'],
  'service/databases/sqlite': [...BASE, 'sim-api'],
  // Definition, traffic and verdict import neither a runtime nor PostgreSQL. Only `service/workload` chooses a runtime.
  service: [...SERVICE_GROUND, 'service/databases/sqlite'],
  'service/traffic': [...SERVICE_GROUND, 'service'],
  'service/observation': [...SERVICE_GROUND, 'service', 'service/traffic'],
  'service/baseline': [...SERVICE_GROUND, 'service', 'service/observation'],
  'service/verdict': [...SERVICE_GROUND, 'service', 'service/traffic', 'service/observation', 'service/baseline'],
  'service/runtime/node': [...BASE, 'sim-api', 'kafka/wire', 'workloads', 'service', 'service/databases/sqlite'],
  'service/databases/postgres': [...BASE, 'sim-api', 'service'],
  'service/databases': [
    ...GROUND,
    'backend/processes',
    'sim',
    'workloads',
    'service',
    'service/traffic',
    ...DATABASE_ENGINES,
  ],
  'service/runtime/process': [
    ...SERVICE_GROUND,
    ...SERVICE_PARTS,
    ...DATABASE_ENGINES,
    'formats',
    'plan',
    'backend',
    'backend/processes',
  ],
  'service/workload': [
    ...SERVICE_GROUND,
    ...SERVICE_PARTS,
    ...DATABASE_ENGINES,
    'service/baseline',
    'service/verdict',
    'service/injection',
    ...RUNTIMES,
  ],
  'service/injection': [...SERVICE_GROUND, ...SERVICE_PARTS, 'service/baseline'],
  subjects: [...BASE, 'config', 'checkers', 'plan', 'trial', 'run-store'],
  'subjects/process': [
    'campaign/core',
    'service/injection',
    ...SERVICE_GROUND,
    ...SERVICE_PARTS,
    'service/baseline',
    'service/verdict',
    'service/runtime/process',
    'service/workload',
    'trace',
    'nemesis',
    'plan',
    'backend',
    'trial',
  ],
  'subjects/client': [
    'formats',
    'campaign/core',
    ...SERVICE_GROUND,
    ...SERVICE_PARTS,
    'service/runtime/process',
    'service/workload',
    'service/injection',
    'subjects/process',
    'nemesis',
    'plan',
    'backend',
    'trial',
  ],
  'campaign/core': [...BASE, 'checkers', 'trial'],
  init: [
    ...BASE,
    'campaign/core',
    'formats',
    'checkers',
    'workloads',
    'plan',
    'trial',
    ...SERVICE_PARTS,
    'subjects/process',
  ],
  'backend/kafka/jvm': [...BASE, 'backend/processes'],
  'backend/kafka': [...CLUSTER, 'sim', 'nemesis', 'plan', 'kafka/wire', 'backend', 'backend/kafka/jvm'],
  backend: [
    ...CLUSTER,
    'kafka/zookeeper/ensemble',
    'trace',
    'sim',
    'nemesis',
    'plan',
    'history',
    'checkers',
    'workloads',
    'kafka/wire',
  ],
  trial: [...CLUSTER, 'trace', 'sim', 'nemesis', 'plan', 'history', 'checkers', 'workloads', 'backend'],
  'trial/confirm': [
    ...BASE,
    'sim-api',
    'trace',
    'nemesis',
    'plan',
    'checkers',
    'workloads',
    'backend',
    ...REAL_KAFKA,
    'trial',
  ],
  reports: [...BASE, 'sim-api', 'config', 'trace', 'history', 'checkers', 'plan', 'nemesis'],
  'run-store': [
    ...BASE,
    'config',
    'trace',
    'history',
    'checkers',
    'plan',
    'workloads',
    'backend',
    'trial',
    'reports',
    'replay',
  ],
  replay: [
    ...BASE,
    'config',
    'nemesis',
    'trace',
    'history',
    'checkers',
    'plan',
    'workloads',
    'backend',
    'trial',
    'trial/confirm',
    'reports',
  ],
  'subjects/cluster-config': [
    'campaign/core',
    ...BASE,
    'config',
    'subjects/cluster-config/files',
    'history',
    'nemesis',
    'plan',
    'checkers',
    'workloads',
    'trial',
    'reports',
  ],
  campaign: [
    'subjects',
    'subjects/client',
    'subjects/cluster-config',
    'campaign/core',
    ...BASE,
    'config',
    'nemesis',
    'checkers',
    'workloads',
    'plan',
    'trial',
    'replay',
    'run-store',
    'reports',
    'trial/confirm',
    'backend/kafka/jvm',
    'subjects/process',
    'service/workload',
  ],
  // Subjects use the rest of `replay` for their reports. This part starts the subjects.
  'replay/run': [
    ...BASE,
    'checkers',
    'workloads',
    'reports',
    'plan',
    'trial',
    'replay',
    'run-store',
    'subjects/process',
    'subjects/client',
    'campaign/core',
    'campaign',
  ],
  vitest: [
    'replay/run',
    'subjects',
    'campaign/core',
    ...BASE,
    'config',
    'subjects/process',
    'checkers',
    'workloads',
    'reports',
    'plan',
    'trial',
    'replay',
    'run-store',
    'campaign',
  ],
  cli: [
    'replay/run',
    'subjects',
    'campaign/core',
    ...BASE,
    'config',
    'trace',
    'sim',
    'history',
    'nemesis',
    'checkers',
    'workloads',
    'service',
    'service/databases',
    'init',
    'formats',
    'subjects/client',
    'subjects/cluster-config',
    'subjects/cluster-config/files',
    'subjects/process',
    'service/workload',
    'reports',
    'plan',
    'backend',
    ...REAL_KAFKA,
    'trial',
    'trial/confirm',
    'replay',
    'run-store',
    'campaign',
  ],
  commonjs: ['index', 'vitest'],
  index: [...BASE, 'config', 'history', 'checkers', 'workloads', 'service', 'service/workload', 'trial'],
}

function filesBelow(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true, recursive: true })
    .filter(entry => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map(entry => relative(ROOT, join(entry.parentPath, entry.name)))
    .filter(path => !path.startsWith('reports/runs') && !path.startsWith('src/types/'))
    .sort()
}

const files = ROOMS.flatMap(filesBelow)

/** `src/sim/kernel.ts` -> `sim`; `checkers/x/y.ts` -> `checkers`; `src/index.ts` -> `index`. */
function folderOf(path: string): string {
  // Like the other real servers, it is built on the hosts of databases, which PGlite's code must not know.
  if (path.startsWith('src/service/databases/postgres/real/')) return 'service/databases'
  if (path.startsWith('src/subjects/process/campaign/') || path === 'src/subjects/client/test-library.ts')
    return 'campaign'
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
