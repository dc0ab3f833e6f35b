/** Real processes see the user's files and change none: with a layer, with a copy, and where no overlay can be mounted. */
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { onPath } from '../../../../src/backend/processes/on-path.ts'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { experimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { emptyFolder, ENTRY, realFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { type Machine, requireNamespaces, trialOn } from './decoys.ts'
import { withSession } from './session.ts'

afterAll(removeFolders)

const AS_USER = ['unshare', '--map-user=1000', '--map-group=1000']
/** The trial's folders are removed after its exit, when the test would already kill all that it has left. */
const AWAITS_REMOVAL = [
  'sh',
  '-c',
  '"$@"; code=$?; for _ in $(seq 200); do ls $TMPDIR | grep -q trial-command && sleep 0.05 || break; done; exit $code',
  'sh',
]

function write(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
}

const contentsOf = (folder: string): object =>
  Object.fromEntries(
    readdirSync(folder, { withFileTypes: true })
      .filter(({ name }) => !['reports', 'tmp', '.cache'].includes(name))
      .map(one => {
        const path = join(folder, one.name)
        return [one.name, one.isDirectory() ? contentsOf(path) : one.isFile() && readFileSync(path, 'utf8')]
      }),
  )

interface Layout {
  /** The folders within the user's own, which has a repository in `shop` with a service in `shop/billing`. */
  readonly home?: string
  readonly tmp?: string
  readonly isolate?: false
  readonly hasSetup?: boolean
}

/** The service notes what it finds at its start, and then overwrites all that it can reach. */
function user({ home = 'home', tmp, isolate, hasSetup = true }: Layout = {}) {
  const all = emptyFolder()
  const elsewhere = emptyFolder()
  const notes = join(realFolder(), 'seen')
  const temporary = emptyFolder()
  const cwd = join(all, 'shop/billing')
  const service = {
    name: 'a',
    command: [hasSetup ? './built' : './start'],
    ...(hasSetup && { setup: ['echo prepared >state; rm obsolete; cp start built'] }),
    env: { NAMED: join(cwd, 'named') },
    feeds: [{ name: 'orders' }],
    instances: 1,
    isolate,
  }
  const reached = ['state', '../shared/rates', 'linked/file', 'link', 'data/file', '$NAMED', join(cwd, 'absolute')]
  write(elsewhere, { 'folder/file': 'mine\n', file: 'mine\n' })
  write(all, { 'shop/.git/HEAD': '', 'shop/shared/rates': 'mine\n', [`${home}/.profile`]: 'mine\n' })
  write(cwd, {
    ...Object.fromEntries(['state', 'obsolete', 'named', 'absolute', 'data/file'].map(name => [name, 'mine\n'])),
    start: `#!/bin/sh
      echo $(cat ${reached.join(' ')} obsolete added dangling 2>/dev/null) >>${notes}
      rm -r data/file; mkdir data/new
      for file in ${reached.join(' ')} added; do echo changed >$file || exit; done
      (echo changed >dangling; echo changed >$HOME/.profile) 2>/dev/null
      exec '${process.execPath}' main.cjs`,
    'main.cjs': `const consumer = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'a' })
      const eachMessage = ({ message }) => fetch(process.env.HTTP_PROXY, { method: 'PUT', body: message.value })
      consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))`,
    'trial.config.mjs': `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify(service)})] }`,
  })
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(join(PACKAGE, 'node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'))
  for (const [name, target] of Object.entries({ linked: 'folder', link: 'file', dangling: 'missing' }))
    symlinkSync(join(elsewhere, target), join(cwd, name))
  const tmpdir = tmp === undefined ? temporary : join(all, tmp)
  mkdirSync(tmpdir, { recursive: true })
  const variables = ['env', `HOME=${join(all, home)}`, `TMPDIR=${tmpdir}`]
  return {
    cwd,
    tmpdir,
    contents: () => [contentsOf(all), contentsOf(elsewhere)],
    starts: () => (existsSync(notes) ? readFileSync(notes, 'utf8').trimEnd().split('\n') : []),
    trial: ({ prefix = [], without }: Partial<Machine>, ...words: readonly string[]) =>
      trialOn({ decoys: [], without, prefix: [...variables, ...AWAITS_REMOVAL, ...prefix] }, cwd, ...words),
  }
}

/** A campaign with two runs: the baseline and its reference run. */
const RUN = 'run --seed a --faults none --conditions none --allow-real-servers'.split(' ')
const AFTER_SETUP = 'prepared mine mine mine mine mine mine'
/** The service starts once for the trial, and twice without faults. */
const STARTS = [AFTER_SETUP, AFTER_SETUP, AFTER_SETUP]
const COPIED = /^warning: a: its processes run in a copy of \S+shop.* \(\d+ files, \d+ [KM]iB\), because (.*)/gm
const whyCopied = (output: string): string => [...output.matchAll(COPIED)].map(([, why]) => why).join('\n')
const mounting = (line: string): readonly string[] => ['sh', '-c', `${line} && exec "$@"`, 'sh']

/** Returns a prefix under which `mount` refuses overlays, as an old kernel does. */
function withoutOverlays(): readonly string[] {
  const tools = emptyFolder()
  write(tools, {
    mount: `#!/bin/sh\n[ "$3" = --fstab ] && sed -i 's/ overlay / unknown /' "$4"\nexec ${onPath(['mount'])} "$@"`,
  })
  return mounting(`PATH=${tools}:$PATH`)
}

describe.skipIf(process.platform !== 'linux')("the user's files", LONG, () => {
  beforeAll(requireNamespaces)

  it.each<[string, Layout, () => Partial<Machine>, RegExp?]>([
    ['with a layer', {}, () => ({})],
    ['below the home, with the temporary folder', { home: '.', tmp: 'tmp' }, () => ({ prefix: AS_USER })],
    [
      'with mounts below the project and the home',
      { home: 'shop/home' },
      () => ({ prefix: [...mounting('mount --bind data data && mount --bind state state'), ...AS_USER] }),
    ],
    [
      'in a container, whose temporary folder is an overlay',
      {},
      () => {
        const layers =
          'cd $TMPDIR && mkdir l u w && mount -t overlay -o lowerdir=l,upperdir=u,workdir=w,userxattr t $TMPDIR'
        return { prefix: [...mounting(`mount -t tmpfs t $TMPDIR && (${layers})`), ...AS_USER] }
      },
    ],
    [
      'without overlays',
      {},
      () => ({ prefix: [...mounting('mount --bind $HOME $HOME'), ...withoutOverlays(), ...AS_USER] }),
      /^\S+ can have no overlay .*$/,
    ],
    [
      'without namespaces',
      { home: 'shop/home', tmp: 'shop/tmp' },
      () => ({ without: 'unshare' }),
      /^there are no namespaces$/,
    ],
  ])('are unchanged %s, and each run starts from what `setup` wrote', GUARD, async (_, layout, machine, why = /^$/) => {
    const { contents, starts, trial, tmpdir } = user(layout)
    const before = contents()
    const { code, output } = await trial(machine(), ...RUN)
    expect(code, output).toBe(0)
    expect(contents()).toEqual(before)
    expect(starts()).toEqual(STARTS)
    expect(whyCopied(output), output).toMatch(why)
    expect(readdirSync(tmpdir).filter(name => name.startsWith('trial-command'))).toEqual([])
  })

  it.skipIf(process.getuid?.() !== 0).each<[string, Layout]>([
    ['on disk', {}],
    ['in memory', { home: '.', tmp: 'tmp' }],
  ])('of other owners can be written in a user namespace, and only they are copied, %s', GUARD, async (_, layout) => {
    const { cwd, contents, starts, trial } = user(layout)
    write(cwd, { large: 'a'.repeat(2 ** 24), unwritable: 'a'.repeat(2 ** 24) })
    for (const [path, uid, mode] of [
      ['data', 0, 0o2775],
      ['../shared', 4321, 0o755],
      ['named', 4321, 0o666],
      ['obsolete', 4321, 0o666],
      ['large', 4321, 0o666],
      ['unwritable', 4321, 0o644],
    ] as const) {
      chownSync(join(cwd, path), uid, 4321)
      chmodSync(join(cwd, path), mode)
    }
    const before = contents()
    const { code, output } = await trial({ prefix: AS_USER }, ...RUN)
    expect(code, output).toBe(0)
    expect([contents(), starts()]).toEqual([before, STARTS])
    expect(output.match(/^warning.*/gm)).toEqual([expect.stringContaining('large, are copied (3 files, 16 MiB)')])
  })

  const TOKEN = experimentToken({ workload: 'a', anomaly: 'never-handled', instances: 1, experiments: [] })
  it.each([
    ['run', 64],
    ['run --feed orders -- ./start', 64],
    [`replay ${TOKEN}`, 64],
    ['doctor', 64],
    ['init --config new.config.ts -- ./start', 64],
    ['client --producer ./start', 64],
  ])('are safe without namespaces, because `trial %s` starts nothing unasked', GUARD, async (line, expected) => {
    const { contents, starts, trial } = user({ hasSetup: false })
    const before = contents()
    const { code, output } = await trial({ without: 'unshare' }, ...line.split(' '))
    expect([code, starts(), contents()], output).toEqual([expected, [], before])
    expect(output).toMatch(/your home folder[^]*to enable isolation[^]*TRIAL_ALLOW_UNISOLATED=1/)
  })

  it('are protected by the copy after the consent, and by namespaces wherever there are any', GUARD, async () => {
    const { cwd, contents, starts, trial } = user({ hasSetup: false })
    const before = contents()
    const prefix = ['env', 'TRIAL_ALLOW_UNISOLATED=1']
    const isolated = await trial({ prefix }, 'doctor')
    expect([isolated.code, contents(), whyCopied(isolated.output)], isolated.output).toEqual([0, before, ''])
    const isolatedStarts = starts().length
    const { code, output } = await trial({ prefix, without: 'unshare' }, 'doctor')
    expect([code, starts().length > isolatedStarts], output).toEqual([0, true])
    expect([readFileSync(join(cwd, 'state'), 'utf8'), whyCopied(output)]).toEqual(['mine\n', 'there are no namespaces'])
  })

  it('are changed with `isolate: false`, unless --isolate overrides it', async () => {
    const { cwd, contents, trial } = user({ isolate: false })
    const before = contents()
    await trial({}, 'doctor', '--isolate')
    expect(contents()).toEqual(before)
    await trial({}, 'doctor')
    expect(readFileSync(join(cwd, 'state'), 'utf8')).toBe('changed\n')
  })

  it.each([undefined, 'unshare'] as const)(
    'are unchanged by `init` and `client` (failing tool: %s)',
    GUARD,
    async without => {
      const { cwd, contents, starts, trial } = user({ home: 'shop/home' })
      write(cwd, {
        start: readFileSync(join(cwd, 'start'), 'utf8')
          .replace(/exec .*/, 'exit 1')
          .replaceAll('$NAMED', 'named'),
      })
      const before = contents()
      await trial({ without }, 'client', '--producer', './start', '--faults', 'none', '--allow-unisolated')
      const ofClient = starts().length
      await trial(
        { without },
        'init',
        '--allow-unisolated',
        '--config',
        join(cwd, 'reports/new.config.ts'),
        '--',
        './start',
      )
      expect([contents(), starts().length > ofClient]).toEqual([before, true])
    },
  )

  it('in the temporary folder stay as they are, and what input changes there is compared', GUARD, async () => {
    const { cwd, tmpdir: folder, trial } = user()
    const main = readFileSync(join(cwd, 'main.cjs'), 'utf8')
    const counting = `require('fs').appendFileSync('${folder}/total', String(Math.random()).slice(-3) + ' ') ?? fetch(`
    write(cwd, { 'main.cjs': main.replace('fetch(', counting) })
    const { code, output } = await trial({ prefix: AS_USER }, ...RUN)
    expect([code, existsSync(join(folder, 'total'))], output).toEqual([2, false])
    expect(output).toContain("/total': { role: 'bookkeeping' }")
  })

  it('have one layer for all instances, and {disk} lies outside it', async () => {
    const folder = emptyFolder()
    const line =
      'echo {instance} >>shared; echo kept >{disk}/file; echo {disk}; until [ $(wc -l <shared) = 2 ]; do sleep 0.02; done; echo both; sleep 60'
    await withSession(
      { command: ['sh', '-c', line], instances: 2, isolate: true },
      async ({ hosts, start, lines }) => {
        hosts.forEach(start)
        await vi.waitUntil(() => lines.filter(one => one === 'both').length === 2, 60_000)
        expect([readdirSync(folder), readdirSync(lines[0]!)]).toEqual([[], ['file']])
      },
      { folder },
    )
  })
})
