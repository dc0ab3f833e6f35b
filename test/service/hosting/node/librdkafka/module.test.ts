/** Finding, building and caching the module of librdkafka, with a tiny client and compilers that only copy their input. */
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { sourcesOf } from '../../../../../src/service/hosting/node/librdkafka/module/sources.ts'
import { compile } from '../../../../../src/service/hosting/node/librdkafka/module/compile.ts'
import { runTrials } from '../../../../../src/api/vitest/index.ts'
import { kafkaTrial } from '../../../../../src/api/vitest/plugin.ts'
import { PACKAGE } from '../../../../../src/base/package-folder.ts'
import { defineService } from '../../../../../src/index.ts'
import { takeLock } from '../../../../../src/service/hosting/node/librdkafka/module/build-lock.ts'
import {
  buildFailureOf,
  buildModules,
} from '../../../../../src/service/hosting/node/librdkafka/module/build-modules.ts'
import { clientsSeenFrom } from '../../../../../src/service/hosting/node/librdkafka/module/installed.ts'
import { COMPILERS } from '../../../../../src/service/hosting/node/librdkafka/module/recipe.ts'
import { runControl } from '../../../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../../../src/trial/users/control-runs.ts'
import { GUARD, LONG } from '../../../../long.ts'

const top = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(top, { recursive: true, force: true }))
beforeEach(() => void vi.stubEnv('XDG_CACHE_HOME', mkdtempSync(join(top, 'cache-'))))
afterEach(() => void vi.unstubAllEnvs())

const BUILD_PROGRAM = join(PACKAGE, 'dist/src/service/hosting/node/librdkafka/module/build-program.js')
const SOURCE = 'node_modules/node-rdkafka/deps/librdkafka/src'
const CLIENT = {
  'node_modules/node-rdkafka/package.json': '{"name":"node-rdkafka","version":"3.6.1","librdkafka":"2.12.0"}',
  'node_modules/node-rdkafka/index.js': "module.exports = require('./librdkafka.js')",
  'node_modules/node-rdkafka/librdkafka.js': "module.exports = require('bindings')('node-librdkafka')",
  [`${SOURCE}/a.c`]: 'int a;\n',
  [`${SOURCE}/b.c`]: 'int b;\n',
}

/** It notes each file in `compiled`, refuses an `#error`, and dies at the file that `dies` names. */
const CLANG = `import { appendFileSync, existsSync, readFileSync } from 'node:fs'
const at = name => new URL('../../../../' + name, import.meta.url)
export async function runClang(args, files, { stderr }) {
  const file = args?.[args.indexOf('-c') + 1]
  if (!file?.startsWith('src/')) return { output: Buffer.from('object') }
  if (existsSync(at('dies')) && readFileSync(at('dies'), 'utf8') === file) process.kill(process.pid, 'SIGKILL')
  appendFileSync(at('compiled'), file + ' ')
  if (!files.src[file.slice(4)].includes('#error')) return { output: Buffer.from('object') }
  stderr(Buffer.from(file + ':1:2: error: no\\n1 error generated.\\n'))
  throw new Error('Exited with status 1')
}`
const WITH_COMPILERS = {
  'node_modules/@yowasp/clang/package.json': JSON.stringify({ type: 'module', version: COMPILERS['@yowasp/clang'] }),
  'node_modules/@yowasp/clang/gen/bundle.js': CLANG,
  'node_modules/binaryen/package.json': JSON.stringify({ version: COMPILERS.binaryen }),
  'node_modules/binaryen/bin/wasm-opt': '',
}

