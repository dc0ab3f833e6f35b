/** Projects of users in temporary folders. */
import { chmodSync, cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { emptyFolder } from './run-cli.ts'

export type ProjectFiles = Readonly<Record<string, string>>

export function folderWith(files: ProjectFiles, folder = emptyFolder()): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

/** A project as npm installs it: the package itself, its dependencies, and the command in `node_modules/.bin`. */
export function installedProject(): string {
  const cwd = join(emptyFolder(), "somebody's project")
  const modules = join(cwd, 'node_modules')
  const main = join(modules, 'kafka-trial/dist/src/cli/main.js')
  mkdirSync(join(modules, '.bin'), { recursive: true })
  for (const name of ['dist', 'package.json'])
    cpSync(join(PACKAGE, name), join(modules, 'kafka-trial', name), { recursive: true })
  for (const name of readdirSync(join(PACKAGE, 'node_modules')))
    if (!name.startsWith('.')) symlinkSync(join(PACKAGE, 'node_modules', name), join(modules, name))
  chmodSync(main, 0o755)
  symlinkSync(main, join(modules, '.bin/trial'))
  symlinkSync(join(modules, 'vitest/vitest.mjs'), join(modules, '.bin/vitest'))
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  return cwd
}
