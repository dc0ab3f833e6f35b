/** Tests how `npm run test:e2e -- docs` follows a page and compares its output. */
// @module-tag long
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type Followed, followPage, runInShell } from '../scripts/docs/follow-page.ts'
import { firstSection, guides, missingFromOpening } from '../scripts/docs/followed-pages.ts'
import { codeBlocks, readPage } from '../scripts/docs/markdown.ts'
import { firstDifference, updated } from '../scripts/docs/shown-output.ts'
import { programsNeededBy, stepsOf } from '../scripts/docs/steps.ts'
import { readerEnvironment } from '../scripts/docs/workspace.ts'

const block = (head: string, code: string): string => `\`\`\`${head}\n${code}\n\`\`\`\n`

describe('shown output', () => {
  it.each([
    ['3 trials in 1 min 2 s\n', '1 trial in 900 ms\n'],
    ['report  runs/t5AAAAAAAAAA/report.html', 'report runs/t5Bb1234567x/report.html'],
    ['…\nb\n…\nb\nc', 'a\nb\nb\nx\nb\nc'],
    ['a\n…', 'a'],
    ['trial replay r1-AbCdEfGh', 'trial replay r1-zyxwvu7'],
    ['billing-1 is killed …', 'billing-2 is killed before it writes'],
  ])('%j fits %j', (shown, real) => expect(firstDifference(shown, real)).toBeUndefined())

  it.each([
    ['1 valid', '1 invalid'],
    ['(src/main.ts:26)', '(src/main.ts:27)'],
    ['acks=1', 'acks=0'],
    ['KAFKA-17754', 'KAFKA-14359'],
    ['a', 'a\nb'],
    ['b', 'a\nb'],
    ['…\na\nc\n…', 'a\nb\nc'],
    ['…\nb\n…\na\n…', 'a\nb'],
    ['billing-1 is killed …', 'billing-1 is paused'],
    ['a', ''],
  ])('%j does not fit %j', (shown, real) => expect(firstDifference(shown, real)).toBeDefined())

  it('is updated to the same excerpt, with new lines whole and a long token cut', () => {
    const why = `  why     ${'12 s or so '.repeat(20).trim()}`
    const real = `head\nFAIL lost record 7\n  a new step\n  repro t5${'x'.repeat(500)}\n${why}\n  page at b\ntail\n`
    const text = updated('…\nFAIL lost order 1\n  page at a\n…\n', real)
    expect(text).toBe(`…\nFAIL lost record 7\n  a new step\n  repro t5xxxxxxxxxx…\n${why}\n  page at b\n…\n`)
    expect(firstDifference(text, real)).toBeUndefined()
  })
})

describe('a long line of output', () => {
  const words = (count: number): string => ' word'.repeat(count)
  const real = (id: number, end = 'end'): string => `FAIL ${id}${words(30)} ${end}\n  why    ${words(30)}\n`
  const forms = {
    whole: real,
    wrapped: (id: number) => `FAIL ${id}${words(22)}\n ${words(8)} end\n  why    ${words(22)}\n         ${words(8)}\n`,
    cut: (id: number) => `FAIL ${id}${words(22)} …\n  why     word …\n`,
  }

  it.each(['whole', 'wrapped', 'cut'] as const)('may be shown %s, and an update keeps that form', name => {
    const form = forms[name]
    expect(firstDifference(form(1), real(2))).toBeUndefined()
    expect(updated(form(1), real(2))).toBe(form(2))
  })

  it('is compared to its end, also if the command has wrapped it', () => {
    expect(firstDifference(forms.wrapped(1), real(1, 'other'))).toBeDefined()
    expect(firstDifference(real(1), forms.wrapped(1))).toBeUndefined()
    expect(updated(forms.wrapped(1), forms.wrapped(2))).toBe(forms.wrapped(2))
  })

  it('stays whole in an update if it holds a token to copy', () => {
    const repro = (letter: string): string => `  repro   trial replay r1-${letter.repeat(120)}\n`
    expect(updated(repro('a'), repro('b'))).toBe(repro('b'))
  })
})

