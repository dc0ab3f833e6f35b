/** Commands read the run folder of a failure, and do not run the user's code again. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

/** The counter forgets its addition. Its client also uses Kafka, whose operations are not those of a counter. */
const CONFIG = `import { defineWorkload } from ${JSON.stringify(ENTRY)}
const client = async ({ producer, record }) => {
  const add = record('add', 1)
  await producer().send({ topic: 'sums', value: '1' })
  add.ok(1)
  record('read', null).ok(0)
}
const checkers = [{ name: 'linearizable', model: 'counter' }]
const writes = [{ name: 'sums', partitions: 1 }]
export default { workloads: [defineWorkload({ name: 'counter', topics: [], writes, clients: { client }, checkers })] }`
const SMALL = '--seed a --seeds 1 --jobs 1 --faults none --brokers 1'.split(' ')

function project(): string {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'trial.config.mjs'), CONFIG)
  return cwd
}

describe('the run folder of a failure', LONG, () => {
  const cwd = project()
  const repeated = new Map<string, string>()
  const COMMANDS = ['why', 'trace --all --host broker-1', 'trace --all --messages --reporter jsonl']
  let folder: string
  beforeAll(async () => {
    expect(await trial(cwd, 'run', ...SMALL, '--no-shrink')).toMatchObject({ code: 1 })
    folder = join('reports/runs', readFileSync(join(cwd, 'reports/runs/latest'), 'utf8').trim())
    // A plan file always runs.
    for (const line of COMMANDS)
      repeated.set(line, (await trial(cwd, ...line.split(' '), join(folder, 'repro.trial.json'))).stdout)
    renameSync(join(cwd, 'trial.config.mjs'), join(cwd, 'gone.mjs'))
  })

  it.each(COMMANDS)('gives `trial %s` what a new run gives, without the workload', async line => {
    const stored = await trial(cwd, ...line.split(' '), 'latest')
    expect(stored.stdout).not.toBe('')
    expect(stored).toMatchObject({ code: 0, stdout: repeated.get(line) })
  })

  it('has a history for the checker of the workload, and one for that of Kafka', async () => {
    const own = await trial(cwd, 'check', join(folder, 'history.jsonl'), '--model', 'counter')
    expect(own).toMatchObject({ code: 1, stdout: expect.stringContaining('nonlinearizable') })
    expect(await trial(cwd, 'check', join(folder, 'kafka-history.jsonl'))).toMatchObject({ code: 0 })
  })

  it('is not read once its plan is edited', async () => {
    writeFileSync(join(cwd, folder, 'repro.trial.json'), '\n', { flag: 'a' })
    const { code, stderr } = await trial(cwd, 'trace', folder)
    expect({ code, stderr }).toMatchObject({ code: 64, stderr: expect.stringContaining("'counter' is not known") })
  })
})
