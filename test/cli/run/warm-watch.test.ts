/** Tests that `trial run --watch` keeps its process after edits of a service, and never runs stale code. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { type Aspect, stateOf } from '../../../src/campaign/subjects/simulation/executors/file-uses.ts'
import { WatchedFiles } from '../../../src/cli/watch/watched-files.ts'
import { LONG } from '../../long.ts'
import { COMPILER_FLAGS } from '../../setup/v8-flags.ts'
import { folderWith, type ProjectFiles } from '../project-folder.ts'
import { MAIN, removeFolders } from '../run-cli.ts'

afterAll(removeFolders)

const migration = (value: string): string => `new (require('node:sqlite').DatabaseSync)('app.db')
  .exec("create table t (v); insert into t values ('${value}')")`
const tsconfig = (target: string): string => JSON.stringify({ compilerOptions: { paths: { alias: [target] } } })

/** The service ends at once, with all of its inputs in the error. */
const PROJECT = {
  'package.json': '{"type":"module"}',
  'tsconfig.json': tsconfig('./src/p1.ts'),
  'trial.config.ts': `import { writeSync } from 'node:fs'
    import { defineService } from 'kafka-trial'
    const { shared } = await import('./src/' + 'shared.js')
    process.loadEnvFile()
    writeSync(1, 'pid ' + process.pid + '\\n')
    export default { workloads: [defineService({
      name: 'app', entry: './src/main.ts', instances: 1, feeds: [{ name: 'in' }], records: [1, 1],
      env: { GIVEN: shared + ' ' + process.env.LEVEL }, sqlite: { file: 'app.db', migrations: ['./migrate.cjs', './sql'] },
    })] }`,
  '.env': 'LEVEL=e1',
  'migrate.cjs': migration('m1'),
  'sql/1.sql': 'select 1',
  'src/shared.js': "export const shared = 's1'",
  'src/p1.ts': "export default 'p1'",
  'src/p2.ts': "export default 'p2'",
  'src/kind.ts': "export const enum Kind { A = 'k1' }",
  'src/lib/index.ts': "export default 'l1'",
  'node_modules/installed/index.js': "module.exports = 'i1'",
  'src/main.ts': `import { DatabaseSync } from 'node:sqlite'
    import aliased from 'alias'
    import installed from 'installed'
    import { Kind } from './kind'
    import lib from './lib'
    import './shared.js'
    const { v } = new DatabaseSync('app.db').prepare('select v from t').get()
    throw new Error('<' + [aliased, installed, Kind.A, lib, v, process.env.GIVEN].join(' ') + '>')`,
}

/** Each of these edits starts a new process. The text is what the service has seen afterwards. */
const COLD_EDITS: readonly (readonly [ProjectFiles, string])[] = [
  [{ 'src/shared.js': "export const shared = 's2'" }, 'p1 i1 k2 l1 m2 s2 e1'],
  [{ 'sql/2.sql': "update t set v = 'm3'" }, 'p1 i1 k2 l1 m3 s2 e1'],
  [{ '.env': 'LEVEL=e2' }, 'p1 i1 k2 l1 m3 s2 e2'],
  [{ 'tsconfig.json': tsconfig('./src/p2.ts') }, 'p2 i1 k2 l1 m3 s2 e2'],
  [
    { 'node_modules/installed/index.js': "module.exports = 'i2'", 'src/main.ts': PROJECT['src/main.ts'] },
    'p2 i2 k2 l1 m3 s2 e2',
  ],
]

it('sees every edit, and restarts only where it must', LONG, async () => {
  const cwd = folderWith(PROJECT)
  const flags =
    '--watch --progress none --seeds 1 --faults none --brokers 1 --sim-time 1s --reporter jsonl=out.jsonl'.split(' ')
  const child = spawn(process.execPath, [...COMPILER_FLAGS, MAIN, 'run', '--seed', '1', ...flags], {
    cwd,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void child.kill())
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  let pid = 0
  const after = async (files: ProjectFiles) => {
    const before = pid
    folderWith(files, cwd)
    for (let line = ''; !line.startsWith('waiting for'); line = (await lines.next()).value as string)
      pid = Number(/^pid \D*(\d+)/.exec(line)?.[1] ?? pid)
    const { reason } = JSON.parse(readFileSync(join(cwd, 'out.jsonl'), 'utf8').split('\n')[0]!) as { reason: string }
    return [pid === before ? 'warm' : 'cold', /<(.*?)>/.exec(reason)?.[1] ?? reason]
  }
  expect(await after({})).toEqual(['cold', 'p1 i1 k1 l1 m1 s1 e1'])
  expect(await after({ 'src/kind.ts': "export const enum Kind { A = 'k2' }" })).toEqual([
    'warm',
    'p1 i1 k2 l1 m1 s1 e1',
  ])
  expect(await after({ 'src/lib.ts': "export default 'l2'" })).toEqual(['warm', 'p1 i1 k2 l2 m1 s1 e1'])
  rmSync(join(cwd, 'src/lib.ts'))
  expect(await after({})).toEqual(['warm', 'p1 i1 k2 l1 m1 s1 e1'])
  expect(await after({ 'migrate.cjs': migration('m2') })).toEqual(['warm', 'p1 i1 k2 l1 m2 s1 e1'])
  for (const [files, seen] of COLD_EDITS) expect(await after(files)).toEqual(['cold', seen])
  child.kill('SIGINT')
  expect(await once(child, 'exit')).toEqual([130, null])
  expect(() => process.kill(pid, 0)).toThrow('ESRCH')
})

it('ignores the output of a run, swap files, and sources that a build step has written again', () => {
  const folder = folderWith({ 'corpus.json': '1', 'generated.py': 'same', 'app.py': 'old' })
  const files = new WatchedFiles(folder)
  const reads = { '.': 'entries', 'corpus.json': 'content', 'generated.py': 'checksum', 'app.py': 'checksum' } as const
  for (const [name, aspect] of Object.entries<Aspect>(reads)) {
    const path = join(folder, name)
    files.add({ path, aspect, state: stateOf(path, aspect), isRetained: false })
  }
  for (const name of ['corpus.json', 'reports/runs']) files.add({ written: join(folder, name) })
  folderWith({ 'corpus.json': '22', 'reports/runs/a': '', '.app.py.swp': '', 'generated.py': 'same' }, folder)
  expect(files.peek()).toEqual([])
  folderWith({ 'app.py': 'newer', '.env': '' }, folder)
  expect(files.take()).toMatchObject(['.env', 'app.py'].map(name => ({ path: join(folder, name), needsRestart: true })))
  expect(files.peek()).toEqual([])
})
