/** Tests that what users print or write neither breaks a format for programs nor commands the terminal. */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { throwWithHint } from '../../src/api/vitest/test-output.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { CliOutput } from '../../src/cli/output.ts'
import { LONG } from '../long.ts'
import { folderWith } from './project-folder.ts'
import { emptyFolder, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

const CLEAR_SCREEN = '\u001b[2J'
const SHOWN = String.raw`\u001b[2J`

function printedBy(print: (output: CliOutput) => void): string {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  print(new CliOutput({ color: 'always', progress: 'counter' }))
  return write.mock.calls.map(([text]) => text).join('')
}

it('a styled line has no escape characters but those of its style', () => {
  const printed = printedBy(output => output.warn(output.style('yellow', CLEAR_SCREEN + output.style('bold', 'a'))))
  expect(printed).toBe(`\u001b[33m${SHOWN}\u001b[1ma\u001b[22m\u001b[39m\n`)
})

it('a line of progress shows control characters', () => {
  expect(printedBy(output => output.progress(CLEAR_SCREEN, true))).toContain(SHOWN)
})

it('the error of a test shows control characters', () => {
  expect(() => throwWithHint(new TrialError('config', CLEAR_SCREEN, 'a hint'))).toThrow(`${SHOWN} (a hint)`)
})

it('the error for an unknown option shows control characters', async () => {
  expect((await trial(emptyFolder(), 'list', `--${CLEAR_SCREEN}`)).stderr).toContain(`--${SHOWN}`)
})

it('what a config and a checker print goes to standard error, beside a report in JSON', LONG, async () => {
  const cwd = folderWith({
    'echo.mjs': 'export default () => () => 1',
    'trial.config.mjs': `import fc from '${import.meta.resolve('fast-check')}'
      import { defineService } from 'kafka-trial'
      console.log('from the config')
      const checkers = [{ name: 'talks', check: () => void process.stdout.write('from the checker') }]
      const generator = fc.constant({ f: 'read' })
      export default { workloads: [defineService({ name: 'echo', entry: './echo.mjs', generator, checkers })] }`,
  })
  const flags = '--seed a --seeds 1 --jobs 1 --brokers 1 --faults none --conditions none --ops 2 --reporter json'
  const { stdout, stderr } = await trial(cwd, 'run', ...flags.split(' '))
  expect(JSON.parse(stdout)).toMatchObject({ trials: 1, exitCode: 0 })
  expect(stderr).toMatch(/from the config[^]*from the checker/)
})
