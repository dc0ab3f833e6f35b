/** What `--redis` decides without a server: addresses, credentials, stored flags, and the fingerprint of a project. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { differenceOf } from '../../../src/campaign/fleet/fingerprint.ts'
import { parseRedisUrl, serverProblem } from '../../../src/campaign/fleet/redis.ts'
import { fingerprintOf } from '../../../src/cli/fleet/project-fingerprint.ts'
import { sharedFlags } from '../../../src/cli/fleet/stored-flags.ts'
import { withoutCredentials } from '../../../src/cli/redis-credentials.ts'
import type { Workload } from '../../../workloads/contract.ts'

it('takes credentials from the URL or the environment, and shows none', () => {
  expect(parseRedisUrl('rediss://me:p%40ss@queue.invalid:1/2', { TRIAL_REDIS_PASSWORD: 'other' })).toEqual({
    shown: 'rediss://queue.invalid:1/2',
    options: {
      host: 'queue.invalid',
      port: 1,
      db: 2,
      username: 'me',
      password: 'p@ss',
      tls: { servername: 'queue.invalid' },
    },
  })
  expect(parseRedisUrl('redis://[::1]', { TRIAL_REDIS_PASSWORD: 'p' }).options).toMatchObject({
    host: '::1',
    password: 'p',
  })
  expect(withoutCredentials("unknown option '--x=redis://:a@b@host'")).toBe("unknown option '--x=redis://***@host'")
})

it.each([
  '',
  'host:6379',
  'http://:secret@host',
  'redis://:12/secret@host',
  'redis://:secret%@host',
  'redis://host?password=secret',
])('refuses the address %j without repeating it', url =>
  expect(() => parseRedisUrl(url, {})).toThrow(
    expect.objectContaining({ code: 'usage', message: expect.not.stringContaining('secret') }),
  ),
)

it('accepts only a single server that evicts nothing', () => {
  const info = 'redis_version:7.0.15\r\nmaxmemory_policy:noeviction\r\ncluster_enabled:0\r\n'
  expect(serverProblem(info)).toBeUndefined()
  const changes = [
    ['noeviction', 'allkeys-lru'],
    ['maxmemory_policy', 'other'],
    ['7.0', '6.0'],
    ['enabled:0', 'enabled:1'],
  ] as const
  for (const [from, to] of changes) expect(serverProblem(info.replace(from, to)), to).toBeDefined()
})

it('keeps no flag in Redis that names a file or a server', () => {
  const flags = {
    seed: 'a',
    seeds: '1',
    search: 'random',
    shrinkBudget: '1',
    unknown: 'fail',
    report: false,
    trace: 'off',
  }
  expect(sharedFlags({ ...flags, config: 'x.js', reporter: ['json=x'], saveCorpus: 'x', redis: 'x' })).toEqual(flags)
  expect(() => sharedFlags({ ...flags, defect: 'one' })).toThrow(/^defect /)
})

const top = realpathSync(mkdtempSync(join(tmpdir(), 'fingerprint-')))
afterAll(() => rmSync(top, { recursive: true }))

const FILES = {
  'trial.config.ts': "import './feeds.ts'\n",
  'feeds.ts': '',
  'src/main.ts': "import 'client'\nimport '../shared/ids.js'\n",
  'src/handlers/order.ts': '',
  'shared/ids.ts': '',
  'db/1.sql': '',
  'node_modules/client/package.json': '{"version":"1.0.0","dependencies":{"codec":"*"}}',
  'node_modules/codec/package.json': '{"version":"1.0.0"}',
}

function fingerprint(changed: Record<string, string>, env = {}) {
  const folder = mkdtempSync(join(top, 'project-'))
  for (const [path, text] of Object.entries({ ...FILES, ...changed })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const serviceDefinition = { entry: join(folder, 'src/main.ts'), postgres: { migrations: './db' }, env }
  const service = { kind: 'service', name: 'billing', serviceDefinition, userCode: { folder } } as unknown as Workload
  return fingerprintOf(join(folder, 'trial.config.ts'), [service])
}

it('gives a project the same fingerprint in another folder, with other line ends, results and tests', () => {
  const other = { 'src/main.ts': FILES['src/main.ts'].replaceAll('\n', '\r\n'), 'result.json': '', 'src/a.test.ts': '' }
  expect(fingerprint(other)).toEqual(fingerprint({}))
})

it('has no file of this package in the fingerprint of a project that links to it', () => {
  const folder = mkdtempSync(join(top, 'linked-'))
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(PACKAGE, join(folder, 'node_modules/kafka-trial'))
  writeFileSync(join(folder, 'trial.config.ts'), "import 'kafka-trial'\nimport 'kafka-trial/vitest'\n")
  expect(Object.keys(fingerprintOf(join(folder, 'trial.config.ts'), []).parts)).toEqual(['trial.config.ts'])
})

it.each([
  ...['feeds.ts', 'src/handlers/order.ts', 'shared/ids.ts', 'db/1.sql', '.env'].map(
    path => [path, { [path]: 'x' }, {}] as const,
  ),
  ['the package codec', { 'node_modules/codec/package.json': '{"version":"1.0.1"}' }, {}] as const,
  ['the definition of billing', {}, { MODE: 'fast' }] as const,
])('names %s when it differs', (name, changed, env) => {
  expect(differenceOf(fingerprint({}), fingerprint(changed, env), 'it')).toContain(`: ${name} `)
})
