/**
 * Tests that a service sees the same machine everywhere. observer/seen.json is the reference for every version of Node.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { defineService } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { ModuleResolver } from '../../../../src/service/hosting/node/modules/module-resolver.ts'
import { Mounts } from '../../../../src/service/hosting/node/mounts.ts'
import { forgetProcesses } from '../../../../src/service/hosting/node/thread.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import type { RunOptions } from '../../../../src/trial/running-trial.ts'
import { userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import { LONG } from '../../../long.ts'
import { output, type TrialOptions } from './programs.ts'

const OBSERVER = join(import.meta.dirname, 'observer')
const SEEN = JSON.parse(readFileSync(join(OBSERVER, 'seen.json'), 'utf8')) as Record<string, unknown[]>
const STORES_ALL = `import { observe } from './observe.mjs'
console.log(JSON.stringify(await observe()))`

function clone(...below: readonly string[]): string {
  const folder = join(mkdtempSync(join(tmpdir(), 'kafka-trial-clone-')), ...below)
  cpSync(OBSERVER, folder, { recursive: true })
  mkdirSync(join(folder, '.git'))
  return folder
}

async function seenIn(project: string, options?: TrialOptions): Promise<unknown> {
  const environment = { CERTIFICATE: join(project, 'certs', 'ca.pem') }
  const lines = await output(STORES_ALL, { project, environment, ...options })
  expect(lines).toHaveLength(1)
  return JSON.parse(lines[0]!)
}

it('shows the same machine in two folders, traced or not, and on every version of Node', async () => {
  const seen = await seenIn(clone())
  expect(seen).toEqual(SEEN)
  expect(await seenIn(clone('two words', 'deep'))).toEqual(seen)
  expect(await seenIn(clone(), { simulation: { trace: new ColumnarTrace() } })).toEqual(seen)
})

it('shows the same stacks after a compiler has wrapped their formatter, as Babel does between two trials', async () => {
  await output('', { project: clone() })
  forgetProcesses()
  const { prepareStackTrace } = Error
  onTestFinished(() => {
    forgetProcesses()
    Error.prepareStackTrace = prepareStackTrace
  })
  Error.prepareStackTrace = (error, calls) => prepareStackTrace(error, calls)
  expect(await seenIn(clone())).toEqual(SEEN)
})

it('lets a service store all that it observes, with the same digests in two folders, traced or not', LONG, async () => {
  async function storedIn(project: string, options?: RunOptions) {
    symlinkSync(join(PACKAGE, 'node_modules'), join(project, 'node_modules'))
    const stored = new Set<string>()
    const workload = defineService({
      name: 'observer',
      entry: join(project, 'store.mjs'),
      cwd: project,
      instances: 1,
      records: [3, 3],
      feeds: [{ name: 'in', value: id => ({ id }) }],
      writes: [{ name: 'out' }],
      // Its frames depend on the place of the record in a batch. The digests still cover it.
      sinks: { 'topic out': { ignore: ['headers.stack'] } },
      check(trial) {
        for (const { headers } of Object.values(trial.log).flat()) if (headers?.['seen']) stored.add(headers['seen'])
        return []
      },
    })
    const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
    const { verdict, digests } = await runTrial(plan, workload, options)
    return { verdict, digests, stored: [...stored].map(one => JSON.parse(one) as object) }
  }
  const first = await storedIn(clone())
  // These name the program, its host and its packages, which the test above lacks.
  const host = expect.stringMatching(/^client-\d$/)
  const variables = {
    NODE_ENV: 'production',
    HOSTNAME: host,
    KAFKA_BROKERS: expect.stringMatching(/^broker-1:9092/),
  }
  const root = ['app', 'data', 'dev', 'etc', 'home', 'mnt', 'run', 'tmp', 'var']
  const own = {
    process: SEEN['process']!.with(1, ['/usr/local/bin/node', '/app/store.mjs']).with(-1, variables),
    os: SEEN['os']!.with(2, host),
    folders: SEEN['folders']!.with(0, root).with(-1, root),
  }
  expect([first.verdict, first.stored]).toEqual(['valid', [{ ...SEEN, ...own }]])
  expect(await storedIn(clone('two words', 'deep'), { trace: new ColumnarTrace() })).toEqual(first)
})

it("leads from a stack and a message to the user's file", async () => {
  const project = clone()
  const lines = await output("console.log(new Error('here').stack)", { project })
  expect(lines[1]).toBe('    at /app/alone.cjs:2:13')
  const file = join(new Mounts(project).onHost('/app')!, 'alone.cjs')
  expect(userPlace(lines.join('\n'))).toEqual({ path: file, line: '2', column: '13' })
  expect(new Mounts(project).withHostPaths('GET /app/orders failed in /app/alone.cjs:2')).toBe(
    `GET /app/orders failed in ${file}:2`,
  )
})

it('mounts a linked package, but nothing beside it', async () => {
  const project = clone()
  symlinkSync(join(PACKAGE, 'node_modules'), join(project, 'node_modules'))
  const program = `const file = require.resolve('ms'), fs = require('fs')
print(file, fs.existsSync(file), require(file)('1s'), fs.readdirSync('/mnt/1'))`
  expect(await output(program, { project })).toEqual(['/mnt/1/node_modules/ms/index.js true 1000 ["node_modules"]'])
})

it("does not mount the folder of a linked file, which may be the user's home", async () => {
  const project = clone()
  symlinkSync(join(clone(), 'common.cjs'), join(project, 'linked'))
  const program = "const fs = require('fs'); print(fs.realpathSync('linked'), fs.existsSync('/mnt'))"
  expect(await output(program, { project })).toEqual(['/app/linked false'])
})

it('ends the project at its clone, whatever lies above it', () => {
  const project = clone('service')
  writeFileSync(join(project, '..', 'package.json'), '{}')
  expect(new Mounts(project).seen(join(project, 'main.js'))).toBe('/app/main.js')
})

it("leaves a service's own paths and variables alone in a clone with a short path", () => {
  // Every host of these tests has this folder, with `bin` in it.
  const mounts = new Mounts('/usr')
  const own = ['/usr', '/usr/', '/usr/state.db', '--base=/usr/orders', 'http://usr/bin']
  expect(own.map(mounts.given)).toEqual(own)
  expect(['/usr/state.db', '/usr/bin'].map(path => mounts.resolve('/app', path))).toEqual(['/usr/state.db', '/usr/bin'])
  expect(['/usr/bin', 'file:///usr/bin?a'].map(mounts.given)).toEqual(['/app/bin', 'file:///app/bin?a'])
})

it.each([
  ['require', 'MODULE_NOT_FOUND'],
  ['import', 'ERR_MODULE_NOT_FOUND'],
] as const)('lets %s find no module by a name in another case', (kind, code) => {
  const project = clone()
  const resolver = new ModuleResolver()
  // This is what the resolver finds on Windows and macOS.
  vi.spyOn(resolver as unknown as { find(): string }, 'find').mockReturnValue(join(project, 'Common.cjs'))
  expect(() => resolver.resolve('./Common.cjs', join(project, 'store.mjs'), kind)).toThrow(
    expect.objectContaining({ code }),
  )
})
