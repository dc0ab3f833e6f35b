/** Projects of users in temporary folders. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { emptyFolder } from './run-cli.ts'

export type ProjectFiles = Readonly<Record<string, string>>

export function folderWith(files: ProjectFiles, folder = emptyFolder()): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}
