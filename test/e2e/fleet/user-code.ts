/** Users' own workloads and services on a fleet: in other folders, with other code, and with trials that misbehave. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { LocalFleet, until } from '../../../bench/fleet/local-fleet.ts'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { activeJobs, answersOf, assertNothingLeft, assertPages, REPORTERS } from './answers.ts'

function project(fleet: LocalFleet, machine: string, files: Readonly<Record<string, string>>): void {
  const folder = fleet.machine(machine)
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(PACKAGE, join(folder, 'node_modules/kafka-trial'))
  symlinkSync(join(PACKAGE, 'node_modules/kafkajs'), join(folder, 'node_modules/kafkajs'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}

const SERVICE = `import { defineConfig, defineService } from 'kafka-trial'
export default defineConfig({
  workloads: [defineService({ name: 'copier', entry: './src/copier.mjs', feeds: [{ name: 'events' }], writes: [{ name: 'copies' }] })],
})
`

export function checkUserCode(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    const copier = readFileSync(join(PACKAGE, 'bench/services/copier.mjs'), 'utf8')
    const lossy = copier.replace('=> producer.send', "=> String(value).endsWith('7') || producer.send")
    const files = { 'trial.config.mjs': SERVICE, 'src/copier.mjs': lossy }
    for (const machine of ['plain', 'starter']) project(fleet, machine, files)
    project(fleet, 'elsewhere/windows', { ...files, 'src/copier.mjs': lossy.replaceAll('\n', '\r\n') })
    project(fleet, 'other', { ...files, 'src/copier.mjs': copier })
    const args = ['run', '--seed', 'fleet', '--seeds', '4', '--shrink-budget', '5', ...REPORTERS]
    const other = fleet.trial('other', ['worker', '--redis', fleet.url, '--jobs', '1'])
    const starter = fleet.trial('starter', [...args, '--redis', fleet.url])
    for (const side of [other, starter]) await side.prints('src/copier.mjs differs')
    fleet.trial('elsewhere/windows', ['worker', '--redis', fleet.url, '--jobs', '1'])
    const expected = await answersOf(fleet, 'plain', fleet.trial('plain', [...args, '--jobs', '1']))
    assert.equal(expected.code, 1)
    assert.deepEqual(await answersOf(fleet, 'starter', starter), expected)
    assertPages(fleet, ['starter'], expected)
    await assertNothingLeft(fleet)
    return 'a service that loses records, in another folder with other line ends; a worker with other code refuses'
  })
}

/** A workload that sends one record, and one whose check runs `code`. */
const misbehaving = (code: string): Record<string, string> => ({
  'trial.config.mjs': `import { defineConfig, defineWorkload } from 'kafka-trial'
import * as fs from 'node:fs'
async function sender(context) {
  const producer = context.producer()
  await producer.send({ topic: 'events', value: 'one' })
  await producer.close()
}
const workload = (name, check) => defineWorkload({ name, topics: [{ name: 'events' }], clients: { sender }, check })
export default defineConfig({
  run: { seed: 'fleet', faults: 'none', simTime: '1s', brokers: 3 },
  workloads: [workload('calm', () => []), workload('wild', () => { ${code}; return [] })],
})
`,
})

export function checkHandBack(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    project(fleet, 'project', misbehaving("if (process.env.HANGS) for (fs.writeFileSync('hangs', 'yes'); ; );"))
    const worker = ['worker', '--redis', fleet.url, '--jobs', '1']
    const hanging = fleet.trial('project', worker, { HANGS: '1' })
    const starter = fleet.trial('project', ['run', 'wild', '--seeds', '1', '--redis', fleet.url, ...REPORTERS])
    await until('the trial', () => fleet.read('project', 'hangs') !== '')
    assert.equal(await activeJobs(fleet), 1)
    const began = Date.now()
    await hanging.stop('SIGTERM')
    const tookMs = Date.now() - began
    assert.deepEqual([hanging.code, await activeJobs(fleet)], [0, 0])
    fleet.trial('project', worker)
    const { trials, undecided } = await answersOf(fleet, 'project', starter)
    assert.deepEqual([trials, undecided], [1, []])
    await assertNothingLeft(fleet)
    return `SIGTERM hands a busy trial back in ${tookMs} ms`
  })
}

/** The second part waits for the locks of six dead workers, about two minutes. */
export function checkPoison(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    for (const [victim, reason] of [
      ['pid', /killed its process/],
      ['ppid', /workers died/],
    ] as const) {
      project(fleet, victim, misbehaving(`process.kill(process.${victim}, 'SIGKILL')`))
      const starter = fleet.trial(victim, ['run', 'calm', 'wild', '--seeds', '3', '--redis', fleet.url, ...REPORTERS])
      let workers = 0
      while (starter.code === undefined) {
        workers++
        await Promise.race([starter.ended, fleet.trial(victim, ['worker', '--redis', fleet.url, '--jobs', '1']).ended])
      }
      const { code, digests, undecided } = await answersOf(fleet, victim, starter)
      assert.deepEqual([code, digests.map(trial => trial[2])], [2, ['valid', 'unknown', 'valid']], starter.output)
      assert.match(undecided[0]!.reason, reason)
      assert.match(starter.output, /unknown: seed \w+ of wild/)
      assert.equal(workers === 1, victim === 'pid')
    }
    await assertNothingLeft(fleet)
    return 'a trial that kills its process, and one that kills its worker, are reported with their seeds'
  })
}