function project(files: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempSync(join(top, 'project-'))
  for (const [path, text] of Object.entries({ ...CLIENT, ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return { folder, client: clientsSeenFrom(folder)[0]!, compiled: () => readFileSync(join(folder, 'compiled'), 'utf8') }
}

function setAge(path: string, seconds: number): void {
  const time = Date.now() / 1_000 - seconds
  utimesSync(path, time, time)
}

describe('the version of a module', () => {
  const versionWith = (files: Readonly<Record<string, string>>): string => project(files).client.moduleVersion

  it('follows the C source, and neither its folder, its line ends nor the files of a native build', () => {
    const version = versionWith({})
    expect(version).toMatch(/^2\.12\.0-[\da-f]{12}$/)
    expect(versionWith({ [`${SOURCE}/a.c`]: 'int a;\r\n', [`${SOURCE}/a.o`]: 'native' })).toBe(version)
    expect(versionWith({ [`${SOURCE}/a.c`]: 'long a;\n' })).not.toBe(version)
  })
})

describe('the build', () => {
  it('does not begin with another version of a compiler', async () => {
    const { client } = project({ ...WITH_COMPILERS, 'node_modules/binaryen/package.json': '{"version":"1.0.0"}' })
    await buildModules([client])
    expect(existsSync(client.moduleFile)).toBe(false)
  })

  it('compiles each file once for two processes', LONG, async () => {
    const { client, compiled } = project(WITH_COMPILERS)
    await Promise.all([buildModules([client]), buildModules([client])])
    expect([existsSync(client.moduleFile), compiled()]).toEqual([true, 'src/a.c src/b.c '])
  })

  it('goes on where a killed build has stopped', LONG, async () => {
    const { folder, client, compiled } = project({ ...WITH_COMPILERS, dies: 'src/b.c' })
    await buildModules([client])
    expect(buildFailureOf(client)).toContain('has failed: its process has ended with SIGKILL')
    expect(existsSync(client.moduleFile)).toBe(false)
    rmSync(join(folder, 'dies'))
    setAge(`${client.moduleFile}.lock`, 20)
    spawnSync(process.execPath, [BUILD_PROGRAM, client.folder])
    expect([existsSync(client.moduleFile), compiled()]).toEqual([true, 'src/a.c src/b.c '])
  })

  it('compiles a damaged object file again, and no other', LONG, async () => {
    const { client, compiled } = project(WITH_COMPILERS)
    const objects = mkdtempSync(join(top, 'objects-'))
    const target = join(objects, 'module.wasm')
    const build = { sources: sourcesOf(client.folder), compilers: client.compilers()!, objects, target, progress() {} }
    await compile(build)
    const before = compiled()
    const damaged = join(
      objects,
      readdirSync(objects).find(name => name.endsWith('.o'))!,
    )
    writeFileSync(damaged, 'obj\0\0\0')
    await compile(build)
    expect(readFileSync(damaged, 'utf8')).toBe('object')
    expect(compiled().slice(before.length)).toMatch(/^(?:src\/[ab]\.c )?$/)
  })
})

describe('the lock of a build', () => {
  const newLock = (): string => join(mkdtempSync(join(top, 'lock-')), 'lock')

  it.each([
    ['is empty', '', -20],
    ['has the id of a live process', String(process.ppid), -20],
    ['is from the future', '', 3_600],
  ])('is taken over at once if nobody renews it, and it %s', async (_, content, seconds) => {
    const path = newLock()
    writeFileSync(path, content)
    setAge(path, -seconds)
    const lock = await takeLock(path, () => expect.unreachable('it waits'))
    await lock.release()
    expect(existsSync(path)).toBe(false)
  })

  it('is renewed while its owner blocks the thread, and keeps another build waiting', LONG, async () => {
    const path = newLock()
    const first = await takeLock(path, () => {})
    setAge(path, 60)
    const old = statSync(path).mtimeMs
    const never = new Int32Array(new SharedArrayBuffer(4))
    for (let looks = 0; looks < 600 && statSync(path).mtimeMs === old; looks++) Atomics.wait(never, 0, 0, 50)
    const onWait = vi.fn(() => void first.release())
    await (await takeLock(path, onWait)).release()
    expect(onWait).toHaveBeenCalledOnce()
  })
})

describe('a program without its module', LONG, () => {
  const UNCOMPILABLE = { ...WITH_COMPILERS, [`${SOURCE}/b.c`]: '#error no' }
  const USE = 'try { new Kafka.Producer({}) } catch {}'

  async function outcome(use: string, files: Readonly<Record<string, string>> = {}): Promise<string> {
    const code = `const Kafka = require('node-rdkafka')\nmodule.exports = () => () => { ${use}; return 0 }`
    const { folder } = project({ ...files, 'main.cjs': code })
    const workload = defineService({
      name: 'counter',
      entry: join(folder, 'main.cjs'),
      generator: fc.constant({ f: 'read' }),
      checkers: [{ name: 'linearizable', model: 'counter' }],
    })
    const run = runTrials({ workload, seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out: join(folder, 'runs') })
    return run.then(({ valid }) => `${valid} valid`, String)
  }

  it('passes if it only imports its client', async () => {
    expect(await outcome('Kafka.features()')).toBe('1 valid')
  })

  it('is unknown, with the command that installs them, even if it catches the error', GUARD, async () => {
    const text = await outcome(USE)
    expect(text).toContain('unknown')
    expect(text.replace(/\s+/g, ' ')).toContain('npm install --save-dev --save-exact @yowasp/clang@')
  })

  it('starts in Vitest and passes after a failed build, if it only imports its client', async () => {
    await kafkaTrial().configResolved({ root: project(UNCOMPILABLE).folder })
    expect(await outcome('Kafka.features()', UNCOMPILABLE)).toBe('1 valid')
  })

  it('is unknown with the first error of a source that does not compile, and the way out', async () => {
    expect((await outcome(USE, UNCOMPILABLE)).replace(/\s+/g, ' ')).toContain(
      'node-rdkafka 3.6.1 does not compile to WebAssembly (src/b.c:1:2: error: no): run the service as a `command`',
    )
  })

  it('gets it built by a run without checkers too, which is the first run of `trial init`', async () => {
    const { folder, compiled } = project({ ...WITH_COMPILERS, 'main.cjs': "require('node-rdkafka')" })
    const workload = defineService({ name: 'a', entry: join(folder, 'main.cjs'), feeds: [{ name: 'orders' }] })
    await runControl(baselinePlan(workload, 1), workload).catch(() => {})
    expect(compiled()).toContain('src/a.c')
  })

  it('is unknown with the path of a damaged module', async () => {
    // These compilers write no WebAssembly.
    expect((await outcome(USE, WITH_COMPILERS)).replace(/\s+/g, ' ')).toMatch(/\.wasm cannot be loaded .*: delete it/)
  })
})
