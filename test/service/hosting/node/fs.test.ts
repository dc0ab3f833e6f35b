import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folder, output, trial } from './programs.ts'

it('reads files of the project, and never writes to the real disk', async () => {
  mkdirSync(join(folder, 'config'), { recursive: true })
  writeFileSync(join(folder, 'config', 'a.json'), '{"a":1}')
  const lines = await output(`
const fs = require('fs'), path = require('path')
print(JSON.parse(fs.readFileSync('config/a.json')), fs.readFileSync(path.join(process.cwd(), 'config/a.json'), 'utf8'))
fs.writeFileSync('config/a.json', 'mine')
fs.appendFileSync('config/a.json', ' too')
fs.mkdirSync('made/by/service', { recursive: true })
fs.writeFileSync('made/by/service/file', 'x')
fs.renameSync('config/a.json', 'config/b.json')
print(fs.readdirSync('config'), fs.readFileSync('config/b.json', 'utf8'), fs.existsSync('config/a.json'))
print(fs.statSync('made').isDirectory(), fs.statSync('made/by/service/file').size, fs.lstatSync('config/b.json').isFile())
try { fs.readFileSync('missing') } catch (error) { print(error.code, error.message.replace(process.cwd(), '')) }
`)
  expect(lines).toEqual([
    '{"a":1} {"a":1}',
    '["b.json"] mine too false',
    'true 1 true',
    "ENOENT ENOENT: no such file or directory, open '/missing'",
  ])
  expect(readdirSync(join(folder, 'config'))).toEqual(['a.json'])
  expect(existsSync(join(folder, 'made'))).toBe(false)
})

it('has callbacks, promises, open files and streams', async () => {
  const lines = await output(`
import fs from 'node:fs'
import { open, readFile, writeFile, stat, rm, readdir } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { createGzip, gunzipSync } from 'node:zlib'
await new Promise(done => fs.writeFile('/tmp/a', 'hello', error => { print(error); done() }))
print(await readFile('/tmp/a', 'utf8'), (await stat('/tmp/a')).mtime.getFullYear())
const file = await open('/tmp/b', 'w+')
await file.write('one\\ntwo\\n')
await file.sync()
await file.close()
for await (const line of (await open('/tmp/b')).readLines()) print(line)
await pipeline(fs.createReadStream('/tmp/b'), createGzip(), fs.createWriteStream('/tmp/b.gz'))
print(String(gunzipSync(await readFile('/tmp/b.gz'))).split('\\n').length)
await rm('/tmp/a')
print(await readdir('/tmp'))
await writeFile('/nowhere/a', '').catch(error => print(error.code))
fs.watch('/tmp').on('change', () => print('changed'))
`)
  expect(lines).toEqual(['null', 'hello 2023', 'one', 'two', '3', '["b","b.gz"]', 'ENOENT'])
})

it('keeps files after a restart, and loses what was not synced when the power fails', async () => {
  const { lines, simulation, run, start } = trial(
    {
      alone: `
const fs = require('fs')
const read = name => { try { return fs.readFileSync('/data/' + name, 'utf8') } catch (error) { return error.code } }
print(read('synced'), read('written'))
if (read('synced') === 'ENOENT') {
  const fd = fs.openSync('/data/synced', 'w')
  fs.writeSync(fd, 'safe')
  fs.fsync(fd, () => fs.writeFile('/data/written', 'perhaps', () => print('done')))
}
setInterval(() => {}, 1000)
`,
    },
    { simulation: { choices: { mode: 'explicit', fired: [{ key: 'lossy:alone:data/written:1', value: 0 }] } } },
  )
  await run(1)
  simulation.machine('alone').crashProcess()
  start('alone')
  await run(1)
  simulation.machine('alone').crashMachine()
  start('alone')
  await run(1)
  expect(lines['alone']).toEqual(['ENOENT ENOENT', 'done', 'safe perhaps', 'safe '])
})

