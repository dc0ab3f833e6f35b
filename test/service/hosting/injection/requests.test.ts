/** A real process that takes HTTP requests. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import type { Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'

const COMMAND = [process.execPath, fileURLToPath(new URL('../../programs/real-bookings.cjs', import.meta.url))]
const CONFIG = ['--config', 'trial.config.mjs']

afterAll(removeFolders)

async function run(fields: string, ...flags: readonly string[]) {
  const folder = emptyFolder()
  writeFileSync(
    join(folder, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    const common = { name: 'bookings', command: ${JSON.stringify(COMMAND)}, instances: 1, sinks: {} }
    export default { workloads: [defineService({ ...common, ${fields} })] }`,
  )
  const { code, stdout, stderr } = await trial(folder, 'run', ...CONFIG, '--seed', 'a', '--reporter', 'json', ...flags)
  expect(stdout, stderr).not.toBe('')
  return { code, stderr, folder, ...(JSON.parse(stdout) as { passes: [Sweep]; failures: { report: string }[] }) }
}

describe.skipIf(process.platform !== 'linux')('a real process that takes requests', () => {
  it('fails if it responds before its write, and its recording replays without its cookies', GUARD, async () => {
    const fields = `env: { EARLY: '1' }, requests: [{ path: '/bookings' }]`
    const { code, failures, folder } = await run(fields, '--scenario', 'kill before Produce booked', '--no-shrink')
    expect(code).toBe(1)
    expect(failures).toMatchObject([{ anomaly: 'never-handled', causes: [{ code: 'response-before-write' }] }])
    const stored = dirname(failures[0]!.report)
    const recording = gunzipSync(readFileSync(join(folder, stored, 'session.jsonl.gz'))).toString()
    const bytes = [...recording.matchAll(/"bytes":"([^"]*)"/g)].map(([, text]) => atob(text!)).join()
    expect([bytes.includes('set-cookie'), bytes.includes('Zq8sLm2Xv7Rt')]).toEqual([true, false])
    expect(bytes).toContain('location: /bookings/7')
    expect((await trial(folder, 'replay', stored, ...CONFIG, '--no-report')).code).toBe(1)
  })

  it('fails if it accepts a request, and gives up in the background during an outage', LONG, async () => {
    const fields = `env: { TRIES: '3' }, outageMs: 3000, requests: [{ path: '/bookings' }]`
    const { code, failures } = await run(fields, '--faults', 'refuse', '--rounds', '1')
    expect({ code, failures }).toMatchObject({ code: 1, failures: [{ anomaly: 'never-handled' }] })
  })

  it.each([
    ['recoveryMs: 3000,', { code: 1, failures: [{ anomaly: 'no-progress' }] }],
    ['', { code: 2, failures: [] }],
  ])('does not pass if it stops responding after a fault, with {%s}', LONG, async (limit, expected) => {
    const fields = `${limit} env: { HANGS: '1' }, requests: [{ path: '/bookings' }]`
    expect(await run(fields, '--faults', 'refuse', '--rounds', '1')).toMatchObject(expected)
  })

  it('fails if it refuses every request after a fault', LONG, async () => {
    const fields = `recoveryMs: 3000, outageMs: 1000, env: { REFUSES: '1' }, requests: [{ path: '/bookings' }]`
    const { code, failures } = await run(fields, '--faults', 'refuse', '--rounds', '1')
    expect({ code, failures }).toMatchObject({ code: 1, failures: [{ anomaly: 'no-progress' }] })
  })

  it('passes if it awaits its write, also at a port of its own and with the steps of entities', LONG, async () => {
    const step = `{ path: '/bookings', port: 8080, body: id => ({ id }) }`
    const fields = `isolate: true, env: { FIXED_PORT: '8080' }, entities: [{ name: 'trip', steps: [${step}, ${step}] }]`
    const { code, stderr, passes } = await run(fields, '--faults', 'kill,refuse,deploy,move-leader', '--rounds', '3')
    expect(code, stderr).toBe(0)
    const planned = passes[0].tried.filter(({ conditions }) => conditions === undefined)
    expect(planned.map(({ isInjected }) => isInjected)).toEqual([true, true, true])
    expect(passes[0].cutShort).toBe('rounds')
    expect(passes[0].network!.refused).toEqual([])
  })
})
