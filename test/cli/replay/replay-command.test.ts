/** Tests the short replay command of a terminal, and the token that works everywhere else. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { withReplayCommand } from '../../../src/cli/replay-command.ts'
import { findSource } from '../../../src/campaign/replay/find-target.ts'
import { trialCommand } from '../../../src/replay/shell-command.ts'
import { LONG } from '../../long.ts'
import tokens from '../../released/ccbae3c2/tokens.json' with { type: 'json' }
import { emptyFolder, MAIN, paste, removeFolders, trial } from '../run-cli.ts'
import { QUICK, speakerConfig } from '../speaker.ts'

afterAll(removeFolders)

const TERMINAL = { columns: 120 }
const OUT = 'test/released/ccbae3c2/project/runs'
const field = (label: string, text: string): string => new RegExp(`^ {2}${label} +(.*)`, 'm').exec(text)![1]!

it.each([
  ['a simulation', 'test/released/f946f5e9/project/runs/unseen', 'replay', ['--config', 'a b.ts']],
  ['real processes', `${OUT}/copier`, 'replay', ['--', 'python', 'main.py']],
  ['a client', `${OUT}/client`, 'client', ['--producer', 'node a.js']],
])('only a terminal gets an id for the token of %s, and only if the run is stored', async (_, folder, name, flags) => {
  const out = dirname(folder)
  const report = join(folder, 'report.html')
  const token = / ([trc]\d[\w-]{40,})/.exec(readFileSync(join(folder, 'summary.md'), 'utf8'))![1]!
  const command = trialCommand(name, token, ...flags)
  const short = withReplayCommand(command, { token, report }, TERMINAL)
  const id = / replay (\w{1,12}) /.exec(short)![1]!
  expect(short).toBe(trialCommand('replay', id, '--out', out, ...flags))
  expect([findSource(id, [out], expect.fail), findSource(id, [], expect.fail)]).toEqual([token, id])
  expect((await trial(emptyFolder(), 'report', id, '--out', resolve(out), '--token')).stdout).toBe(`${token}\n`)
  expect(withReplayCommand(command, { token, report: null }, TERMINAL)).toBe(command)
  expect(withReplayCommand(command, { token, report }, { columns: undefined })).toBe(command)
})

it.each(['copier', 'client'])('the name of the folder %s stands for its recording', name => {
  expect(findSource(name, [OUT], expect.fail)).toBe(join(OUT, name))
})

it('the command at a terminal replays the failure and leads to the token that CI gets', LONG, async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'own.ts'), speakerConfig("'wrong'"))
  writeFileSync(
    join(cwd, 'terminal.cjs'),
    'Object.assign(process.stdout, { isTTY: true, columns: 60, getColorDepth: () => 1 })',
  )
  const atTerminal = (line: string, ci = '') => paste(cwd, `CI=${ci} NODE_OPTIONS='-r ./terminal.cjs' ${line}`)
  const found = await atTerminal(`node '${MAIN}' run ${QUICK.join(' ')} --no-shrink --out kept --config own.ts`)
  const command = field('replay', found.stdout)
  expect(command).toMatch(/ replay t6\w{10} --out kept --config own\.ts$/)
  const replayed = await atTerminal(command)
  expect(replayed).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL wrong-word/) })
  const token = (await paste(cwd, field('token', replayed.stdout))).stdout.trim()
  expect(token).toMatch(/^t6\w{100,}$/)
  expect(found.stdout + replayed.stdout).not.toContain(token)
  expect(field('replay', (await atTerminal(command, 'true')).stdout)).toContain(token)
})

it("the replay of a cluster's lost records begins with the loss", LONG, async () => {
  const replayed = await trial(emptyFolder(), 'replay', Object.values(tokens.clusters)[0]!, '--no-report')
  expect(replayed).toMatchObject({ code: 1, stdout: expect.stringMatching(/^SEEN (lost-write|unseen) /) })
})

it.each([
  'kafka-5494-duplicate-window',
  'kafka-16540-elr-outlives-min-isr',
  'kip-279-fast-failover',
  'kafka-7128-isr-below-epoch-start',
  'kip-101-truncation-to-high-watermark',
  'kip-497-unconfirmed-isr',
  'kafka-7747-goes-on-in-another-log',
  'kafka-10471-torn-log-taken-for-clean',
  'kafka-5829-no-snapshot-left',
  'kafka-9144-marker-is-no-activity',
])('%s shrinks to a token that replays in an empty folder', LONG, async name => {
  const cwd = emptyFolder()
  const shrunk = await trial(cwd, 'shrink', resolve(`test/corpus/${name}.trial.json`), '--shrink-budget', '10')
  const page = join(cwd, field('report', shrunk.stdout))
  const { token, anomaly, digests } = JSON.parse(readFileSync(join(dirname(page), 'verdict.json'), 'utf8'))
  expect(readFileSync(page, 'utf8')).toContain(` replay ${token}`)
  const replayed = await trial(emptyFolder(), 'replay', token, '--no-report', '--verbose', '--reporter', 'json')
  expect(JSON.parse(replayed.stdout)).toMatchObject({ exitCode: 1, cases: [{ anomaly }] })
  expect(replayed.stderr).toContain(digests.events)
})
