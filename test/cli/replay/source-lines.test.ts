/** Tests that errors of the compiled program name lines of its TypeScript sources. */
import { readFileSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

it('--verbose prints the line of the source that made the error', LONG, async () => {
  const { stderr } = await trial(emptyFolder(), 'explain', 'nothing-such', '--verbose')
  const [, path, line] =
    /^ {4}at nothingCalled \((.*\/src\/cli\/commands\/explain\.ts):(\d+):\d+\)$/m.exec(stderr) ?? []
  expect(path, stderr).toBeDefined()
  expect(readFileSync(path!, 'utf8').split('\n')[Number(line) - 1]).toContain('new TrialError(')
})
