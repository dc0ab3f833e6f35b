/** Several programs as real processes: their databases, their injection points, and the one that a report names. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { InjectionPoint } from '../../src/config/injection-point.ts'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { DatabaseNames } from '../../src/trial/process/database-names.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { withBaselineNames } from '../../src/stored/migrations/point-names.ts'
import { Masks } from '../../src/service/hosting/secrets/masks.ts'
import { withGeneratedIds } from '../../src/service/hosting/requests/generated-ids.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const [ORDER, PAYMENT] = ['a', 'b'].map(sign => `${sign.repeat(8)}-0000-4000-8000-${sign.repeat(12)}`)

afterAll(removeFolders)

function login(database: string): Uint8Array {
  const bytes = Buffer.from(`\0\0\0\0\0\x03\0\0user\0app\0database\0${database}\0\0`)
  bytes.writeInt32BE(bytes.length)
  return bytes
}

describe('several programs', () => {
  it.each<Partial<ServiceOptions>>([
    { database: 'orders', postgres: true },
    { database: 'a/b' },
    { database: { name: 'orders', migrations: 'create table a ()' } },
  ])('cannot have %j', fields => {
    const define = () => defineService({ name: 'shop', command: ['true'], ...fields })
    expect(define).toThrow(expect.objectContaining({ code: 'config', message: expect.stringContaining('database') }))
  })

  it('are noticed when they name different databases', () => {
    const names = new DatabaseNames()
    names.read('orders', login('shop'))
    names.read('payments', login('shop'))
    expect(names.problem).toBeUndefined()
    names.read('payments', login('ledger'))
    expect(names.problem).toContain('ledger')
  })

  it.each([
    ['OffsetCommit', 'OffsetCommit'],
    ['POST /hooks/DUMMY2', 'POST /hooks/[HOOK]'],
  ])('keep the injection point %s of a released token', (released, current) => {
    const points = ['payments', 'shipping'].map((program): InjectionPoint => ({
      name: `before ${current} in ${program}`,
      kind: 'commit',
      protocol: 'kafka',
      program,
    }))
    const secrets = { masks: new Masks([['HOOK', 'DUMMY2']]), settings: [] }
    expect(withBaselineNames([[{ fault: 'kill', point: `before ${released} #2` }]], points, secrets)).toEqual([
      [{ fault: 'kill', point: `before ${current} in shipping` }],
    ])
  })

  it('hand a request on from one UUID to the next', () => {
    const traces = [
      { sink: 'table orders', text: `1000001 ${ORDER}` },
      { sink: 'table payments', text: `${PAYMENT} ${ORDER}` },
      { sink: 'table parcels', text: PAYMENT! },
    ]
    const followed = (isSystem: boolean) =>
      withGeneratedIds(traces, new Set([1_000_001]), isSystem).map(({ text }) => text.includes('1000001'))
    expect([followed(false), followed(true)]).toEqual([
      [true, false, false],
      [true, true, true],
    ])
  })

  it('follow a request whose UUID is also in a call for several requests', () => {
    const traces = [
      { sink: 'table orders', text: `1000001 ${ORDER}` },
      { sink: 'POST https://audit.example/bulk', text: `1000001 ${ORDER} 1000002` },
      { sink: 'table payments', text: ORDER! },
    ]
    expect(withGeneratedIds(traces, new Set([1_000_001, 1_000_002]), true).at(-1)!.text).toContain('1000001')
  })
})

describe.skipIf(process.platform !== 'linux')('a system of real processes', LONG, () => {
  it('fails in the program that has lost a request, which it knows only by a UUID', async () => {
    const folder = emptyFolder()
    const program = (env: object) => ({ command: [process.execPath, at('programs/real-shop.cjs')], env, instances: 1 })
    const definition = {
      name: 'front',
      ...program({ ROLE: 'front' }),
      services: {
        middle: program({ ROLE: 'middle', EARLY: '1', BACK_URL: 'http://back:8080' }),
        back: program({ ROLE: 'back', PARTNER_URL: 'http://partner.example' }),
      },
      isolate: true,
      requests: [{ path: '/orders' }],
      writes: [{ name: 'placed' }, { name: 'paid' }],
      sinks: {},
    }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify(definition)})] }`,
    )
    const experiments = [[{ fault: 'kill', point: 'before POST /ask in middle' } as const]]
    const token = experimentToken({ workload: 'front', anomaly: 'never-handled', instances: 1, experiments })
    const { code, stdout, stderr } = await trial(folder, 'replay', token, '--config', 'trial.config.mjs')
    expect(code, stdout + stderr).toBe(1)
    expect(stdout + stderr).toMatch(/^ {2}program middle /m)
    expect(stderr).not.toContain('is not reached')
  })

  it(
    'examples/saga: with the config of init, a kill shows the mistake in payments, and the fix passes',
    { timeout: 900_000 },
    async () => {
      const folder = emptyFolder()
      cpSync(at('../../examples/saga'), folder, {
        recursive: true,
        filter: path => !/\.venv|node_modules|trial\.config/.test(path),
      })
      mkdirSync(join(folder, 'node_modules'))
      for (const name of ['kafkajs', 'pg'])
        symlinkSync(at(`../../node_modules/${name}`), join(folder, 'node_modules', name))
      const install = 'python3 -m venv .venv && .venv/bin/pip install --quiet -r requirements.txt'
      expect(spawnSync('sh', ['-c', install], { cwd: join(folder, 'payments') }).status).toBe(0)
      const init = await trial(folder, 'init', '--request', 'POST /orders=order.json')
      expect(init.code, init.stdout + init.stderr).toBe(0)

      // A scenario would run five more times to confirm the failure.
      const experiments = [[{ fault: 'kill', point: 'before Produce order-paid in payments' } as const]]
      const token = experimentToken({ workload: 'orders', anomaly: 'never-handled', instances: 1, experiments })
      const failing = await trial(folder, 'replay', token, '--no-report')
      expect(failing.code, failing.stderr).toBe(1)
      expect(failing.stdout + failing.stderr).toMatch(/never-handled[^]*table payments[^]*but\s+not\s+in/)

      const config = join(folder, 'trial.config.ts')
      writeFileSync(config, readFileSync(config, 'utf8').replace('skip-when-paid', ''))
      const fixed = await trial(folder, 'replay', token, '--no-report')
      expect(fixed.code, fixed.stderr).toBe(0)
    },
  )
})
