/** A copy of the user's project and files that the released commit 06176e3 has made, in a folder of its own. */
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { emptyFolder } from '../../cli/run-cli.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

export function releasedProject(): string {
  const folder = emptyFolder()
  cpSync(fileURLToPath(new URL('project', import.meta.url)), folder, { recursive: true })
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'), 'junction')
  symlinkSync(join(ROOT, 'node_modules/kafkajs'), join(folder, 'node_modules/kafkajs'), 'junction')
  return folder
}
