/** Tests the exit code of an `Outcome`, the common reporters, and that commands deliver their outcome to them. */
import { linkSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ExitCode } from '../../src/base/exit-code.ts'
import type { Outcome, OutcomeCase } from '../../src/base/outcome.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { CliOutput, finalExitCode } from '../../src/cli/output.ts'
import { openReporters } from '../../src/cli/reporters/reporter-option.ts'
import { addSecret, forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { GUARD, LONG } from '../long.ts'
import { problemsOfMarkup } from '../reports/well-formed.ts'
import { emptyFolder, inShell, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

const NAMES = ['json', 'junit', 'github', 'markdown', 'pretty'] as const
type Reports = Record<(typeof NAMES)[number], string>

const specsIn = (folder: string): string[] => NAMES.map(name => `${name}=${join(folder, name)}`)
const reportsIn = (folder: string): Reports =>
  Object.fromEntries(NAMES.map(name => [name, readFileSync(join(folder, name), 'utf8')])) as Reports
const casesOf = (...all: OutcomeCase['status'][]): OutcomeCase[] => all.map(status => ({ name: 'a', status }))

function deliver(outcome: Partial<Outcome>, interrupted?: ExitCode) {
  const folder = emptyFolder()
  const reporters = openReporters({ reporter: specsIn(folder) }, new CliOutput())
  const code = reporters.deliver({ summary: 'done', cases: casesOf('valid'), ...outcome }, interrupted)
  return { code, reports: reportsIn(folder) }
}

function expectToShow(code: number, { json, junit, github, markdown }: Reports): void {
  expect(JSON.parse(json).exitCode).toBe(code)
  const areFailing = [/<(?:failure|error) /.test(junit), /^::error/m.test(github), markdown.includes('exit code')]
  expect(areFailing).toEqual(areFailing.map(() => code !== 0))
}

describe('the reporters', () => {
  it('keep annotations within the limits of GitHub, with the command whole', () => {
    const replay = `  replay  npx trial replay ${'t'.repeat(900)}`
    const details = ['FAIL lost', ...Array.from({ length: 99 }, (_, at) => `  ${at}. ${'step '.repeat(20)}`), replay]
    const all = [...Array<'invalid'>(6).fill('invalid'), ...Array<'unknown'>(6).fill('unknown')]
    const cases = casesOf(...all).map(one => ({ ...one, details: details.join('\n') }))
    const lines = deliver({ cases }).reports.github.trimEnd().split('\n')
    expect([lines.length, lines.at(-1)]).toEqual([10, '::error::and 3 more'])
    const message = decodeURIComponent(lines[0]!.split('::')[2]!)
    expect(message.length).toBeLessThanOrEqual(4_096)
    expect(message).toMatch(new RegExp(`^FAIL lost\\n  0\\. step[^]*\\n${replay}$`))
  })

  it('give each JUnit case a name of its own', () => {
    const { junit } = deliver({ cases: casesOf('invalid', 'invalid', 'skipped') }).reports
    expect(new Set(junit.match(/<testcase [^>]*>/g)).size).toBe(3)
  })

  it.each<[string, number, Partial<Outcome>, ExitCode?]>([
    ['warnings and skipped cases', 0, { cases: casesOf('valid', 'warning', 'skipped'), warnings: ['w'] }],
    ['a violation beside an unknown case', 1, { cases: casesOf('unknown', 'invalid') }],
    ['an unknown case', 2, { cases: casesOf('valid', 'unknown') }],
    ['a replay that diverged', 3, { cases: casesOf('invalid'), exitCode: 3 }],
    ['no case', 4, { cases: [] }],
    ['an error of the harness', 70, { cases: [...casesOf('invalid'), { name: 'b', status: 'unknown', exitCode: 70 }] }],
    ['an interruption', 130, {}, ExitCode.Interrupted],
    ['a signal, in released formats', 143, { json: () => ({}), markdown: () => 'fine\n' }, ExitCode.Terminated],
  ])('agree with the exit code for %s', (_, expected, outcome, interrupted) => {
    const { code, reports } = deliver(outcome, interrupted)
    expect(code).toBe(expected)
    expectToShow(expected, reports)
    expect(JSON.parse(reports.json).verdict === 'valid').toBe(expected === 0)
  })

  it('fail after a file could not be written', () => {
    onTestFinished(() => void finalExitCode(ExitCode.Valid))
    Object.assign(new CliOutput(), { error: vi.fn() }).attempt(() => {
      throw new TrialError('output', 'the disk is full')
    })
    expectToShow(ExitCode.Unwritten, deliver({}).reports)
  })

  it('mask secrets and escape the text of users', () => {
    onTestFinished(forgetSecrets)
    addSecret({ name: 'PASSWORD', value: 'xq7_Z<k9*w2', source: 'environment' })
    const text = 'xq7_Z<k9*w2 \u001b[31m <b>|\n::error title=no::x'
    const one = { name: text, status: 'invalid', anomaly: text, message: text, details: text } as const
    const { reports } = deliver({ summary: text, warnings: [text], cases: [one] })
    for (const name of NAMES)
      for (const part of ['xq7', '\u001b', '\n::error title=no']) expect(reports[name], name).not.toContain(part)
    expect(JSON.parse(reports.json).summary).toBe(text.replace('xq7_Z<k9*w2', '[PASSWORD]'))
    expect(problemsOfMarkup(reports.junit)).toEqual([])
    expect(reports.markdown).not.toContain('<b>')
  })

  it.each(['json=@/input', 'json=@/soft', 'json=@/hard', 'json=@/no/file', 'json=@/a,junit=@/./a', 'json,junit'])(
    'refuse %s before the work',
    list => {
      const folder = emptyFolder()
      const input = join(folder, 'input')
      writeFileSync(input, '')
      symlinkSync(input, join(folder, 'soft'))
      linkSync(input, join(folder, 'hard'))
      const open = () => openReporters({ reporter: [list.replaceAll('@', folder)] }, new CliOutput(), [input])
      expect(open).toThrow(expect.objectContaining({ code: 'usage' }))
    },
  )
})

describe('the outcome of', () => {
  const STALE_READ = [
    { type: 'invoke', f: 'write', value: 1 },
    { type: 'ok', f: 'write', value: 1 },
    { type: 'invoke', f: 'read', value: null },
    { type: 'ok', f: 'read', value: 2 },
  ].map((operation, index) => ({ index, time: index, process: 0, ...operation }))

  it('check is alone on standard output, and the history may follow the reporters', LONG, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'acks=1.json'), JSON.stringify(STALE_READ))
    const words = ['--reporter', 'json', 'github', ...specsIn(cwd), 'acks=1.json', '--accounts', 'a', 'b']
    const { code, stdout, stderr } = await trial(cwd, 'check', '--model', 'register', ...words)
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { verdict: 'invalid', operations: 2 }])
    expect(stderr).toMatch(/^::error/m)
    expectToShow(1, reportsIn(cwd))
  })

  it.each(['check', 'merge', 'confirm'])('%s does not replace its input', async command => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'input'), '')
    const outcome = await trial(cwd, command, 'input', '--reporter', 'junit=input')
    expect(outcome).toMatchObject({ code: 64, stderr: expect.stringContaining('reporter') })
  })

  it('serve has the exit code of the command, whose output goes to standard error', LONG, async () => {
    const cwd = emptyFolder()
    const line = `trial serve --port 0 --reporter json ${specsIn('.').join()} -- sh -c 'echo hello; exit 9'`
    const { code, stdout, stderr } = await inShell(cwd, line)
    expect([code, JSON.parse(stdout).cases]).toMatchObject([9, [{ status: 'unknown' }, { status: 'invalid' }]])
    expect(stderr).toMatch(/^hello$/m)
    expectToShow(9, reportsIn(cwd))
  })

  it('serve has no verdict on a command that was interrupted', GUARD, async () => {
    const line = `trial serve --port 0 --reporter json -- sh -c 'trap "" INT; kill -INT $PPID; sleep 1; exit 9'`
    expect(JSON.parse((await inShell(emptyFolder(), line)).stdout)).toMatchObject({ verdict: 'unknown', exitCode: 9 })
  })

  it('confirm is unknown for a plan that real brokers cannot run', LONG, async () => {
    const cwd = emptyFolder()
    const plan = fileURLToPath(new URL('../corpus/known-last-replica-standing.trial.json', import.meta.url))
    expect((await trial(cwd, 'confirm', '--reporter', ...specsIn(cwd), plan)).code).toBe(2)
    expectToShow(2, reportsIn(cwd))
  })

  it('selftest fails for a defect that it has missed', LONG, async () => {
    const words = '--defect KAFKA-7128 --time 1ms --clean 1 --jobs 1 --reporter json'.split(' ')
    const { code, stdout } = await trial(emptyFolder(), 'selftest', ...words)
    expect([code, JSON.parse(stdout).cases]).toMatchObject([1, [{ status: 'valid' }, { status: 'invalid' }]])
  })
})
