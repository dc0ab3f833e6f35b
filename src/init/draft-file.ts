/**
 * The config file while `trial init` works on it. An unfinished one begins with a checksum of its text, by which a
 * later `trial init` knows that nobody has edited it, and may replace it.
 */
import { createHash } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { prepareOut } from '../replay/run-store/write-artifacts.ts'
import { writeWhole } from '../base/files/write-file.ts'
import { readText } from '../service/hosting/project-files.ts'

function marked(text: string): string {
  const sum = createHash('sha256').update(text).digest('hex').slice(0, 8)
  return `// An unfinished draft. \`trial init\` replaces it, unless you edit it (${sum}).\n${text}`
}

export function isUneditedDraft(file: string): boolean {
  const text = readText(file) ?? ''
  return text === marked(text.slice(text.indexOf('\n') + 1))
}

/** @returns false if the file is the user's, and stays as it is */
export function writeConfig(file: string, text: string, isFinished: boolean): boolean {
  if (existsSync(file) && !isUneditedDraft(file)) return false
  prepareOut(dirname(file))
  writeWhole(file, isFinished ? text : marked(text))
  return true
}

export function removeDraft(file: string): void {
  if (isUneditedDraft(file)) rmSync(file)
}
