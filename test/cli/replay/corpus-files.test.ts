/** Tests `trial corpus` with files of a user: plans are kept, renamed or left as they are, but never lost. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { SMALL } from '../../plan/fixture.ts'
import { emptyFolder, filesIn, removeFolders, trials } from '../run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

afterAll(removeFolders)

const planFile = (change: object): string => JSON.stringify({ format: 1, build: 'b', plan: { ...SMALL, ...change } })

describe('trial corpus add', () => {
  it('keeps the note of a plan that is added again, and does not replace another plan', GUARD, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'one.json'), planFile({}))
    writeFileSync(join(cwd, 'other.json'), planFile({ rootKey: 2 }))
    const add = ['--dir', 'corpus', '--name', 'p']
    const outcomes = await trials(
      [['one.json', '--note', 'why'], ['one.json'], ['other.json']].map(args => ({
        cwd,
        args: ['corpus', 'add', ...args, ...add],
      })),
    )
    expect(outcomes.map(({ code }) => code)).toEqual([0, 0, 64])
    expect(outcomes[2]!.stderr).toMatch(
      /^error: 'corpus\/p\.trial\.json' already contains another plan\nhint: .*--name/,
    )
    expect(JSON.parse(readFileSync(join(cwd, 'corpus/p.trial.json'), 'utf8'))).toMatchObject({
      note: 'why',
      plan: { rootKey: 1 },
    })
    const lines = readFileSync(join(cwd, 'corpus/p.trial.json'), 'utf8').split('\n')
    expect(lines.filter(line => line.includes('"nodeId"') && line.includes('"host"'))).toHaveLength(
      SMALL.cluster.servers.length,
    )
  })
})

describe('trial corpus run', () => {
  const QUIET = { operations: [], faults: [], timing: { chaosUs: 1_000, settleUs: 60_000_000 } }

  it('takes missing lists of an expectation as empty, and names a field that is wrong', LONG, async () => {
    const cwd = emptyFolder()
    const expectations = [{ verdict: 'valid' }, { verdict: 'invalid' }, { verdict: 'valid', known: 'duplicate' }, null]
    const [met, missed, noList, noObject] = await trials(
      expectations.map((expected, index) => {
        writeFileSync(join(cwd, `${index}.json`), JSON.stringify({ ...JSON.parse(planFile(QUIET)), expect: expected }))
        return { cwd, args: ['corpus', 'run', `${index}.json`] }
      }),
    )
    expect([met!.code, missed!.code]).toEqual([0, 1])
    expect(missed!.stdout).toContain('valid, expected invalid')
    expect(noList!.stderr).toMatch(/^error: '2\.json' has a damaged field expect\.known\nhint: it must be a list/)
    expect(noObject!.stderr).toMatch(/^error: '3\.json' has a damaged field expect\nhint: it must be an object/)
  })
})

describe('trial corpus prune', () => {
  it(
    'moves away what is no plan, under a name that is free, and leaves plans of workloads that are not here',
    GUARD,
    async () => {
      const cwd = emptyFolder()
      const files = {
        'bad.trial.json': 'cut o',
        'bad.trial.json.unreadable': 'earlier',
        'good.trial.json': planFile({}),
        'own.trial.json': planFile({ workload: 'mine' }),
      }
      for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
      const [pruned] = await trials([{ cwd, args: ['corpus', 'prune', '--dir', '.'] }])
      expect(pruned!.stdout).toMatch(
        /^bad\.trial\.json: renamed to bad\.trial\.json\.unreadable-2: .*\nown\.trial\.json: left as it is: workload 'mine' .*--config.*\n$/,
      )
      expect(existsSync(join(cwd, 'bad.trial.json'))).toBe(false)
      expect(filesIn(cwd).map(name => readFileSync(join(cwd, name), 'utf8'))).toEqual([
        'earlier',
        'cut o',
        files['good.trial.json'],
        files['own.trial.json'],
      ])
    },
  )
})