it.each([
  ['O_WRONLY | O_SYNC', 'entry'],
  ['O_WRONLY | O_DSYNC', 'entry'],
  ["'as'", 'entry'],
  ["'rs+'", 'entry'],
  ['O_WRONLY', ''],
])('a file that was opened with %s holds %j after a power failure', async (flags, kept) => {
  const alone = `
const fs = require('fs'), { O_WRONLY, O_SYNC, O_DSYNC } = fs.constants
if (fs.existsSync('/data/log')) print([fs.readFileSync('/data/log', 'utf8')])
else {
  fs.writeFileSync('/data/log', '', { flush: true })
  fs.promises.open('/data/log', ${flags}).then(file => file.write('entry'))
}
setInterval(() => {}, 1000)
`
  const choices = { mode: 'explicit', fired: [{ key: 'lossy:alone:data/log:1', value: 0 }] } as const
  const { lines, simulation, run, start } = trial({ alone }, { simulation: { choices } })
  await run(1)
  simulation.machine('alone').crashMachine()
  start('alone')
  await run(1)
  expect(lines['alone']).toEqual([JSON.stringify([kept])])
})

it('fails an asynchronous fsync with an error of the operating system', async () => {
  const alone = `
const fs = require('fs'), fd = fs.openSync('/data/log', 'w')
fs.writeSync(fd, 'entry')
setTimeout(() => fs.fsync(fd, error => print(error.code, error.syscall)), 2000)
`
  const { lines, simulation, run } = trial({ alone })
  await run(1)
  simulation.machine('alone').disk.setFailingSync(true)
  await run(2)
  expect(lines['alone']).toEqual(['EIO fsync'])
})

it('turns output by any route into lines', async () => {
  const lines = await output(`
const fs = require('fs')
console.error('error'); process.stdout.write('par'); process.stdout.write('tial\\n')
fs.writeSync(1, 'sync\\n')
fs.write(2, Buffer.from('buffer\\n'), 0, 7, null, (error, size) => {
  fs.write(1, 'text\\n', 'utf8', () => {})
  console.table([{ a: 1 }])
  fs.createWriteStream(null, { fd: 1 }).end('stream\\n', () => process.stdout.write('no end of the line'))
})
`)
  expect(lines.slice(0, 5)).toEqual(['error', 'partial', 'sync', 'buffer', 'text'])
  expect(lines).toContain('stream')
  expect(lines.join('\n')).toContain('│ (index) │ a │')
  expect(lines.at(-1)).toBe('no end of the line')
})

it('keeps files of the project when the power fails after a change without a sync', async () => {
  mkdirSync(join(folder, 'kept/inner'), { recursive: true })
  for (const name of ['appended', 'renamed', 'inner/file']) writeFileSync(join(folder, 'kept', name), 'real')
  // All that was not synced is lost: the bytes of a file, and the names in each folder.
  const inside = ['', 'kept/', 'kept/inner/', 'kept/outer/', 'kept/appended'].map(name => `app/${name}`)
  const fired = ['/', ...inside].map(path => ({ key: `lossy:alone:${path}:1`, value: 0 }))
  const source = `
const fs = require('fs')
const read = name => { try { return fs.readFileSync('kept/' + name, 'utf8') } catch { return '' } }
print(['appended', 'renamed', 'new', 'inner/file', 'outer/file'].map(read).filter(Boolean).sort())
if (!fs.existsSync('/data/started')) {
  fs.writeFileSync('/data/started', '', { flush: true })
  fs.appendFileSync('kept/appended', ' and more')
  fs.renameSync('kept/renamed', 'kept/new')
  fs.renameSync('kept/inner', 'kept/outer')
}`
  const simulated = { choices: { mode: 'explicit', fired } } as const
  const { lines, simulation, run, start } = trial({ alone: source }, { simulation: simulated })
  await run(1)
  simulation.machine('alone').crashMachine()
  start('alone')
  await run(1)
  expect(lines['alone']).toEqual(['["real","real","real"]', '["real","real","real"]'])
})
