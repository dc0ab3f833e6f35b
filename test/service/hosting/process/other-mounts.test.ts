/** Real processes change no file outside the project either. Each test mounts its own /srv in a private namespace. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { onPath } from '../../../../src/backend/processes/on-path.ts'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { emptyFolder, ENTRY, realFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { requireNamespaces, trialOn } from './decoys.ts'

afterAll(removeFolders)

const AS_USER = ['unshare', '--map-user=1000', '--map-group=1000']
const PRIVATE_MOUNTS = ['unshare', '--mount', ...(process.getuid?.() === 0 ? [] : ['--map-root-user'])]

/** The files that can have a layer. */
const LAYERED = ['plain/file', 'with space/file', 'outer/inner/file', 'outer/beside/file', 'bound/file', 'hidden/file']
/** A file beside a mount, a mounted file, a file system of another type, and one on which an overlay fails. */
const READ_ONLY = ['outer/file', 'single', 'share/file', 'stacked/file']
const MOUNTS = `mount -t tmpfs t /srv; cd /srv
  mkdir plain 'with space' outer bound hidden hidden/below share stacked named lower lower/1 lower/2 lower/3 lower/4
  mount -t tmpfs -o nosuid,noexec,noatime t 'with space'
  mount -t tmpfs t outer; mkdir outer/inner outer/beside; mount -t tmpfs t outer/inner
  mount --bind plain bound
  mount -t tmpfs t hidden/below; mount -t tmpfs t hidden
  touch single original; mount --bind original single
  mount -t ramfs t share
  mount -t overlay -o lowerdir=lower/1:lower/2 t stacked
  mount -t overlay -o lowerdir=stacked,upperdir=lower/3,workdir=lower/4,userxattr t stacked
  for file in ${[...LAYERED, ...READ_ONLY, 'named/file'].map(file => `'${file}'`).join(' ')}; do echo mine >"$file"; done`

const CONSUMER = `const consumer = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'a' })
  const eachMessage = ({ message }) => fetch(process.env.HTTP_PROXY, { method: 'PUT', body: message.value })
  consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))`
const RUN = 'run --seed a --faults none --conditions none --no-report'.split(' ')

interface Options {
  readonly fields?: object
  readonly prefix?: readonly string[]
  readonly words?: readonly string[]
}

