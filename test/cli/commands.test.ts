/** Tests the output of the short commands: lists, explanations, verdicts about a history, and dry runs. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { ANOMALIES } from '../../checkers/anomalies.ts'
import { DEFECTS } from '../../src/catalogue/defects.ts'
import { FAULT_KINDS } from '../../src/nemesis/fault.ts'
import { encodeToken } from '../../src/stored/tokens/token.ts'
import { EXIT_CODE_MEANINGS, ExitCode, exitCodeOf, strongest } from '../../src/base/exit-code.ts'
import { closest } from '../../src/cli/suggest.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { drawn } from '../plan/fixture.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { speakerConfig } from './speaker.ts'
import { type Outcome, emptyFolder, filesIn, removeFolders, trials } from './run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const cwd = emptyFolder()

/** Runs several command lines and returns their outcomes. */
async function all<const T extends readonly (readonly string[])[]>(
  folder: string,
  ...lines: T
): Promise<{ [K in keyof T]: Outcome }> {
  return (await trials(lines.map(args => ({ cwd: folder, args })))) as { [K in keyof T]: Outcome }
}

describe('trial list', () => {
  it('prints tables and JSON', async () => {
    const [workloads, defects, faults, anomalies] = await all(
      cwd,
      ['list', 'workloads'],
      ['list', 'defects', '--reporter', 'json'],
      ['list', 'faults', '--reporter', 'json'],
      ['list', 'anomalies'],
    )
    expect(workloads).toMatchObject({ code: 0, stderr: '' })
    expect(workloads.stdout.split('\n').map(line => line.split(' ')[0])).toEqual([
      'name',
      ...WORKLOADS.map(({ name }) => name),
      'register-log-reads',
      'register-local-reads',
      '',
    ])
    expect((JSON.parse(defects.stdout) as { id: string }[]).map(({ id }) => id)).toEqual(DEFECTS.map(({ id }) => id))
    expect((JSON.parse(faults.stdout) as { kind: string }[]).map(({ kind }) => kind).sort()).toEqual(
      [...FAULT_KINDS].sort(),
    )
    for (const { id } of ANOMALIES) expect(anomalies.stdout).toMatch(new RegExp(`^${id} `, 'm'))
  })
})

describe('trial explain', () => {
  it('knows anomalies, defects, faults and exit codes', LONG, async () => {
    const [anomaly, defect, fault, exit] = await all(
      cwd,
      ['explain', 'lost-write'],
      ['explain', 'KIP-101'],
      ['explain', 'clog'],
      ['explain', '3'],
    )
    expect(anomaly).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^lost-write: [\s\S]*It breaks: [\s\S]*For example:[\s\S]*Possible false alarms: /),
    })
    expect(defect.stdout).toMatch(/Switch it on: node \S+ run --defect KIP-101/)
    expect(fault.stdout).toMatch(/^clog: messages from one host to another/)
    expect(exit.stdout).toBe(`exit code 3: ${EXIT_CODE_MEANINGS[3]}\n`)
  })

  it('tells what a token holds', LONG, async () => {
    const plan = drawn(0, { brokers: 3, operations: 30 })
    const token = encodeToken({ plan, witnessBits: 0, eventBits: 0, historyBits: 0, buildBits: 0 })
    const [explained] = await all(cwd, ['explain', token])
    const { code, stdout } = explained
    expect(code).toBe(0)
    expect(stdout).toContain(`workload produce-consume, seed ${plan.seed}; made by another build`)
    expect(stdout.match(/^fault: /gm) ?? []).toHaveLength(plan.faults.length)
    expect(stdout).toContain(`${plan.operations.length} client operations`)
  })
})

describe('trial check', () => {
  const lines: readonly (readonly [process: number, type: string, f: string, value: unknown])[] = [
    [0, 'invoke', 'send', [['send', 'a-0', 1]]],
    [0, 'ok', 'send', [['send', 'a-0', [0, 1]]]],
    [0, 'invoke', 'send', [['send', 'a-0', 2]]],
    [0, 'ok', 'send', [['send', 'a-0', [1, 2]]]],
    [0, 'invoke', 'send', [['send', 'a-0', 3]]],
    [0, 'ok', 'send', [['send', 'a-0', [2, 3]]]],
    [1, 'invoke', 'poll', [['poll']]],
    [
      1,
      'ok',
      'poll',
      [
        [
          'poll',
          {
            'a-0': [
              [0, 1],
              [2, 3],
            ],
          },
        ],
      ],
    ],
  ]
  const lost = lines
    .map(([process, type, f, value], index) => `${JSON.stringify({ index, time: index, process, type, f, value })}\n`)
    .join('')

  it('checks a history by the configuration given', LONG, async () => {
    writeFileSync(join(cwd, 'lost.jsonl'), lost)
    writeFileSync(join(cwd, 'fine.jsonl'), lost.replace('[[0,1],[2,3]]', '[[0,1],[1,2],[2,3]]'))
    const [bad, fine, allowed, json] = await all(
      cwd,
      ['check', 'lost.jsonl'],
      ['check', 'fine.jsonl'],
      ['check', 'lost.jsonl', '--acks', '0'],
      ['check', 'lost.jsonl', '--reporter', 'json'],
    )
    expect(fine).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^valid: 4 operations, guarantees enforced: .*no-loss/),
    })
    expect(bad.code).toBe(1)
    expect(bad.stdout).toMatch(/^invalid: 4 operations/)
    expect(bad.stdout).toContain('lost-write: Acknowledged record 2 on a-0 disappeared.')
    expect(allowed).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^valid: [\s\S]* 1 lost-write \(allowed by this configuration\)/),
    })
    expect(JSON.parse(json.stdout)).toMatchObject({ verdict: 'invalid', operations: 4 })
  })
})

