/** A full temporary folder ends a run with exit code 74. The test mounts a small one in a namespace. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { LONG } from '../../long.ts'

const IN_SMALL_FOLDER = 'mount -t tmpfs -o "size=$0" tmpfs "$TMPDIR" && exec "$@"'

it.skipIf(process.platform !== 'linux').for([
  ['before the certificates are written', '4k', { command: ['true'] }],
  ['while a process runs', '8m', { command: ['sh', '-c', 'head -c 9000000 /dev/zero > {disk}/file'] }],
  ['while MariaDB starts', '8m', { entry: './main.js', mysql: true }],
] as const)('names a folder that is full %s', LONG, ([, size, service]) => {
  const cwd = mkdtempSync(join(tmpdir(), 'full-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const TMPDIR = join(cwd, 'small')
  mkdirSync(TMPDIR)
  const options = { cwd, env: { ...process.env, TMPDIR }, encoding: 'utf8', timeout: 60_000 } as const
  const run = (...command: string[]) =>
    spawnSync('unshare', ['-rm', 'sh', '-c', IN_SMALL_FOLDER, size, ...command], options)
  expect(run('true').status, 'this test needs unshare and user namespaces').toBe(0)
  const definition = JSON.stringify({ name: 'a', feeds: [{ name: 'orders' }], ...service })
  writeFileSync(join(cwd, 'main.js'), '')
  writeFileSync(
    join(cwd, 'trial.config.ts'),
    `import { defineService } from 'kafka-trial'\nexport default { workloads: [defineService(${definition})] }`,
  )
  const { status, stderr } = run(
    process.execPath,
    join(PACKAGE, 'bin/trial.js'),
    'run',
    'a',
    '--seed',
    '1',
    '--jobs',
    '1',
  )
  expect({ status, stderr }).toEqual({ status: 74, stderr: expect.stringContaining(TMPDIR) })
})
