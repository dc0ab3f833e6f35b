/** Tests that a pass of real processes leaves out no work in files or Redis keys. */
// @module-tag long
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
import { installed, program, proposedIn } from '../../../init/projects.ts'
import { GUARD } from '../../../long.ts'

afterAll(removeFolders)

const MAIN = readFileSync(new URL('../../programs/side-work.cjs', import.meta.url), 'utf8')
const TOKEN = 'DUMMYtoken0'
const choiceFor = (sink: string): string => `'${sink}': {} or '${sink}': { role: 'bookkeeping' }`

async function redeliver(USES: string, more: object = {}) {
  const service = { name: 'shop', command: ['node', 'main.cjs'], env: { USES }, instances: 1, ...more }
  const cwd = installed({
    'main.cjs': `process.loadEnvFile()\n${MAIN}`,
    'audit.log': 'Jane has paid\n',
    '.env': `API_TOKEN=${TOKEN}\n`,
    'trial.config.ts': `import { defineService } from 'kafka-trial'
      const feeds = [{ name: 'orders', partitions: 1 }]
      export default { workloads: [defineService({ ...${JSON.stringify(service)}, feeds })] }`,
  })
  symlinkSync(join(PACKAGE, 'node_modules/ioredis'), join(cwd, 'node_modules/ioredis'))
  const { code, stdout, stderr } = await trial(cwd, 'run', '--jobs', '1', '--scenario', 'kill before OffsetCommit')
  return { cwd, code, output: (stdout + stderr).replace(/\s+/g, ' ') }
}

it('a ledger and a counter that a redelivery writes again leave the trial unknown, unlike a cache', GUARD, async () => {
  const { cwd, code, output } = await redeliver('ledger points cache', { redis: true })
  expect(output).toContain(choiceFor('key points:*'))
  expect(output).toContain(choiceFor('file ledger.csv'))
  expect(output).not.toContain('key customer')
  expect([code, existsSync(join(cwd, 'ledger.csv'))]).toEqual([2, false])
})

it('a listed file fails, also in the replay of its recording, which has no secret', GUARD, async () => {
  const { cwd, code, output } = await redeliver('audit', { sinks: { 'file audit.log': {} } })
  expect([code, output]).toEqual([1, expect.stringMatching(/handled-twice.*file audit\.log/)])
  const replay = await trial(cwd, 'replay', /reports\/\S+?(?=\/report\.html)/.exec(output)![0])
  expect([replay.code, replay.stdout]).toEqual([1, expect.stringContaining('handled-twice')])
  const stored = filesIn(join(cwd, 'reports')).map(file => {
    const bytes = readFileSync(join(cwd, 'reports', file))
    return String(file.endsWith('.gz') ? gunzipSync(bytes) : bytes)
  })
  const files = stored.flatMap(text => [...text.matchAll(/"base64": ?"([^"]*)"/g)].map(match => atob(match[1]!)))
  expect(files[0]).toContain('1000001 as [API_TOKEN]')
  expect([output, ...stored, ...files].join()).not.toContain(TOKEN)
  expect(files.join()).not.toContain('Jane')
})

it('a total and binary state without ids leave the trial unknown', GUARD, async () => {
  const { code, output } = await redeliver('total journal compiles starts')
  expect(output).toContain(choiceFor('file total'))
  expect(output).toContain("add to `sinks`: 'file journal.db': { role: 'bookkeeping' }")
  expect(output).not.toMatch(/'file starts\.log'|handler\.bin/)
  expect(code).toBe(2)
})

it('a total without ids fails as a result', GUARD, async () => {
  const { code, output } = await redeliver('total', { sinks: { 'file total': {} } })
  expect([code, output]).toEqual([1, expect.stringMatching(/FAIL .*file total/)])
  expect(output).not.toContain('wrote to PUT')
})

it('a file for each record passes, beside a declared log and state, a log of starts and a cache', async () => {
  const sinks = { 'file audit.log': { role: 'bookkeeping' }, 'file journal.db': { role: 'bookkeeping' } }
  const { code, output } = await redeliver('receipts audit starts journal compiles', { sinks })
  expect([code, output]).toEqual([0, expect.stringMatching(/values of .*file receipt-\*\.txt/)])
  expect(output).toContain('values of file starts.log (not compared)')
  expect(output).not.toContain('handler.bin')
})

it('a service that writes only files gets no fault, and so does not pass', GUARD, async () => {
  const { code, output } = await redeliver('offline ledger', { sinks: { 'file ledger.csv': {} } })
  expect(code, output).toBe(2)
})

it('a pass without isolation says that files were not compared', async () => {
  const { code, output } = await redeliver('ledger', { isolate: false })
  expect([code, output]).toEqual([0, expect.stringMatching(/not tested.*files outside {disk} \(not compared/)])
})

it('`trial init` proposes the role of a log with ids, and of binary state', async () => {
  const main = program({
    brokers: "process.env.KAFKA_BROKERS.split(',')",
    handler: `await fetch('http://labels.example/labels', { method: 'PUT', body: message.value })
      require('node:fs').appendFileSync('app.log', Date.now() + ' ' + message.value + '\\n')
      require('node:fs').appendFileSync('state.db', Buffer.alloc(4))`,
  })
  const cwd = installed({ 'main.js': main, 'parcel.json': '{ "id": "p-17" }' })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=parcel.json', '--', 'node', 'main.js')
  expect(code, stdout + stderr).toBe(2)
  expect(proposedIn(cwd)).toEqual(
    ['app.log', 'state.db'].map(name => expect.stringContaining(`'file ${name}': { role: 'bookkeeping' }`)),
  )
})
