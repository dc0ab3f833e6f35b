/** The tests that the releases have in common. `cwd` is a copy of the project of one release. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, type TestOptions } from 'vitest'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { type Release, releaseOfBuild } from '../../src/trial/released/releases.ts'
import { trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { runAll } from './project.ts'

/** `run` is a token, a plan file or a run folder. */
type ReleasedRun = Readonly<Record<'what' | 'anomaly' | 'run', string>>

interface ReleasedInterface {
  readonly flags: Readonly<Record<string, readonly string[]>>
  /** Command lines that end with exit code 0. */
  readonly accepted: readonly string[]
  /** `keys` has the paths of the JSON keys in `stdout` or a file, joined by `|`. `code` is the exit code. */
  readonly outputs: readonly { readonly command: string; readonly code?: number; readonly keys: object }[]
}

export function itReplays(cwd: string, runs: readonly ReleasedRun[]): void {
  for (const { what, anomaly, run } of runs)
    it(`${what}: the replay shows ${anomaly}`, LONG, async () => {
      const outcome = await trial(cwd, 'replay', run, '--no-report')
      expect(outcome, outcome.stderr).toMatchObject({
        code: 1,
        stdout: expect.stringMatching(`(FAIL|KNOWN) ${anomaly} `),
      })
    })
}

export function itRecognises(
  cwd: string,
  runs: readonly ReleasedRun[],
  { release, recordingFormat }: { readonly release: Release; readonly recordingFormat: number },
): void {
  it('tokens and recordings are recognised as those of the release', async () => {
    for (const { run } of runs.filter(token => token.run.startsWith('t5')))
      expect((await resolveToken(run, [])).release).toBe(release)
    const { build, plan } = readPlanFile(join(cwd, 'runs/real/repro.trial.json'))
    expect([releaseOfBuild(build), plan.served?.format]).toEqual([release, recordingFormat])
  })
}

export function itOpensRunFolder(cwd: string): void {
  it('a run folder is replayed, explained and rendered, and its history is checked', LONG, async () => {
    const outcomes = await runAll(
      cwd,
      'replay runs/unseen --no-report',
      'why runs/unseen',
      'report runs/unseen',
      'report runs/unseen --format html --write page.html',
      'check runs/unseen/history.jsonl',
      'list runs --out runs',
    )
    expect(outcomes.map(({ code }) => code)).toEqual([1, 0, 0, 0, 1, 0])
    for (const index of [0, 2, 4, 5]) expect(outcomes[index]!.stdout).toContain('unseen')
  })
}

/** Paths such as `failures[].token`. */
function keysOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap(item => keysOf(item, `${path}[]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, item]) => [`${path}.${key}`, ...keysOf(item, `${path}.${key}`)])
}

export function itKeepsInterface(cwd: string, released: ReleasedInterface, ofFlags: TestOptions = {}): void {
  it('every command takes its flags', ofFlags, async () => {
    const commands = Object.entries(released.flags)
    // The first flag that a command does not know is reported, so this one must be it.
    const outcomes = await runAll(cwd, ...commands.map(([name, flags]) => [name, ...flags, '--last-flag'].join(' ')))
    for (const [index, [name]] of commands.entries())
      expect(outcomes[index]!.stderr, name).toContain("unknown option '--last-flag'")
  })

  it(
    'the names of reporters, workloads, defects, fixes, checkers, faults and anomalies are accepted',
    LONG,
    async () => {
      const lines = released.accepted
      const outcomes = await runAll(cwd, ...lines)
      const refused = outcomes.flatMap(({ code, stderr }, index) => (code === 0 ? [] : [[lines[index], stderr]]))
      expect(refused).toEqual([])
    },
  )

  it('commands keep their exit codes and the keys of their JSON', LONG, async () => {
    const outcomes = await runAll(cwd, ...released.outputs.map(({ command }) => command))
    for (const [index, { command, code, keys }] of released.outputs.entries()) {
      if (code !== undefined) expect(outcomes[index]!.code, command).toBe(code)
      for (const [place, expected] of Object.entries<string>(keys as Record<string, string>)) {
        const text = place === 'stdout' ? outcomes[index]!.stdout : readFileSync(join(cwd, place), 'utf8')
        const values = /^.*\}\n\{/.test(text) ? text.trim().split('\n') : [text]
        const found = new Set(values.flatMap(value => keysOf(JSON.parse(value))))
        expect(
          expected.split('|').filter(key => !found.has(key)),
          `${command}: ${place}`,
        ).toEqual([])
      }
    }
  })
}
