/** A service that no longer commits after a fault, and its twin, in both runtimes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { defineService } from '../../src/index.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { damageIn } from '../../src/trial/users/damage-risks.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { runUnder } from './conditions/run-under.ts'

const PROGRAM = fileURLToPath(new URL('programs/committer.cjs', import.meta.url))
const REFUSED = [{ fault: 'refuse', point: 'before PUT /orders' }] as const

afterAll(removeFolders)

const fieldsOf = (MISTAKE: string) => ({
  name: 'archive',
  env: { MISTAKE, ARCHIVE_URL: 'http://archive.test/orders' },
  feeds: [{ name: 'orders', partitions: 2 }],
  instances: 1,
  outageMs: 1_000,
  recoveryMs: 5_000,
})

it.each([
  ['stays-pending', 'invalid', [{ anomaly: 'limit-exceeded', evidence: { limit: 'uncommittedRecords' } }]],
  ['', 'valid', []],
])('a simulated service with the mistake "%s" is %s', LONG, async (mistake, verdict, findings) => {
  const workload = defineService({ ...fieldsOf(mistake), entry: PROGRAM, records: [8, 8] })
  const result = await runUnder(workload, {}, REFUSED)
  expect([result, damageIn(result.results)]).toMatchObject([{ verdict, findings }, []])
})

it.skipIf(process.platform === 'win32').each([
  ['stays-pending', true],
  ['', false],
])(
  'a real process with the mistake "%s" exceeds its limit: %s',
  { ...LONG, timeout: 300_000 },
  async (mistake, fails) => {
    const folder = emptyFolder()
    const fields = { ...fieldsOf(mistake), command: [process.execPath, PROGRAM], limits: { uncommittedRecords: 0 } }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify(fields)})] }`,
    )
    const token = experimentToken({
      workload: 'archive',
      anomaly: 'limit-exceeded',
      instances: 1,
      experiments: [REFUSED],
    })
    const flags = ['--config', 'trial.config.mjs']
    const { code, stdout, stderr } = await trial(folder, 'replay', token, ...flags)
    expect([code, (stdout + stderr).includes('commits-stopped')], stdout + stderr).toEqual([Number(fails), fails])
  },
)