/** @param script runs before the consumer starts. @returns also the files below /srv that are not as they were */
async function trialAfter(script: string, { fields, prefix = [], words = RUN }: Options = {}) {
  const cwd = emptyFolder()
  const notes = emptyFolder()
  const service = { name: 'a', command: ['./start'], feeds: [{ name: 'orders' }], instances: 1, ...fields }
  writeFileSync(join(cwd, 'start'), `#!/bin/sh\n${script}\nexec '${process.execPath}' main.cjs`, { mode: 0o755 })
  writeFileSync(join(cwd, 'main.cjs'), CONSUMER)
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify(service)})] }`,
  )
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(join(PACKAGE, 'node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'))
  const around = `(set -e; ${MOUNTS}) || exit 99; unset TRIAL_WRITABLE
    grep -r . /srv >${notes}/before; "$@"; code=$?; grep -r . /srv >${notes}/after; exit $code`
  const machine = { decoys: [], prefix: [...PRIVATE_MOUNTS, 'sh', '-c', around, 'sh', ...prefix] }
  const { code, output } = await trialOn(machine, cwd, ...words)
  expect(code, output).not.toBe(99)
  const [before, after] = ['before', 'after'].map(name => readFileSync(join(notes, name), 'utf8').split('\n'))
  const changed = [...before!, ...after!].filter(line => before!.includes(line) !== after!.includes(line))
  return { code, output, changed }
}

describe.skipIf(process.platform !== 'linux')('files outside the project', () => {
  beforeAll(requireNamespaces)

  it.for([
    ['for the user of the test', []],
    ['in a user namespace', AS_USER],
  ] as const)('stay as they are %s, unless the definition names them', GUARD, async ([, prefix]) => {
    const shared = join(realFolder(), 'file')
    writeFileSync(shared, 'mine\n')
    const layered = [...LAYERED.map(file => `'/srv/${file}'`), shared].join(' ')
    const script = `for file in ${layered}; do grep -q mine "$file" && rm "$file" && echo changed >"$file" || failed=1; done
      for file in ${READ_ONLY.join(' ')}; do grep -q mine /srv/$file && ! (echo changed >/srv/$file) 2>/dev/null || failed=1; done
      grep -q prepared /srv/plain/state && ! [ -w / ] && echo changed >/srv/named/file && [ -z "$failed" ] || exit 1`
    const fields = { setup: ['echo prepared >/srv/plain/state'], isolate: { writable: ['/srv/named'] } }
    const { code, output, changed } = await trialAfter(script, { fields, prefix })
    expect(changed, output).toEqual(['/srv/named/file:mine', '/srv/named/file:changed'])
    expect([code, readFileSync(shared, 'utf8')], output).toEqual([0, 'mine\n'])
    expect(output).toContain('changes to the real files at /srv/named were not checked')
  })

  const REFUSED = /isolation has refused a write[^]*\/srv\/share\/file/
  const DELETE = 'rm /srv/share/file'

  it('make the trial unknown if a write is refused, although the service goes on', GUARD, async () => {
    const { code, output, changed } = await trialAfter(DELETE)
    expect([code, changed], output).toEqual([2, []])
    expect(output).toMatch(REFUSED)
    expect(output).toContain("isolate: { writable: ['PATH'] }")
  })

  it.for<[string, string, Options, number]>([
    ['a service that ends', `${DELETE}; exit 1`, {}, 2],
    ['`setup`', '', { fields: { setup: [`${DELETE}; true`] } }, 64],
    ['a client', `${DELETE}; exit 1`, { words: ['client', '--producer', './start', '--faults', 'none'] }, 2],
  ])('are named if they refuse a write of %s', LONG, async ([, script, options, expected]) => {
    const { code, output, changed } = await trialAfter(script, options)
    expect([code, changed], output).toEqual([expected, []])
    expect(output).toMatch(REFUSED)
  })

  it('keep a process from starting if a mount cannot be made read-only', GUARD, async () => {
    const tools = emptyFolder()
    const ignoresShare = `[ "$3" = --fstab ] && sed -i '/srv.share/d' "$4"\nexec ${onPath(['mount'])} "$@"`
    writeFileSync(join(tools, 'mount'), `#!/bin/sh\n${ignoresShare}`, { mode: 0o755 })
    const prefix = ['sh', '-c', `PATH=${tools}:$PATH exec "$@"`, 'sh']
    const { code, output, changed } = await trialAfter(DELETE, { prefix })
    expect([code, changed], output).toEqual([64, []])
    expect(output).toMatch(/no process was started[^]*\/srv\/share could not be made read-only/)
  })

  it('in a temporary folder with a mount below it can be read, and new ones are thrown away', GUARD, async () => {
    const folder = emptyFolder()
    mkdirSync(join(folder, 'mounted'))
    writeFileSync(join(folder, 'file'), 'mine\n')
    const mounting = ['sh', '-c', `mount -t tmpfs t ${folder}/mounted && TMPDIR=${folder} exec "$@"`, 'sh']
    const script = `(echo changed >${folder}/file) 2>/dev/null
      grep -q mine ${folder}/file && grep -q prepared ${folder}/state && mkdir ${folder}/new || exit 1`
    const fields = { setup: [`echo prepared >${folder}/state`] }
    const { code, output } = await trialAfter(script, { fields, prefix: [...mounting, ...AS_USER] })
    expect([readFileSync(join(folder, 'file'), 'utf8'), existsSync(join(folder, 'state'))]).toEqual(['mine\n', false])
    expect(code, output).toBe(0)
  })
})
