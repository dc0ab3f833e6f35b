/**
 * Finds all that a failure of the wallet and of billing offers for copying, in the terminal and in the HTML report, and
 * pastes it where a user would.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { shellWord } from '../../src/base/text/shell-word.ts'
import { pastedNames } from '../../src/replay/pasted-names.ts'
import { LONG } from '../long.ts'
import { installedProject } from './project-folder.ts'
import { paste, removeFolders } from './run-cli.ts'

afterAll(removeFolders)

const EXAMPLES = [
  {
    name: 'wallet',
    anomaly: 'nonlinearizable',
    definition: 'wallet.test.ts',
    config: undefined,
    campaign: 'npx vitest run',
    replay: (text: string) => `TRIAL_REPLAY=${shellWord(text)} npx vitest run`,
  },
  {
    name: 'billing',
    anomaly: 'never-handled',
    definition: 'trial.config.ts',
    config: readFileSync(join(PACKAGE, 'examples/lost-order.config.ts'), 'utf8').replaceAll('./billing', '.'),
    campaign: 'npx trial run --seed a --jobs 1 -x 1',
    replay: (text: string) => `npx trial replay ${shellWord(text)}`,
  },
]

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"' }
const unescaped = (html: string): string =>
  html.replace(/&(#?\w+);/g, (_, name: string) => ENTITIES[name] ?? String.fromCharCode(Number(name.slice(1))))

/** The text that each button of a page copies. One without an id copies the element before it. */
const offersOfPage = (html: string): string[] =>
  [...html.matchAll(/(?:>([^<]*)<\/pre>)?<button [^>]*data-copy="([^"]*)"/g)].map(([, before, id]) =>
    unescaped(id === '' ? before! : new RegExp(` id="${id}"[^>]*>([^<]*)<`).exec(html)![1]!),
  )

/** Each line that has a seed, a token or a command, without its label. */
const offersOfTerminal = (output: string): string[] =>
  output
    .split('\n')
    .filter(line => /\w_s\d\w{12}|\bt\d\w{24}|npx |regressions: /.test(line))
    .map(line => /`(npx [^`]+)`/.exec(line)?.[1] ?? line.replace(/^ {2}[a-z]+ +/, ''))

function kindOf(offer: string): 'command' | 'test' | 'option' | 'name' {
  if (/^(?:\w+=\S+ )?npx /.test(offer)) return 'command'
  if (/^test\(/m.test(offer)) return 'test'
  return offer.includes('regressions: ') ? 'option' : 'name'
}

describe.each(EXAMPLES)('$name', LONG, ({ name, anomaly, definition, config, campaign, replay }) => {
  let cwd: string
  let source: string
  let printed: string
  let offers: readonly string[]
  const offered = (kind: ReturnType<typeof kindOf>): string[] => offers.filter(offer => kindOf(offer) === kind)
  const nameIn = (text: string): string => pastedNames([text], 1).names.join(' ')
  const fieldOf = (label: string): string => new RegExp(`^ {2}${label} +(.*)$`, 'm').exec(printed)![1]!

  async function run(line: string, edited = source) {
    writeFileSync(join(cwd, definition), edited)
    const { code, stdout, stderr } = await paste(cwd, line)
    return { code, output: stdout + stderr }
  }

  async function expectFailure(line: string, edited?: string): Promise<string> {
    const { code, output } = await run(line, edited)
    expect({ code, output }, line).toEqual({ code: 1, output: expect.stringContaining(`FAIL ${anomaly}`) })
    // A test runs its whole campaign in place of a trial that it does not know, and would fail as well.
    expect(output, line).not.toMatch(/runs as usual|timed out in/)
    return output
  }

  beforeAll(async () => {
    cwd = installedProject()
    cpSync(join(PACKAGE, 'examples', name), cwd, { recursive: true })
    source = config ?? readFileSync(join(cwd, definition), 'utf8')
    printed = await expectFailure(campaign)
    const page = readFileSync(join(cwd, fieldOf('report')), 'utf8').replace(/<\/?no-break>/g, '')
    offers = [...new Set([...offersOfTerminal(printed), ...offersOfPage(page)])]
  })

  it('fails again with each command', async () => {
    expect(offered('command')).toContain(fieldOf('replay'))
    for (const command of offered('command')) await expectFailure(command)
  })

  it('fails again with each text that has a seed or a token', async () => {
    // Texts that are read as the same name need one run.
    const byName = new Map(offered('name').map(text => [nameIn(text), text]))
    expect([...byName.keys()].sort()).toEqual([fieldOf('seed'), nameIn(fieldOf('replay'))].sort())
    for (const text of byName.values()) await expectFailure(replay(text))
  })

  it('fails with each test, which has the time limit of the manual', async () => {
    expect(offered('test')).toHaveLength(1)
    for (const test of offered('test')) {
      expect(test).toMatch(/, 600_000\)$/)
      const isWholeFile = test.startsWith('import ')
      if (isWholeFile) writeFileSync(join(cwd, 'pasted.test.ts'), test)
      await expectFailure("npx vitest run -t 'does not come back'", isWholeFile ? source : `${source}\n${test}\n`)
    }
  })

  it.runIf(config === undefined)('fails with each option of runTrials, without further trials', async () => {
    expect(offered('option')).not.toEqual([])
    for (const offer of offered('option')) {
      const option = /regressions: \[.*\]/.exec(offer)![0].replace('TOKEN', nameIn(fieldOf('replay')))
      await expectFailure(campaign, source.replace('runTrials({', `$& ${option}, seeds: 0,`))
    }
  })

  it('fails as expected with all entries of `expectedFailures`', async () => {
    const [, lines] = /expectedFailures.*\n((?: {2}(?:\{ anomaly: |\/\/).*\n)+)/.exec(printed)!
    const entries = lines!.replaceAll("reason: ''", "reason: 'SHOP-7'")
    // Without the stored run, the seed gives the whole trial, and not the shrunk one.
    rmSync(join(cwd, 'reports'), { recursive: true })
    const edited = source.replace('defineService({', `$&\nexpectedFailures: [\n${entries}],`)
    const { code, output } = await run(replay(fieldOf('seed')), edited)
    expect(code, output).toBe(0)
    expect(output).toContain(`PASS ${name}`)
  })
})
