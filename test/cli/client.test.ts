/** `trial client` with the adapter for kafkajs, as it is and with a mistake. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { conditionsOf } from '../../src/plan/conditions/named-conditions.ts'
import { GUARD, LONG } from '../long.ts'
import { emptyFolder, MAIN, paste, removeFolders, trial, trials } from './run-cli.ts'

afterAll(removeFolders)

const ADAPTER = readFileSync('examples/clients/kafkajs/main.mjs', 'utf8')

function project(adapter = ADAPTER): string {
  const folder = emptyFolder()
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, 'main.mjs'), adapter)
  return folder
}

const modelIn = (folder: string) => {
  const run = join(folder, 'reports/runs', readFileSync(join(folder, 'reports/runs/latest'), 'utf8').trim())
  return { run, ...JSON.parse(readFileSync(join(run, 'report.json'), 'utf8')) }
}

const CONSUMER = ['--consumer', 'node main.mjs consumer']
const aimed = async (folder: string, ...flags: string[]) =>
  JSON.parse((await trial(folder, 'client', ...CONSUMER, '--faults', 'none', '--reporter', 'json', ...flags)).stdout)

describe('trial client', () => {
  it('refuses bad input with exit code 64', async () => {
    const cwd = emptyFolder()
    const lines = [
      ['client'],
      ['client', '--producer', ''],
      ['client', '--producer', 'x', '--faults', 'melt'],
      ['client', '--producer', 'x', '--outage', '0'],
      ['client', 'c1-broken', '--producer', 'x'],
      ['replay', 'c1-whole'],
    ]
    expect((await trials(lines.map(args => ({ cwd, args })))).map(({ code }) => code)).toEqual(lines.map(() => 64))
  })

  it('has no verdict for a program that ends at once', GUARD, async () => {
    expect((await trial(emptyFolder(), 'client', '--consumer', 'node -e 0 --')).code).toBe(2)
  })

  it('passes a correct producer and consumer', LONG, async () => {
    const programs = ['--producer', 'node main.mjs producer', '--consumer', 'node main.mjs consumer']
    expect(await trial(project(), 'client', ...programs, '--faults', 'none')).toMatchObject({ code: 0 })
  })

  it('does not pass if its time ends before its last experiment', GUARD, async () => {
    const flags = ['--producer', 'node main.mjs producer', '--faults', 'delay,move-leader', '--time', '1ms']
    const { code, stdout } = await trial(project(), 'client', ...flags)
    expect([code, stdout]).toEqual([4, expect.stringMatching(/^unknown: --time /m)])
  })

  it('passes a consumer under all conditions that exits when its retries run out', LONG, async () => {
    const exits = ADAPTER.replace('if (!payload.restart) process', 'process')
    const all = 'backlog=300,kafkaOutage=10s,transactionMarkers,offsetGaps,logStartOffset,abortedRecords'
    expect(await aimed(project(exits), '--conditions', all)).toMatchObject({
      exitCode: 0,
      cases: [{}, { status: 'valid', conditions: { backlog: 300, offsetGaps: 1 } }],
    })
  })

  it.each([
    ['backlog=600', 'poll-skip', 'of messages)', 'of messages.slice(0, 150))'],
    [
      'offsetGaps',
      'inconsistent-offsets',
      'Number(offset)',
      '+messages[0].offset + messages.findIndex(m => m.value === value)',
    ],
  ])(
    'finds a mistake that needs %s, and keeps the condition in its token',
    LONG,
    async (condition, anomaly, ...edit) => {
      const folder = project(ADAPTER.replace(...edit))
      const {
        cases: [failure],
      } = await aimed(folder, '--conditions', condition)
      expect(failure).toMatchObject({ status: 'invalid', conditions: conditionsOf(condition) })
      expect([anomaly, 'skipped-record', 'duplicate']).toContain(failure.anomaly)
      expect((await trial(folder, 'replay', modelIn(folder).run, '--no-report')).code).toBe(1)
      expect((await trial(folder, 'client', /c2-[\w-]+/.exec(failure.command)![0], ...CONSUMER)).code).toBe(1)
    },
  )

  it('counts only the calls that the consumer reports', LONG, async () => {
    expect(await aimed(project(), '--calls', 'resume,subscribe')).toMatchObject({
      exitCode: 0,
      cases: [{}, { name: 'call resume' }],
      warnings: [expect.stringContaining('subscribe')],
    })
  })

  it('finds a record that is not delivered, and its token and its folder fail again', LONG, async () => {
    const dropsOne = `const log = console.log
console.log = line => (line.includes('record_data') && JSON.parse(line).offset === 3) || log(line)\n`
    const folder = project(dropsOne + ADAPTER)
    const consumer = ['--consumer', 'node main.mjs consumer']
    writeFileSync(join(folder, 'terminal.cjs'), 'process.stdout.isTTY = true')
    const atTerminal = `CI= XDG_CACHE_HOME='${emptyFolder()}' node -r ./terminal.cjs '${MAIN}' client`
    const flags = `--consumer '${consumer[1]}' --faults none --reporter json`
    const { code, stdout, stderr } = await paste(folder, `${atTerminal} ${flags}`)
    expect(stderr).toMatch(/ replay c2\w{10} --consumer /)
    expect({ code, ...JSON.parse(stdout) }).toMatchObject({ code: 1, cases: [{ anomaly: 'poll-skip' }] })
    const { run, verdict, reproduce } = modelIn(folder)
    expect(verdict).toMatchObject({ anomaly: 'poll-skip', causes: [{ code: 'client-library' }] })
    expect((await trial(folder, 'replay', run, '--no-report')).code).toBe(1)
    const token = /c2-[\w-]+/.exec(reproduce.command)![0]
    expect((await trial(folder, 'client', token, ...consumer)).code).toBe(1)
    // Without the consumer, the replay would pass whether or not the bug is fixed.
    expect((await trial(folder, 'replay', token, '--producer', 'node main.mjs producer')).code).toBe(64)
  })
})