describe('following a page', () => {
  const home = mkdtempSync(join(tmpdir(), 'kafka-trial-page-'))
  afterAll(() => rmSync(home, { recursive: true, force: true }))
  const follow = (page: string): Followed =>
    followPage(page, mkdtempSync(join(home, 'try-')), (command, folder) => runInShell(command, folder, process.env))
  const pageShowing = (output: string): string =>
    block('sh', 'mkdir in && cd in  # a comment') +
    block('js file=a.js', 'one\ntwo') +
    block('sh', 'head -n 1 ../in/a.js') +
    block('text', output === 'two\none' ? 'one' : 'something else') +
    block('diff file=a.js', '-one\n two\n+one') +
    block('sh exit=3', 'cat a.js >&2; exit 3') +
    block('text', output)

  it('runs commands, writes and edits files, and finds nothing wrong in a true page', () => {
    expect(follow(pageShowing('two\none'))).toEqual({ problems: [], page: pageShowing('two\none') })
  })

  it('reports each wrong output, and puts it right', () => {
    const { problems, page } = follow(pageShowing('one\ntwo'))
    expect(problems).toHaveLength(2)
    expect(page).toBe(pageShowing('two\none'))
  })

  it.each([
    ['FAIL a\\n  fix     b', false],
    ['FAIL a\\n  cause   first-difference: c', false],
    ['FAIL a\\n  cause   commit-before-work: d', true],
  ])('updates a shown cause only if the output still has it: %s', (output, isUpdated) => {
    const page = block('sh', `printf '${output}'`) + block('text', 'FAIL a\n  cause   commit-before-work: c')
    expect(follow(follow(page).page).problems).toHaveLength(isUpdated ? 0 : 1)
  })

  it('ends at a wrong exit code, an edit that does not apply, or a block that it cannot check', () => {
    expect(follow(block('sh', 'false\nfalse')).problems).toHaveLength(1)
    expect(() => follow(block('diff file=a.js', '-one\n+two'))).toThrow('one')
    expect(() => follow(block('bash', 'true'))).toThrow('unchecked')
  })

  it.each(['java', 'python', 'xml', 'yaml'])('writes a file in %s into a new folder', language => {
    const page =
      block(`${language} file=src/main/a`, 'one') + block('sh', 'cat \\\n  src/main/a') + block('text', 'one')
    expect(follow(page).problems).toEqual([])
  })

  it('ignores colours', () => {
    expect(follow(block('sh', "printf '\\033[31mred\\033[39m'") + block('text', 'red')).problems).toEqual([])
  })

  it('leaves out an illustration, and finds the programs that a page needs', () => {
    const page = block('sh check=no', 'false') + block('java check=no', 'class A {}') + block('sh needs=java,mvn', ':')
    expect(stepsOf(page)).toEqual([{ command: ':', exit: 0 }])
    expect(programsNeededBy(page)).toEqual(['java', 'mvn'])
  })

  it('compares a file that a command has written, and runs the steps of a workflow', () => {
    const word = "${{ github.event_name != 'schedule' && 'one' || '' }}"
    const workflow = `jobs: { a: { steps: [{ uses: b }, { run: "echo ${word} > c" }, { run: cat c; exit 1 }] } }`
    const page = (shown: string): string =>
      block('yaml run=steps exit=1', workflow) + block('text', 'one') + block('ts shows=c', shown)
    expect(follow(page('one')).problems).toEqual([])
    expect(follow(page('two'))).toEqual({ problems: [expect.any(String)], page: page('one') })
  })

  it('installs global packages below its own folder, and finds their programs first', () => {
    const env = readerEnvironment(home, { ...process.env, NPM_CONFIG_PREFIX: join(tmpdir(), 'elsewhere') })
    const prefix = runInShell('npm prefix --global', home, env).output.trim()
    expect(dirname(prefix)).toBe(home)
    expect(env.PATH!.split(delimiter)[0]).toBe(join(prefix, 'bin'))
  })

  it('does not let npx fetch a program that the page has not installed', () => {
    const env = readerEnvironment(home, { ...process.env, npm_config_yes: 'true' })
    expect(runInShell('npm config get yes', home, env).output.trim()).toBe('false')
  })

  it('finds the two commands of a clone in a README of at most 1000 words', () => {
    const readme = readPage('README.md')
    const commands = stepsOf(readme).flatMap(step => ('command' in step ? step.command : []))
    expect(commands.join(' && ')).toContain('npm ci && npm test && npm ci && npm start')
    expect(readme.trim().split(/\s+/).length).toBeLessThanOrEqual(1000)
  })

  it("compares the README's code with the example that it runs", () => {
    const blocks = codeBlocks(readPage('README.md')).filter(({ language }) => language === 'ts')
    expect(blocks.map(({ attributes }) => attributes['shows'])).toEqual(['examples/wallet/wallet.test.ts'])
  })
})

describe('a guide', () => {
  it.each(guides())('%s begins with its purpose, an example and its output', path => {
    expect(missingFromOpening(readPage(path))).toEqual([])
  })

  it('counts only what its first section has', () => {
    const head = '# Title\n\nPurpose.\n\n'
    const command = block('sh', 'echo "## a"')
    const output = block('text', '## a')
    expect(firstSection(`${head}${command}${output}## Next\n`)).toBe(head + command + output)
    expect(missingFromOpening(`${head}## Next\n${command}${output}`)).toEqual(['example', 'output'])
    expect(missingFromOpening(head + block('sh check=no', 'true'))).toEqual(['example', 'output'])
    expect(missingFromOpening(head + command + block('text', '…'))).toEqual(['output'])
    expect(missingFromOpening(`# Title\n\n${command}${output}`)).toEqual(['purpose'])
  })
})
