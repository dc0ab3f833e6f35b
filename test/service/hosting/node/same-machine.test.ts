/**
 * Tests that a service sees the same machine everywhere. observer/seen.json is the reference for every version of Node,
 * and for the check `windows`.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { Mounts } from '../../../../src/service/hosting/node/mounts.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import { output, type TrialOptions } from './programs.ts'

const OBSERVER = join(import.meta.dirname, 'observer')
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
  expect(seen).toEqual(JSON.parse(readFileSync(join(OBSERVER, 'seen.json'), 'utf8')))
  expect(await seenIn(clone('two words', 'deep'), { coverage: undefined })).toEqual(seen)
  expect(await seenIn(clone(), { simulation: { trace: new ColumnarTrace() } })).toEqual(seen)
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

it('ends the project at its clone, whatever lies above it', () => {
  const project = clone('service')
  writeFileSync(join(project, '..', 'package.json'), '{}')
  expect(new Mounts(project).seen(join(project, 'main.js'))).toBe('/app/main.js')
})
