/** A later run removes the temporary folders of runs whose watchdogs were killed, and nothing else. */
import { once } from 'node:events'
import { chownSync, closeSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { holdFolder, removeLeftFolders, spawnKeeper } from '../../../src/backend/processes/keeper.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'

afterAll(removeFolders)

const NAME = 'trial-command-0123456789ab'

async function kept(folder: string) {
  const keeper = spawnKeeper(folder)
  onTestFinished(() => void keeper.kill('SIGKILL'))
  await once(keeper.stdout, 'data')
  writeFileSync(join(folder, 'file'), '')
  return keeper
}

async function left(parent = emptyFolder(), name = NAME) {
  const folder = join(parent, name)
  const keeper = await kept(folder)
  keeper.kill('SIGKILL')
  await once(keeper, 'close')
  return { parent, folder }
}

describe.skipIf(process.platform === 'win32')('a temporary folder', () => {
  it('is removed once all that used it have ended, without what its links lead to', async () => {
    const { parent, folder } = await left()
    const project = emptyFolder()
    writeFileSync(join(project, 'mine'), '')
    symlinkSync(project, join(folder, 'lower'))
    mkdirSync(join(folder, 'locked'), { mode: 0 })
    await left(parent, 'trial-store-0123456789ab')
    await removeLeftFolders(parent)
    expect([readdirSync(parent), readdirSync(project)]).toEqual([[], ['mine']])
  })

  it.each<[string, (folder: string, parent: string) => unknown]>([
    ['a process holds it', folder => holdFolder(folder).map(held => onTestFinished(() => closeSync(held)))],
    ['another folder of its harness is in use', (_, parent) => kept(join(parent, 'trial-command-ba9876543210'))],
    ['another machine has made it', folder => writeFileSync(join(folder, '.owner'), '1 another.test')],
  ])('stays if %s', async (_, change) => {
    const { parent, folder } = await left()
    await change(folder, parent)
    await removeLeftFolders(parent)
    expect(existsSync(join(folder, 'file'))).toBe(true)
  })

  it.skipIf(process.getuid?.() !== 0)(
    'stays if it belongs to another user, although root could remove it',
    async () => {
      const { parent, folder } = await left()
      chownSync(folder, 4321, 4321)
      await removeLeftFolders(parent)
      expect(existsSync(join(folder, 'file'))).toBe(true)
    },
  )

  it('stays if it lies behind a link, has another name, or has no pipe, as those of earlier versions', async () => {
    const { folder: linked } = await left()
    const { parent, folder: renamed } = await left(emptyFolder(), 'kept-for-debugging')
    symlinkSync(linked, join(parent, NAME))
    mkdirSync(join(parent, 'trial-store-0123456789ab'))
    await removeLeftFolders(parent)
    expect(readdirSync(parent).toSorted()).toEqual([basename(renamed), NAME, 'trial-store-0123456789ab'])
    expect([linked, renamed].map(folder => existsSync(join(folder, 'file')))).toEqual([true, true])
  })
})
