/**
 * Tests that other processes can reproduce a failure of `trial run` from its token: same digest, same anomaly,
 * documented exit code, complete files. A campaign without failures writes its results and nothing else.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { ReportModel } from '../../../reports/report-model.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Outcome, emptyFolder, filesIn, removeFolders, trial, trialInNewProcess, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const SMALL = '--seed d --jobs 1 --ops 4 --sim-time 2s --brokers 3'.split(' ')
/** The first trial shows this defect. With only monitors as checkers, no follow-up plans run. */
const BROKEN = '--defect KAFKA-13790 --faults crash --fault-rate high --checkers invariants'.split(' ')
const ARTIFACTS = [
  'events.jsonl.gz',
  'history.jsonl',
  'junit.xml',
  'kafka-trial.sha256',
  'plan.json',
  'report.html',
  'report.json',
  'repro.trial.json',
  'summary.md',
  'trace.jsonl.gz',
  'verdict.json',
]

interface Results {
  readonly trials: number
  readonly valid: number
  readonly invalid: number
  readonly unknown: number
  readonly baseSeed: string
  readonly failures: readonly {
    readonly token: string
    readonly anomaly: string
    readonly digest: string
    readonly report: string
  }[]
}

const resultsIn = (path: string): Results => JSON.parse(readFileSync(path, 'utf8')) as Results

describe('a healthy campaign', () => {
  it('of two trials says what it did and exits with 0', LONG, async () => {
    const cwd = emptyFolder()
    const { code, stdout, stderr } = await trial(
      cwd,
      'run',
      '--seeds',
      '2',
      '--workload',
      'produce-consume',
      ...SMALL,
    ).then(async first => {
      // The workload is an argument. As a flag it is a mistake like any other unknown flag.
      expect(first).toMatchObject({ code: 64, stderr: expect.stringContaining("unknown option '--workload'") })
      return trial(cwd, 'run', 'produce-consume', '--seeds', '2', ...SMALL, '--reporter', 'json=results.json')
    })
    expect({ code, stderr: stderr.replace(/^\w+: \d+\/2 trials.*\n/gm, '') }).toEqual({ code: 0, stderr: '' })
    expect(resultsIn(join(cwd, 'results.json'))).toMatchObject({
      trials: 2,
      valid: 2,
      invalid: 0,
      unknown: 0,
      failures: [],
      undecided: [],
      baseSeed: 'd',
    })
    expect(stdout).toContain('2 trials of produce-consume, seed d')
    expect(stdout).toMatch(/\n2 trials: 2 valid in \d.*\n$/)
    expect(filesIn(cwd)).toEqual(['results.json'])
  })
})