describe('trial run', () => {
  it('--list and --print-config run nothing, and say the same for the same seed', LONG, async () => {
    const folder = emptyFolder()
    const [a, b, config, none] = await all(
      folder,
      ['run', '--list', '--seeds', '4', '--seed', 'x'],
      ['run', '--list', '--seeds', '4', '--seed', 'x'],
      ['run', '--print-config', '--seed', 'x', '--ops', '12', '--defect', 'KIP-101,KIP-279'],
      ['run', '--seeds', '0', '--no-report'],
    )
    expect(a.stdout).toBe(b.stdout)
    expect(a.stdout.trimEnd().split('\n')).toHaveLength(4)
    expect(JSON.parse(config.stdout)).toMatchObject({
      baseSeed: 'x',
      trials: 100,
      generate: { operations: 12, defects: ['KIP-101', 'KIP-279'] },
    })
    expect([a.code, config.code, none.code]).toEqual([0, 0, 4])
    expect(filesIn(folder)).toEqual([])
  })
})

describe('the choice of trials', () => {
  it('is the same in --list as in the run: shards, workloads of the config file, names, all', LONG, async () => {
    const folder = emptyFolder()
    const list: readonly string[] = ['run', '--list', '--seeds', '5', '--seed', 'x']
    const shipped = await all(
      folder,
      list,
      [...list, '--shard', '1/2'],
      [...list, '--shard', '2/2'],
      [...list, '--seeds', '1', '--shard', '2/2'],
    )
    const [whole, first, second] = shipped.map(({ stdout }) => stdout.trimEnd().split('\n'))
    expect([first, second]).toEqual([
      whole!.filter((_, index) => index % 2 === 0),
      whole!.filter((_, index) => index % 2 === 1),
    ])
    expect(shipped[3]).toMatchObject({ code: 4, stdout: '' })

    writeFileSync(join(folder, 'trial.config.ts'), speakerConfig("'right'"))
    writeFileSync(join(folder, 'bank.config.ts'), "export default { run: { workload: 'bank, offsets' } }")
    const named = await all(
      folder,
      [...list],
      [...list, '--seeds', '2', 'offsets', 'speaker'],
      [...list, '--seeds', String(WORKLOADS.length + 1), 'all'],
      [...list, '--seeds', '3', '--config', 'bank.config.ts'],
      [...list, '--seeds', '1', 'register-log-reads'],
    )
    const names = named.map(({ stdout }) => [...stdout.matchAll(/^\w+ ([\w-]+):/gm)].map(([, name]) => name))
    expect(names).toEqual([
      Array(5).fill('speaker'),
      ['offsets', 'speaker'],
      [...WORKLOADS.map(({ name }) => name), 'speaker'],
      ['bank', 'offsets', 'bank'],
      ['register-log-reads'],
    ])
  })
})

describe('exit codes', () => {
  it('outrank one another: 70, 1, 3, 2, 74, 4, 0', () => {
    const order = [
      ExitCode.Internal,
      ExitCode.Invalid,
      ExitCode.Determinism,
      ExitCode.Unknown,
      ExitCode.Unwritten,
      ExitCode.NothingRun,
      ExitCode.Valid,
    ]
    for (let i = 0; i < order.length; i++) expect(strongest(...order.slice(i).reverse())).toBe(order[i])
    expect(Object.keys(EXIT_CODE_MEANINGS).map(Number).sort()).toEqual(Object.values(ExitCode).sort())
  })

  it('follow from what went wrong', () => {
    const codes = (
      ['usage', 'config', 'token', 'input', 'output', 'determinism', 'nothing-run', 'internal'] as const
    ).map(code => exitCodeOf(new TrialError(code, 'x')))
    expect(codes).toEqual([64, 64, 64, 64, 74, 3, 4, 70])
    expect(exitCodeOf(new Error('x'))).toBe(70)
  })
})

describe('suggestions', () => {
  it('are near, or none', () => {
    expect(closest('lost-writ', ['lost-write', 'duplicate'])).toBe('lost-write')
    expect(closest('LOST-WRITE', ['lost-write'])).toBe('lost-write')
    expect(closest('xyz', ['lost-write', 'duplicate'])).toBeUndefined()
  })
})
