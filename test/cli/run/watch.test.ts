/** Tests `trial run --watch`: what it watches, and that it runs again with the changed code. */
import { spawn } from 'node:child_process'
import { renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { withImports } from '../../../src/base/files/imported-files.ts'
import { folderWith } from '../project-folder.ts'
import { MAIN, removeFolders } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

it('finds what a config file imports, also with mistakes, and no installed packages', () => {
  const folder = folderWith({
    'trial.config.ts': "import { a } from './src/a.js'\nimport 'installed'\nimport { b } from 'own'\nexport default {",
    'src/a.ts': "export * from '.'\nconst late = await import(\n  './late')",
    'src/index.ts': "import rates from '../rates.json' with { type: 'json' }\nimport '../trial.config.ts'",
    'src/late.mts': "import './missing.ts'",
    'rates.json': '{}',
    'unused.ts': '',
    'packages/own/package.json': '{"main":"own.js"}',
    'packages/own/own.js': '',
    'node_modules/installed/index.js': '',
  })
  symlinkSync(join(folder, 'packages/own'), join(folder, 'node_modules/own'))
  const found = withImports(join(folder, 'trial.config.ts')).map(path => path.slice(folder.length + 1))
  expect(found.sort()).toEqual([
    'packages/own/own.js',
    'rates.json',
    'src/a.ts',
    'src/index.ts',
    'src/late.mts',
    'trial.config.ts',
  ])
})

it('runs again after a change, with the same seed, until it is interrupted', LONG, async () => {
  const folder = folderWith({
    'trial.config.ts': "import { ops } from './ops.ts'\nexport default { run: { ops } }",
    'ops.ts': 'export const ops = 7',
  })
  const args = ['run', 'offsets', '--watch', '--list', '--seeds', '1']
  const child = spawn(process.execPath, [MAIN, ...args], { cwd: folder, env: { ...process.env, NO_COLOR: '1' } })
  let text = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (part: string) => {
      const before = text.split('waiting for').length
      text += part
      if (text.split('waiting for').length === before) return
      if (before === 1) {
        // Editors write another file and rename it.
        writeFileSync(join(folder, 'new'), 'export const ops = 8')
        renameSync(join(folder, 'new'), join(folder, 'ops.ts'))
      } else if (before === 2) writeFileSync(join(folder, 'ops.ts'), 'export const ops = ')
      else child.kill('SIGINT')
    })
  expect(await new Promise(resolve => void child.on('close', resolve))).toBe(130)
  const [, first, second] = /^(\w+) offsets: 7 operations[^]*\nops\.ts has changed\n(\w+) offsets: 8 operations/m.exec(
    text,
  ) ?? [text]
  expect(second).toBe(first)
  expect(text).toMatch(/ops\.ts has changed\nerror: config file '.*' failed to load/)
})
