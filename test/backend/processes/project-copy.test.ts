/** A process that runs in a copy must not find the real project by an absolute path in its settings. */
import { realpathSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import { ProjectCopy } from '../../../src/backend/processes/files/project-copy.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'

afterAll(removeFolders)

async function relocated(text: string): Promise<string> {
  const root = realpathSync(emptyFolder())
  const copy = await ProjectCopy.create({ roots: [root], aliases: [], isMounted: false })
  return copy
    .relocated(text.replace('ROOT', root))
    .replace(copy.folder + root, 'COPY')
    .replace(root, 'ROOT')
}

it.each([
  '--state=ROOT/state',
  'file://ROOT/state',
  'sqlite://ROOT/app.db',
  'sqlite:///ROOT/app.db',
  '${STATE:-ROOT/state}',
  '${STATE-ROOT/state}',
  'sort -oROOT/state',
])('%s leads into the copy', async text => {
  expect(await relocated(text)).toBe(text.replace('ROOT', 'COPY'))
})

it.each(['/backupROOT', '.ROOT', '${OTHER}ROOT', 'http://hostROOT', 'ROOT-old', 'my-aROOT'])(
  '%s is another path',
  async text => {
    expect(await relocated(text)).toBe(text)
  },
)
