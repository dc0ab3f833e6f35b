/** Tests the messages about a recorded failure when the user's own code has changed since. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { encodeToken } from '../../src/stored/tokens/token.ts'
import { LONG } from '../long.ts'
import { emptyFolder, type Outcome, removeFolders, trials } from './run-cli.ts'
import { QUICK, speakerConfig } from './speaker.ts'

afterAll(removeFolders)

describe('a plan that a wrong client failed', LONG, () => {
  const cwd = emptyFolder()
  let outcomes: readonly Outcome[] = []
  beforeAll(async () => {
    const random = "process.getBuiltinModule('crypto').generateKeySync('hmac', { length: 64 }).export().toString('hex')"
    const words = { wrong: "'wrong'", fixed: "'right'", random }
    for (const [name, word] of Object.entries(words)) writeFileSync(join(cwd, `${name}.config.ts`), speakerConfig(word))
    const args = ['run', 'speaker', '--config', 'wrong.config.ts', ...QUICK, '--no-shrink', '--reporter', 'line']
    const [run] = await trials([{ cwd, args }])
    const token = /t6\w{40,}/.exec(run!.stdout)?.[0] ?? run!.stdout
    const replay = ['wrong', 'fixed', 'random'].map(name => [
      'replay',
      token,
      '--config',
      `${name}.config.ts`,
      '--no-report',
    ])
    const elsewhere = encodeToken({ ...decodeToken(token), platformBits: (18 << 8) | 0x32 })
    const corpus = ['fixed', 'random'].map(name => ['corpus', 'run', '--config', `${name}.config.ts`])
    outcomes = await trials(
      [
        ...replay,
        ['corpus', 'add', token, '--dir', 'test/corpus', '--config', 'wrong.config.ts'],
        ...corpus,
        ['replay', elsewhere, '--config', 'fixed.config.ts', '--no-report'],
      ].map(args => ({ cwd, args })),
    )
  })

  it('fails with the same client', () => {
    expect(outcomes[0]).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^FAIL wrong-word/),
    })
  })

  it('is valid with the fixed one, with exit code 0', () => {
    expect(outcomes[1]).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^PASS speaker\n[^]*your code has changed/),
    })
  })

  it('names the platform of the token if that is another, and does not blame the code', () => {
    const { stdout } = outcomes.at(-1)!
    expect(stdout).toContain('Node 18 on win32 (arm64)')
    expect(stdout).not.toContain('your code has changed')
  })

  it('recommends the whole campaign only after the fix, with a command that runs', async () => {
    const commands = outcomes.slice(0, 3).map(({ stdout }) => /^next: .*? (run .*)$/m.exec(stdout)?.[1])
    expect(commands).toEqual([undefined, 'run speaker --config fixed.config.ts', undefined])
    const [campaign] = await trials([{ cwd, args: [...commands[1]!.split(' '), ...QUICK] }])
    expect(campaign!.code, campaign!.stdout + campaign!.stderr).toBe(0)
  })

  it('is refused with one that draws at random, with exit code 3 and the likely cause', () => {
    expect(outcomes[2]).toMatchObject({
      code: 3,
      stdout: expect.stringMatching(/^two runs of the same plan differ: look at random\.config\.ts:\d+:\d+/),
    })
  })

  it('tells the same in a corpus', () => {
    expect(outcomes[4]).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(
        /^FAIL speaker-\w+: valid, .*\(wrong-word\) \(your code has changed\)\n +replay .*\n1 plan, 1 failed\n$/,
      ),
    })
    expect(outcomes[5]).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/; two runs of it differ: look at random\.config\.ts/),
    })
  })
})