describe('a failure', LONG, () => {
  const cwd = emptyFolder()
  let outcome: Outcome
  let results: Results
  /** The run folder is named after the first letters of the token. */
  const folder = (): string => results.failures[0]!.token.slice(0, 12)
  beforeAll(async () => {
    const flags = '--seeds 8 -x 1 --shrink-budget 20 --reporter json=results.json junit=results.xml pretty --out out'
    outcome = await trial(cwd, 'run', 'produce-consume', ...SMALL, ...BROKEN, ...flags.split(' '))
    results = resultsIn(join(cwd, 'results.json'))
  })

  it('ends the campaign with 1, a digest on the terminal and a whole folder', () => {
    expect(outcome.code).toBe(1)
    expect(results.invalid).toBe(1)
    const [{ token, anomaly, report }] = results.failures as [Results['failures'][number]]
    expect(outcome.stdout).toContain(`FAIL ${anomaly}  `)
    expect(outcome.stdout).toMatch(new RegExp(`\\n  report  ${report}\\n  replay  node \\S+ replay ${token}\\n`))
    expect(
      filesIn(cwd)
        .map(path => path.replace(/failures-.*/, 'FAILURES').replace(/(?<=\.seeds\/)\d.*/, 'LOG'))
        .sort(),
    ).toEqual(
      [
        'out/latest',
        'out/.seeds/LOG',
        'out/.seeds/FAILURES',
        ...ARTIFACTS.map(name => `out/${folder()}/${name}`),
        'results.json',
        'results.xml',
      ].sort(),
    )
    expect(readFileSync(join(cwd, 'out/latest'), 'utf8')).toBe(`${folder()}\n`)
    expect(readFileSync(join(cwd, 'results.xml'), 'utf8')).toContain(`<failure message="${anomaly}: `)
    const trace = gunzipSync(readFileSync(join(cwd, `out/${folder()}/trace.jsonl.gz`)))
      .toString()
      .trimEnd()
      .split('\n')
    for (const line of [trace[0]!, trace.at(-1)!]) expect(JSON.parse(line)).toHaveProperty('time')
  })

  it('replays in another process with the same digest and the same bytes of report', async () => {
    const [{ token, anomaly, digest }] = results.failures as [Results['failures'][number]]
    const { code, stdout } = await trialInNewProcess(
      cwd,
      'replay',
      ` ${token.slice(0, 20)}\n  ${token.slice(20)}`,
      '--out',
      'again',
      '--verbose',
    )
    expect(code).toBe(1)
    expect(stdout).toContain(`event checksum ${digest},`)
    expect(stdout).toContain(`FAIL ${anomaly}  `)
    const [first, second] = ['out', 'again'].map(out => readFileSync(join(cwd, out, folder(), 'history.jsonl'), 'utf8'))
    expect(second).toBe(first)
    const [found, replayed] = ['out', 'again'].map(out => {
      const report = readFileSync(join(cwd, out, folder(), 'report.json'), 'utf8')
      return (JSON.parse(report) as ReportModel).story.sizes.find(({ what }) => what === 'virtual time')
    })
    expect(replayed!.after).toBe(found!.after)
  })

  it('goes on from its token and from its folder: explain, report, check, corpus', async () => {
    const [{ token, anomaly, digest }] = results.failures as [Results['failures'][number]]
    const run = `out/${folder()}`
    const [explained, text, junit, checked, added, corpus] = await trials(
      [
        ['explain', token],
        ['report', run],
        ['report', run, '--reporter', 'junit=again.xml'],
        ['check', `${run}/history.jsonl`, '--reporter', 'json', '--acks', '1', '--no-idempotence'],
        ['corpus', 'add', run, '--dir', 'corpus', '--note', 'why'],
        ['corpus', 'run', '--dir', 'corpus'],
      ].map(args => ({ cwd, args })),
    )
    expect(explained).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/made by this build\ndefects KAFKA-13790; /),
    })
    expect(text).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(new RegExp(`^FAIL ${anomaly}  [\\s\\S]*replay  node \\S+ replay ${token}\n`)),
    })
    expect([junit!.code, readFileSync(join(cwd, 'again.xml'), 'utf8')]).toEqual([
      0,
      readFileSync(join(cwd, run, 'junit.xml'), 'utf8'),
    ])
    // Only a monitor sees this defect, so the history of the shrunk plan has too little evidence for a verdict.
    expect(checked!.code).toBe(2)
    expect(added).toMatchObject({ code: 0, stdout: expect.stringMatching(new RegExp(`invalid \\(.*${anomaly}`)) })
    expect(corpus).toMatchObject({ code: 0, stdout: expect.stringMatching(/^1 plan, 0 failed/) })
    const [file] = filesIn(join(cwd, 'corpus'))
    expect(JSON.parse(readFileSync(join(cwd, 'corpus', file!), 'utf8'))).toMatchObject({
      note: 'why',
      digests: { events: digest },
    })
  })

  it('that does not reproduce is told by exit code 3, whatever it shows', async () => {
    const file = JSON.parse(readFileSync(join(cwd, `out/${folder()}/repro.trial.json`), 'utf8')) as {
      digests: { events: string }
      plan: { rootKey: number }
    }
    writeFileSync(
      join(cwd, 'other.trial.json'),
      JSON.stringify({ ...file, plan: { ...file.plan, rootKey: (file.plan.rootKey ^ 1) >>> 0 } }),
    )
    writeFileSync(
      join(cwd, 'elsewhere.trial.json'),
      JSON.stringify({ ...file, build: 'another', digests: { ...file.digests, events: '0' } }),
    )
    const [other, elsewhere, same] = await trials(
      [
        ['replay', 'other.trial.json', '--no-report', '--reporter', 'json=other.json'],
        ['replay', 'elsewhere.trial.json', '--no-report'],
        ['replay', `out/${folder()}`, '--no-report'],
      ].map(args => ({ cwd, args })),
    )
    expect(other).toMatchObject({
      code: 3,
      stdout: expect.stringMatching(
        /^the run differs: event checksum \w+, expected \w+\nfirst divergent checkpoint: \d+/,
      ),
    })
    expect(resultsIn(join(cwd, 'other.json'))).toMatchObject({ exitCode: 3, cases: [{ name: 'determinism' }, {}] })
    expect(elsewhere).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^another build .* the history is the same$/m),
    })
    expect(same!.code).toBe(1)
  })
})
