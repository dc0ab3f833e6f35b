/** Tests `trial shrink --follow`, and what the report says of the monitor that has led to a failure. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { UNHARMED } from '../../trial/follow/unharmed-plan.ts'
import { emptyFolder, removeFolders, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

it('shrinks a failure for clients instead of that of a monitor, and names the monitor', LONG, async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'unharmed.trial.json'), JSON.stringify({ format: 1, plan: UNHARMED }))
  const shrink = ['shrink', 'unharmed.trial.json', '--shrink-budget', '2']
  const [plain, followed] = await trials([
    { cwd, args: [...shrink, '--out', 'plain'] },
    { cwd, args: [...shrink, '--out', 'followed', '--follow'] },
  ])
  const sentence = 'In a trial that harmed no client, the monitor candidate-completeness saw: '
  expect(plain).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL candidate-completeness/) })
  expect(followed).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^FAIL (lost-write|unseen) /),
  })
  expect(followed!.stdout).toContain(`  found   ${sentence}`)
  const folder = readFileSync(join(cwd, 'followed/latest'), 'utf8').trim()
  expect(readFileSync(join(cwd, 'followed', folder, 'report.html'), 'utf8')).toContain('How it was found:')
})
