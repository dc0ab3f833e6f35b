/** Tests which of the files that real processes leave are read, and which are not. */
import { appendFileSync, mkdirSync, realpathSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { filesBelow } from '../../../../src/backend/processes/files/changed-files.ts'
import { ProjectCopy } from '../../../../src/backend/processes/files/project-copy.ts'
import { type FileReading, readLeftFiles, stampFiles } from '../../../../src/service/hosting/process/left-files.ts'
import { byEntry, digestOf } from '../../../../src/service/record/file-digests.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterAll(removeFolders)

const RESULT = { role: 'result' } as const
const UNSTAMPED = { beforeInput: new Map() }
const LINE = '1000001,10\n'

function diskWith(files: Readonly<Record<string, string>>): string {
  const disk = emptyFolder()
  for (const [name, text] of Object.entries(files)) writeFileSync(join(disk, name), text)
  return disk
}

const read = (disks: readonly string[], sinks: FileReading['sinks'] = {}, covered = ['/shop']) =>
  readLeftFiles(
    { folder: '/shop', files: { changed: () => [], covered, projectRoots: [] }, disks },
    { ...UNSTAMPED, sinks, isInput: id => id === 1_000_001, hide: text => text.replaceAll('hunter2', '[KEY]') },
  )

it('a file without the id of an input in its path or its text has only a digest, unless it is a result', () => {
  const binary = { 'state.sst': `\0${LINE}`, 'bill-1000001.pdf': '\0' }
  const disk = diskWith({ ...binary, ledger: LINE, options: 'buffer=1048576\n', total: '10' })
  const { results, others, digests } = read([disk], { 'file {disk}/total': RESULT })
  expect(digests).toMatchObject([
    { name: '{disk}/options', hasLines: true },
    { name: '{disk}/state.sst', hasLines: false },
  ])
  expect(others.map(({ sink }) => sink).sort()).toEqual(['file {disk}/bill-*.pdf', 'file {disk}/ledger'])
  expect(results.map(({ name }) => name)).toEqual(['{disk}/total'])
})

it('a binary file without an id in its path cannot be a result', () => {
  const { problem } = read([diskWith({ 'shop.db': `\0${LINE}` })], { 'file {disk}/shop.db': RESULT })
  expect(problem).toContain('is a result, but is binary')
})

it('a file of the start has no digest, and a later one has, also outside the project', () => {
  const disk = diskWith({ pid: '7' })
  const home = emptyFolder()
  for (const folder of [`${home}/.shop`, `${home}/billing`]) mkdirSync(folder)
  const places = {
    folder: '/shop',
    files: { changed: () => filesBelow(home, '/home'), covered: [], projectRoots: ['/home/billing'] },
    disks: [disk],
  }
  const beforeInput = stampFiles(places)
  for (const path of [`${home}/.shop/db`, `${home}/billing/saved`]) writeFileSync(path, '\0')
  const { digests } = readLeftFiles(places, { beforeInput, sinks: {}, isInput: () => false, hide: String })
  expect(digests.map(({ sink }) => sink)).toEqual(['file /home/billing/saved', 'file /home/.shop/db'])
})

it('one entry covers a folder of many files, but not one of a few', () => {
  const names = ['store/CURRENT', 'store/LOG', 'store/LOCK', 'store/a/b.sst', 'data/total', 'data/cache.bin']
  const files = names.map(name => digestOf(name, `file {disk}/${name}`, undefined))
  const entries = ['store/*', 'data/total', 'data/cache.bin'].map(name => `file {disk}/${name}`)
  expect([...byEntry(files).keys()]).toEqual(entries)
})

it('one entry covers temporary files with random names', () => {
  const names = ['/tmp/tmpk3j.pdf', '/tmp/tmpxqa.pdf', '/tmp/render-aZ3/out', '/tmp/render-kQp/out', '/home/a', '/b']
  const entries = byEntry(names.map(name => ({ sink: `file ${name}` }))).keys()
  expect([...entries]).toEqual(['file /tmp/*', 'file /home/a', 'file /b'])
})

it('no link is followed', () => {
  const real = diskWith({ ledger: LINE })
  const disk = emptyFolder()
  symlinkSync(real, join(disk, 'folder'))
  symlinkSync(join(real, 'ledger'), join(disk, 'file'))
  expect(read([disk, join(disk, 'folder')], { 'file {disk}/*': RESULT })).toMatchObject({ results: [], others: [] })
})

it('secrets are masked in the path and in the text', () => {
  const { others } = read([diskWith({ hunter2: '1000001 hunter2' })])
  expect(others).toMatchObject([{ name: '{disk}/[KEY]', base64: btoa('1000001 [KEY]') }])
  expect(JSON.stringify(others)).not.toContain('hunter2')
})

it('a file that is too large equals no other, or leaves its result unknown', () => {
  const disk = diskWith({ ledger: LINE.repeat(100) })
  truncateSync(join(disk, 'ledger'), 9 * 2 ** 20)
  expect(read([disk])).toMatchObject({ others: [], digests: [{ name: '{disk}/ledger', digest: undefined }] })
  expect(read([disk], { 'file {disk}/ledger': RESULT }).problem).toContain('is a result, but was not compared')
})

it.each([
  ['file ledger.csv', ['/shop'], false],
  ['file ledger.csv', [], true],
  ['file /tmp/ledger.csv', ['/shop'], true],
  ['file {disk}/ledger.csv', [], false],
])('the result %s with a layer for %j lies among the real files: %s', (sink, covered, isReal) => {
  expect(read([], { [sink]: RESULT }, covered).problem !== undefined).toBe(isReal)
})

function readChange(original: string, changed: string, name = 'ledger') {
  const folder = realpathSync(diskWith({ [name]: original }))
  const files = {
    changed: () => filesBelow(diskWith({ [name]: changed }), folder),
    covered: [folder],
    projectRoots: [folder],
  }
  const { results, problem } = readLeftFiles(
    { folder, files, disks: [] },
    { ...UNSTAMPED, sinks: { 'file *': RESULT }, isInput: id => id === 1_000_001, hide: text => text },
  )
  return { texts: results.map(({ base64 }) => atob(base64)), problem }
}

it.each([
  ['Jane,40\n', `Jane,40\n${LINE}`, [LINE]],
  ['Jane,40', 'Jane,40', []],
  ['1', '10', ['10']],
  ['1000001,99\n', LINE, [LINE]],
])('of a real file with %j that ends with %j, the result is %j', (original, changed, texts) => {
  expect(readChange(original, changed)).toEqual({ texts, problem: undefined })
})

it('old lines with the id of an input neither repeat a result nor stand for it', () => {
  const unknown = { texts: [], problem: expect.stringContaining('your own ledger already has the id of an input') }
  expect([readChange(LINE, LINE + LINE), readChange(LINE, LINE)]).toEqual([unknown, unknown])
  expect(readChange(LINE, LINE, 'bill-1000001')).toEqual({ texts: [LINE], problem: undefined })
})

it('a copy of the project lists only what its latest run has changed', async () => {
  const root = realpathSync(diskWith({ kept: LINE, ledger: LINE }))
  const copy = await ProjectCopy.create({ roots: [root], aliases: [], isMounted: false })
  await copy.restore()
  appendFileSync(`${copy.folder}${root}/ledger`, LINE)
  mkdirSync(`${copy.folder}${root}/out`)
  writeFileSync(`${copy.folder}${root}/out/new`, LINE)
  expect(
    copy
      .changed()
      .map(({ path }) => path.slice(root.length))
      .sort(),
  ).toEqual(['/ledger', '/out/new'])
  await copy.restore()
  expect(copy.changed()).toEqual([])
})
