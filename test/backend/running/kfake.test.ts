/** Campaigns on a broker that is not Kafka: franz-go's kfake, whose producer ids have 63 bits. It needs Go. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { emptyFolder, MAIN, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { campaignOn, topicsOn, WORKLOADS } from './campaigns.ts'

afterAll(removeFolders)

describe('kfake', { ...LONG, timeout: 600_000 }, () => {
  const SHORT = '--seed 1 --sim-time 4s --ops 150'
  let program = ''
  beforeAll(() => {
    program = join(emptyFolder(), 'kfake')
    execFileSync('go', ['build', '-o', program, '.'], { cwd: fileURLToPath(new URL('kfake', import.meta.url)) })
  }, 600_000)

  async function start(mode = ''): Promise<string> {
    const child = spawn(program, ['-mode', mode])
    onTestFinished(() => void child.kill())
    return String((await once(child.stdout, 'data'))[0]).trim()
  }

  it('gets a verdict for each workload, and lets a transaction overwrite a later commit of an offset', async () => {
    const server = await start()
    const others = WORKLOADS.filter(name => name !== 'offsets')
    const { code, trials } = await campaignOn(server, `${others.join(' ')} ${SHORT} --seeds 4`)
    expect([code, trials]).toMatchObject([0, others.map(workload => ({ workload, verdict: 'valid' }))])
    const offsets = await campaignOn(server, 'offsets --seed 1 --sim-time 6s --seeds 4 --jobs 2')
    expect(new Set(offsets.trials.map(({ anomaly }) => anomaly))).toEqual(new Set([null, 'nonlinearizable']))
    expect([offsets.code, await topicsOn(server)]).toEqual([1, []])
  })

  it.each([
    ['drop', 1, { verdict: 'invalid', anomaly: 'lost-write' }],
    ['deny', 2, { verdict: 'unknown', anomaly: null }],
  ])('that does %s writes ends with exit code %d', async (mode, expected, trial) => {
    const { code, trials } = await campaignOn(await start(mode), `produce-consume idempotent ${SHORT} --seeds 2`)
    expect([code, trials]).toMatchObject([expected, [trial, trial]])
  })

  it('without transactions does not get the workloads that need them', async () => {
    const { code, trials, stdout } = await campaignOn(await start('no-transactions'), `${SHORT} --seeds 3`)
    expect([code, trials.map(({ workload }) => workload)]).toEqual([0, ['idempotent', 'offsets', 'produce-consume']])
    expect(stdout).toContain('EndTxn')
  })

  it('has no topic left after an interrupt', async () => {
    const server = await start()
    const args = [MAIN, 'run', 'bank', '--bootstrap-server', server, '--sim-time', '5m']
    const child = spawn(process.execPath, args, { cwd: emptyFolder(), stdio: 'ignore' })
    while ((await topicsOn(server)).length === 0 && child.exitCode === null) await sleep(100)
    child.kill('SIGINT')
    expect([(await once(child, 'exit'))[0], await topicsOn(server)]).toEqual([130, []])
  })
})
